package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.RemoteClients;
import dev.multipaxos.runtime.replication.journal.DiskSpaceMonitor;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.spi.DiskSpace;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Admission control: decides whether this node accepts more values, based on free disk space and on the backlogs of the
 * journal and the state machine. Owned by the event loop.
 */
public final class AdmissionControl {

    /** What the process knows about all of its groups. */
    public interface ProcessState {

        /**
         * {@return whether the process has too large a backlog for this member to accept more values} Event loop only.
         *
         * @param ownApplyBytes the backlog of this member's state machine
         */
        boolean isBehind(long ownApplyBytes);

        /** {@return whether the member must pause proposing because of a backup} Event loop only. */
        boolean isPaused(long nowNanos);
    }

    public record Parts(
            Replica replica,
            Driver driver,
            JournalQueue storage,
            Applier apply,
            Batcher batcher,
            PendingProposals proposals,
            RemoteClients clients,
            Snapshots snapshots,
            NodeListener listener,
            ProcessState process,
            FitnessReports fitness,
            PeerNetwork network) {}

    /**
     * The number of election timeouts after which a write counts as hung. A leader can continue without its own disk as
     * long as the votes of the other members suffice to choose values. However, its unwritten records accumulate in
     * memory, which is limited.
     */
    private static final int HANG_ELECTIONS = 8;

    private final Parts parts;
    private final Leadership leadership;
    private final DiskSpaceMonitor room;
    private final PeerDiskStatus disks;
    private final @Nullable DiskReservePolicy reserve; // null without a request service

    private final int self;
    private final int group;
    private final IntPredicate isFullMember;
    private final long backlogBytesMax;
    private final boolean isWitness;
    private final long hangNanos;
    private boolean mayLead = true;
    private boolean leaving; // a leadership transfer was requested

    public AdmissionControl(GroupConfig<?, ?> settings, Parts parts, Leadership leadership, TurnClock clock) {
        this.parts = parts;
        this.leadership = leadership;
        this.room = new DiskSpaceMonitor(settings.node(), parts.storage().writer()::space);
        this.disks = new PeerDiskStatus(
                settings.node(),
                parts.network(),
                clock,
                settings.timing().electionTimeout().toNanos());
        this.reserve = settings.stateMachine() instanceof RequestService<?, ?>
                        && !parts.apply().isWitness()
                ? new DiskReservePolicy(settings.node(), room, parts.storage().writer(), disks)
                : null;
        if (reserve != null) {
            parts.network().outbox().catchUpOnFullDiskIf(reserve::mayCatchUp);
        }

        this.self = settings.node();
        this.group = settings.group();
        this.isFullMember = member -> !parts.network().isWitness(member);
        this.isWitness = parts.apply().isWitness();
        this.hangNanos = HANG_ELECTIONS * settings.timing().electionTimeout().toNanos();
        this.backlogBytesMax = settings.limits().inFlightBytes() * 2;
    }

    /**
     * {@return whether a backlog or a lack of disk space prevents this node from accepting more values} This applies
     * both to its own values and to values from other nodes.
     */
    public boolean isBehind() {
        return room.isShort()
                || (reserve != null
                        && reserve.isTakenBy(
                                parts.storage().backlogBytes() + parts.apply().backlogBytes()))
                || parts.storage().backlogBytes() > backlogBytesMax
                || parts.apply().backlogBytes() > backlogBytesMax
                || parts.process().isBehind(parts.apply().backlogBytes());
    }

    /** {@return whether this node must not propose values now} */
    public boolean holdsProposals(long nowNanos) {
        return parts.fitness().holdsProposals() || isBehind() || parts.process().isPaused(nowNanos);
    }

    /** {@return whether this node must not forward commands to the leader now} */
    public boolean holdsForwards() {
        return parts.fitness().holdsForwards();
    }

    /** {@return whether the disk is too full for more commands} */
    public boolean isDiskFull() {
        return room.isShort();
    }

    boolean isDiskHanging() {
        return parts.fitness().machine().writingNanos() >= hangNanos;
    }

    /** {@return the exception for a command that is rejected because the disk is full} */
    public PaxosException refusal() {
        return room.refusal();
    }

    /** {@return the disk status reports of all nodes} */
    public PeerDiskStatus disks() {
        return disks;
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#disks}. Any thread may call this. */
    public ClusterDisks clusterDisks() {
        return reserve == null ? ClusterDisks.UNKNOWN : reserve.view();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#isOutOfSpace}. Any thread may call this. */
    public boolean isOutOfSpace() {
        return reserve != null && reserve.isOutOfSpace();
    }

    boolean mayLead() {
        return mayLead;
    }

    /**
     * Checks the disk and decides whether this node may lead. A witness never leads. A node with a nearly full disk
     * leads only if no other node can. Such a node also rejects the local application's commands, except those that
     * were already sent to a leader. If the node forwarded the commands instead, other nodes could execute them.
     * However, this node could not store their slots, and so would learn the results only after disk space is freed. A
     * leader with a hung disk transfers leadership if another member can take over. If all disks are slow, the leader
     * stays for as long as it can accept values. A node that lacks the votes of a quorum gives way to one that has
     * them.
     */
    public void poll() {
        boolean wasShort = room.isShort();
        boolean hasChanged = room.hasChanged();
        if (reserve != null) {
            if (hasChanged) {
                disks.changed(room.problem());
            }
            reserve.update(parts.replica().register().members());
        }
        boolean lacksSpace = room.isShort() && (reserve == null || !reserve.isExhausted());
        boolean mustLead = parts.replica().register().mustLead(self);
        boolean isHanging = parts.storage().writingNanos() >= hangNanos;
        boolean givesWay =
                parts.network().links().mustGiveWay(group, self, parts.replica().register(), isFullMember);
        boolean may = !isWitness && (mustLead || !(lacksSpace || givesWay || (isHanging && isBehind())));
        parts.fitness().allowToLead(may);
        transferLeadership(!may || (isHanging && !mustLead));
        if (may != mayLead && !(leaving && parts.replica().isHandingOver())) {
            mayLead = may;
            parts.driver().handle(new Input.MayLead(may));
            leadership.poll();
        }
        if (!hasChanged && wasShort == room.isShort()) {
            return;
        }
        disks.changed(room.problem());
        parts.clients().onDiskSpaceChanged(room.isShort() ? room.problem() : "");
        if (room.isShort()) {
            parts.proposals().refuse(room::refusal);
            parts.batcher().shed();
        }
        if (hasChanged) {
            parts.snapshots().onDiskSpace(room.space().level() != DiskSpace.Level.PLENTY);
            parts.listener().diskSpaceChanged(room.space());
        }
    }

    /**
     * Before a leader steps down, it makes one attempt to transfer leadership. If the transfer succeeds, the cluster
     * need not wait for an election timeout.
     */
    private void transferLeadership(boolean shallLeave) {
        if (shallLeave && !leaving && leadership.isLeading()) {
            leaving = true;
            leadership.leadershipTransfers().leave(disks.nodes());
        }
        leaving &= shallLeave;
    }
}
