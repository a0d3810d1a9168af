package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.calls.Permission;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles the inbound connections of a node that has an empty directory. The node tells other new nodes that it is
 * empty, serves {@code init}, and refuses all other connections. A member that tries to connect shows that the cluster
 * exists, even if the member's address is not listed. Thread-safe.
 */
final class DiscoveryResponder {
    /** A member that has not tried to connect for this long is forgotten. */
    private static final long FORGET_NANOS = 30_000_000_000L;

    private final int group;
    private final DiscoveryResponse.Empty self;
    private final EmptyDirectory directory;
    private final InitApproval approval;
    private final Supplier<String> reason;
    private final TimeSource time;
    private final Map<String, Long> membersSeenNanos = new TreeMap<>(); // guarded by this

    DiscoveryResponder(
            int group,
            DiscoveryResponse.Empty self,
            EmptyDirectory directory,
            InitApproval approval,
            Supplier<String> reason,
            TimeSource time) {
        this.group = group;
        this.self = self;
        this.directory = directory;
        this.approval = approval;
        this.reason = reason;
        this.time = time;
    }

    Bytes hello() {
        return DiscoveryRequests.hello(group);
    }

    /** {@return the response; null if the request is unreadable, or the directory may not be empty any more} */
    @Nullable
    ClientMessage respond(Caller caller, Bytes request) {
        try {
            ClientMessage message = ClientCodec.decode(request);
            if (message instanceof ClientMessage.Discover discover
                    && discover.approvedRuns().contains(self.run())
                    && (caller.name().isEmpty() || caller.isMember())) { // Plaintext callers have no name.
                approval.allowFollowing();
            } else if (message instanceof ClientMessage.Init init) {
                Permission.Denial denial = Permission.refusal(caller, Authorizer.Action.OPERATE);
                return denial == null ? approval.respond(init, reason.get()) : denial.toResponse(1);
            }
            return directory.isStillEmpty() ? new ClientMessage.Discovered(self) : null;
        } catch (IOException e) {
            return null; // The next round of the discovery reads the directory too, and reports its errors.
        }
    }

    Transport.Verdict judge(Bytes bytes) {
        String refusal = RefusalTexts.notJoined(self.address());
        try {
            Hello hello = HelloCodec.decode(bytes);
            if (hello instanceof Hello.Client client) {
                // An operator with the wrong group could create the cluster, but would never see it.
                if (client.discovers()
                        && client.operates()
                        && client.group() != group
                        && group != BootstrapConfig.CATALOG) {
                    return Transport.Verdict.refused(
                            "it asks for group " + client.group() + ", this node serves group " + group);
                }
                return client.discovers()
                        ? Transport.Verdict.client()
                        : Transport.Verdict.refused(PeerText.oneLine(refusal + ": " + reason.get()));
            } else if (hello instanceof Hello.Member member && member.group() == group) {
                String name =
                        BootstrapConfigCodec.decode(member.bootstrapRecord()).name();
                if ((name.isEmpty() || name.equals(self.cluster()))
                        && Address.remoteProblem(member.address()).isEmpty()) {
                    saw(Address.plain(member.address()));
                }
            }
        } catch (WireException e) {
            return Transport.Verdict.refused("its handshake cannot be read: " + e.getMessage());
        }
        return Transport.Verdict.refused(refusal);
    }

    private synchronized void saw(String address) {
        if (membersSeenNanos.size() < Membership.MEMBERS_MAX || membersSeenNanos.containsKey(address)) {
            membersSeenNanos.put(address, time.nanoTime());
        }
    }

    /** {@return the addresses of the members that have recently tried to connect} */
    synchronized Set<String> members() {
        membersSeenNanos.values().removeIf(seen -> time.nanoTime() - seen > FORGET_NANOS);
        return new TreeSet<>(membersSeenNanos.keySet());
    }
}
