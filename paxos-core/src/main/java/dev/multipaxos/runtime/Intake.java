package dev.multipaxos.runtime;

import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Input;
import dev.multipaxos.runtime.journal.DiskRoom;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.spi.DiskSpace;
import org.jspecify.annotations.Nullable;

/**
 * Whether this node can take more values: what its disk has room for, and what waits for disk and state machine. Owned by the event
 * loop.
 */
final class Intake {

    /** A leader goes on without its own disk for as long as the others choose; but its memory holds only so much. */
    private static final int HANG_ELECTIONS = 8;

    private final LoopParts parts;
    private final Leadership leadership;
    private final DiskRoom room;
    private final FullDisks disks;
    private final Hosting.@Nullable Host host;
    private final int self;
    private final long backlogBytesMax;
    private final boolean isWitness;
    private final long hangNanos;
    private boolean mayLead = true;
    private boolean leaving; // another was asked to take over

    Intake(NodeSettings<?, ?> settings, LoopParts parts, Leadership leadership, TurnClock clock) {
        this.parts = parts;
        this.leadership = leadership;
        this.room = new DiskRoom(settings.node(), parts.storage().writer()::space);
        this.disks = new FullDisks(
                settings.node(), parts, clock, settings.timing().election().toNanos());
        this.host = parts.host();
        this.self = settings.node();
        this.isWitness = parts.apply().isWitness();
        this.hangNanos = HANG_ELECTIONS * settings.timing().election().toNanos();
        this.backlogBytesMax = settings.limits().inFlightBytes() * 2;
    }

    /**
     * {@return whether so much waits for this node's disk or state machine, or so little fits on the disk, that it must
     * not take more values, from itself or others}
     */
    boolean isBehind() {
        return room.isShort()
                || parts.storage().backlogBytes() > backlogBytesMax
                || parts.apply().backlogBytes() > backlogBytesMax
                || (host != null && host.isBehind(parts.apply().backlogBytes()));
    }

    /** {@return whether the disk takes no more commands} */
    boolean isDiskFull() {
        return room.isShort();
    }

    /** {@return what a command's caller is told then} */
    PaxosException refusal() {
        return room.refusal();
    }

    /** {@return what nodes say to each other of that} */
    FullDisks disks() {
        return disks;
    }

    /** {@return whether this node may lead} */
    boolean mayLead() {
        return mayLead;
    }

    /**
     * Looks at the disk. A witness never leads, and a node whose disk is nearly full leaves that to others, as soon as
     * there are any. What has not left yet is refused: it could be executed elsewhere, but its answer would be learned
     * here only when there is room again. One whose disk hangs hands over, if anybody can take over; where all disks
     * are slow, it goes on for as long as it can take values.
     */
    void notice() {
        boolean hasChanged = room.hasChanged();
        boolean mustLead = parts.replica().register().mustLead(self);
        boolean isHanging = (host == null ? parts.storage().writingNanos() : host.writingNanos()) >= hangNanos;
        boolean may = !isWitness && (mustLead || !(room.isShort() || (isHanging && isBehind())));
        handOver(!may || (isHanging && !mustLead));
        if (may != mayLead && !(leaving && parts.replica().isHandingOver())) {
            mayLead = may;
            parts.driver().handle(new Input.MayLead(may));
            leadership.notice();
        }
        if (!hasChanged) {
            return;
        }
        disks.changed(room.trouble());
        parts.clients().onRoom(room.trouble());
        if (room.isShort()) {
            parts.proposals().refuse(room::refusal);
            parts.batcher().shed();
        }
        parts.snapshots().onRoom(room.space().level() != DiskSpace.Level.PLENTY);
        parts.listener().diskSpaceChanged(room.space());
    }

    /** A leader that had better not lead asks once whether another can, so that nobody has to miss it. */
    private void handOver(boolean shallLeave) {
        if (shallLeave && !leaving && leadership.isLeading()) {
            leaving = true;
            leadership.handOvers().leave(disks.nodes());
        }
        leaving &= shallLeave;
    }
}
