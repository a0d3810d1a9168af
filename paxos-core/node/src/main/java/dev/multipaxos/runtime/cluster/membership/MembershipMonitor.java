package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosException.StorageRefused.Reason;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.BootstrapBarrier;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.state.clock.LeaseClock;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.Contacts;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Updates the rest of the node when the log changes the membership. Owned by the event loop. */
public final class MembershipMonitor {

    public record Parts(
            Replica replica,
            JournalQueue storage,
            PeerNetwork network,
            ClusterFeatureLevels levels,
            FeatureLevelUpgrade featureLevelUpgrade,
            NodeListener listener) {}

    private static final OneLineLog LOG = NodeLog.of(MembershipMonitor.class);

    private final GroupConfig<?, ?> settings;
    private final NodeIdentity identity;
    private final Parts parts;
    private final Replica replica;
    private final LeaseClock lease;
    private final TurnClock clock;
    private long version = -1;
    private boolean settled;
    private boolean removed;
    private long removedNanos;

    public MembershipMonitor(
            GroupConfig<?, ?> settings, NodeIdentity identity, Parts parts, LeaseClock lease, TurnClock clock) {
        this.settings = settings;
        this.identity = identity;
        this.parts = parts;
        this.replica = parts.replica();
        this.lease = lease;
        this.clock = clock;
        follow(replica.register());
    }

    /**
     * Checks for a new membership state.
     *
     * @throws StorageRefused if this node must stop
     */
    public void poll() {
        Register register = replica.register();
        if (register.version() != version || register.isSettled() != settled) {
            boolean isChange = register.version() != version;
            follow(register);
            announce(register, isChange);
        }
        if (parts.network().addresses().takeMoved()) {
            FeatureLevelMonitor.requireOfStorage(parts.storage(), parts.levels(), FeatureLevels.MEMBERS);
            noteContacts();
        }
        // A removed leader stops after a delay, so that its followers can learn that the change is settled and can
        // elect a new leader. A change is settled once the removed members are no longer needed.
        if (removed
                && clock.nowNanos() - removedNanos
                        >= settings.timing().electionTimeout().toNanos()) {
            throw BootstrapBarrier.removed(identity, "");
        }
    }

    /** {@return whether there are members that this node cannot reach} */
    public boolean isMissingSome() {
        return replica.register().members().voters().stream()
                .anyMatch(voter ->
                        voter.node() != settings.node() && !parts.network().isReachable(voter.node()));
    }

    private void follow(Register register) {
        version = register.version();
        settled = register.isSettled();
        parts.network().follow(register);
        parts.featureLevelUpgrade().follow(register);
        if (!register.isOnly(settings.node()) || replica.isRebuilding()) {
            lease.mayGrant(settings.timing().lease().toNanos());
        }
        long named = register.storage(settings.node());
        if (named != 0 && named != identity.storageId()) {
            throw new StorageRefused(
                    Reason.LOST_MEMORY,
                    "node " + settings.node() + " is recorded as a member with a different directory (storage id "
                            + Long.toHexString(named) + "), but runs with storage id "
                            + Long.toHexString(identity.storageId())
                            + ". Run a single instance of the node, with its original directory. If that directory is"
                            + " lost, " + identity.advice().replace(settings.node()));
        }
        if (register.isRemoved(settings.node()) && !removed) {
            removed = true;
            removedNanos = clock.nowNanos();
        }
    }

    /** Omits removed members, because a node that has lost its state takes the listed nodes for its cluster. */
    private void noteContacts() {
        List<Contact> contacts = new ArrayList<>(parts.network().addresses().contacts());
        contacts.removeIf(contact ->
                contact.node() != settings.node() && replica.register().isRemoved(contact.node()));
        parts.storage().noteNow(new Contacts(List.copyOf(contacts)), replica.promised());
    }

    private void announce(Register register, boolean isChange) {
        Set<Integer> members = register.members().nodes();
        Configuration former = register.former();
        boolean removesSome =
                former != null && former.voters().stream().anyMatch(voter -> !members.contains(voter.node()));
        LOG.info(
                "node {}: the members are {} ({})",
                settings.node(),
                members,
                isChange
                        ? "from slot " + (version + settings.limits().alpha()) + " on"
                                + (removesSome ? "; the removed members are still needed" : "")
                        : "settled: only these members are needed from now on");
        noteContacts();
        parts.listener().membersChanged(members, register.isSettled());
    }
}
