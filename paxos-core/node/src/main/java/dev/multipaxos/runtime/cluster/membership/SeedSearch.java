package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.Member;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.cluster.startup.ClusterJoin;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerEvents;
import dev.multipaxos.runtime.replication.peer.PeerGate;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.InstanceId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Looks for members that are unreachable. This class contacts the addresses with which the node was configured (its
 * seeds), and asks them for the members' current addresses. This is necessary because all members may have moved since
 * this node last ran. After a failed request, the next address is tried immediately. Owned by the event loop.
 */
public final class SeedSearch implements Deadlines.Task {

    private static final long REQUEST_INTERVAL_NANOS = 2_000_000_000;

    private final NodeIdentity identity;
    private final LongSupplier instanceId;
    private final Transport transport;
    private final Mailbox<? extends PeerEvents> mailbox;
    private final List<String> seeds;
    private final BooleanSupplier isMissing;
    private final Deadlines.Timer timer;
    private long requestedNanos;
    private int turn;
    private int left; // addresses left in this round
    private boolean lastRequestFailed;

    public SeedSearch(
            NodeSettings<?, ?> settings,
            NodeIdentity identity,
            LongSupplier instanceId,
            List<Contact> contacts,
            Mailbox<? extends PeerEvents> mailbox,
            BooleanSupplier isMissing,
            Deadlines deadlines) {
        this.isMissing = isMissing;
        this.timer = deadlines.whileActive(this);
        this.identity = identity;
        this.instanceId = instanceId;
        this.transport = settings.transport();
        this.mailbox = mailbox;
        this.seeds = settings.joinConfig() == null
                ? outdatedAddresses(settings, contacts)
                : settings.joinConfig().seeds();
        this.requestedNanos = deadlines.nowNanos() - REQUEST_INTERVAL_NANOS; // the first request is due immediately
    }

    /**
     * {@return the configured addresses of the other initial members, except for the addresses that this node already
     * knew when it last ran}
     */
    private static List<String> outdatedAddresses(NodeSettings<?, ?> settings, List<Contact> contacts) {
        Set<String> known = new TreeSet<>();
        for (Contact contact : contacts) {
            known.add(Address.plain(contact.address()));
        }
        List<String> outdated = new ArrayList<>();
        for (Member member : settings.membership().members()) {
            if (member.id() != settings.node() && !known.contains(Address.plain(member.address()))) {
                outdated.add(member.address());
            }
        }
        return outdated;
    }

    /** Queries the next address if a request is due and a member is unreachable. */
    @Override
    public void onDeadline(long nowNanos) {
        if (seeds.isEmpty() || !isMissing.getAsBoolean()) {
            return;
        }
        boolean begins = nowNanos - requestedNanos >= REQUEST_INTERVAL_NANOS;
        timer.at((begins ? nowNanos : requestedNanos) + REQUEST_INTERVAL_NANOS);
        if (!begins && !(lastRequestFailed && left > 0)) {
            return;
        }
        left = (begins ? seeds.size() : left) - 1;
        lastRequestFailed = false;
        requestedNanos = nowNanos;
        turn = (turn + 1) % seeds.size();
        String seed = seeds.get(turn);
        ClusterJoin.describe(transport, identity.group(), seed, response -> {
            if (response != null
                    && BootstrapConfigCodec.clusterId(response.bootstrapRecord()) == identity.cluster()
                    && !InstanceId.differ(response.instanceId(), instanceId.getAsLong())) {
                mailbox.add(new PeerGate.Described(response.contacts()));
            } else {
                mailbox.add(loop -> lastRequestFailed = true);
            }
        });
    }
}
