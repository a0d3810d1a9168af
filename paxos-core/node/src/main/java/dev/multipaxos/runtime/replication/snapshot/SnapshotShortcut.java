package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Retention;
import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets a member that catches up from a log switch to a snapshot if that is cheaper ({@code docs/decisions/0104}). The
 * member extrapolates the size and the apply time of the missing slots from those that it has received. If they exceed
 * what a restart may replay, it asks for the provider's newest snapshot, and fetches it unless it costs more than the
 * slots that it covers. Owned by the event loop.
 */
public final class SnapshotShortcut implements Deadlines.Task {

    /** What to do with the offer of a snapshot. */
    public enum Offer {
        /** The log is cheaper. */
        DECLINE,
        FETCH,
        /** Another member may still have the log. */
        FETCH_IF_STALLED
    }

    /** A shorter sample of the apply time would mostly measure class loading and compilation. */
    private static final long SAMPLE_NANOS_MIN = 1_000_000_000;

    /** The longest time for which the log is dropped after the first request. */
    public static final long PAUSE_NANOS_MAX = SnapshotReceiver.STALLED_NANOS;

    private static final long REQUEST_INTERVAL_NANOS = 2_000_000_000;

    /** One attempt to catch up. It ends when the provider's slots or the shortcut's snapshot are executed. */
    private static final class CatchUp {
        long startSlot;
        long startApplyNanos;
        long endSlot;
        long shortcutSlot = Long.MAX_VALUE;
        long receivedSlots;
        long receivedBytes;
        int provider;
        int asked; // The member whose offer is awaited; 0 if there is none.
        boolean hasAsked;
        boolean hasDeclined;
        long firstAskedNanos;
        long askedNanos;
    }

    private final Applier apply;
    private final Snapshots snapshots;
    private final IntPredicate isWitness;
    private final BiConsumer<Integer, ControlMessage> network;
    private @Nullable CatchUp current;
    private Set<Integer> offerers = Set.of(); // The members that have offered this empty member a snapshot.

    public SnapshotShortcut(
            Applier apply,
            Snapshots snapshots,
            IntPredicate isWitness,
            BiConsumer<Integer, ControlMessage> network,
            Deadlines deadlines) {
        deadlines.whileActive(this);
        this.apply = apply;
        this.snapshots = snapshots;
        this.isWitness = isWitness;
        this.network = network;
    }

    /**
     * Measures a part of the log.
     *
     * @param leads whether this member leads. It then takes no shortcut, because the whole group would wait for it
     * @return false if the part must be dropped. After the first request, the log pauses for up to a second, so that a
     *     small snapshot does not have to compete with it. The restore of any member's snapshot ends the pause.
     *     There is none for a witness, which cannot take a snapshot
     */
    public boolean admits(int from, CatchUpReply reply, boolean leads, long nowNanos) {
        // A provider would have to copy its whole store, only to learn whether that copy is cheaper.
        if (leads || reply.fromSlot() <= apply.executedUpTo() || apply.isDurable() || snapshots.distrustsRestore()) {
            return true;
        }
        CatchUp now = ongoing();
        if (now == null) {
            now = new CatchUp();
            now.startSlot = apply.finishedUpTo();
            now.startApplyNanos = apply.applyNanos();
            current = now;
        }
        now.provider = from;
        now.endSlot = Math.max(now.endSlot, reply.chosenUpTo());
        now.receivedSlots += reply.values().size();
        for (Value value : reply.values()) {
            now.receivedBytes += value.bytes();
        }
        onDeadline(nowNanos);
        return !now.hasAsked
                || now.hasDeclined
                || isWitness.test(now.provider)
                || snapshots.installedSlot() > now.startSlot
                || nowNanos - now.firstAskedNanos >= PAUSE_NANOS_MAX;
    }

    private @Nullable CatchUp ongoing() {
        if (current != null && apply.executedUpTo() >= Math.min(current.endSlot, current.shortcutSlot)) {
            current = null;
            apply.expectShortcut(Long.MAX_VALUE);
        }
        return current;
    }

    /** Asks for a snapshot if the missing log is long. */
    @Override
    public void onDeadline(long nowNanos) {
        if (!offerers.isEmpty() && apply.executedUpTo() > 0) {
            offerers = Set.of();
        }
        CatchUp now = ongoing();
        if (now == null || now.hasDeclined || (now.hasAsked && nowNanos - now.askedNanos < REQUEST_INTERVAL_NANOS)) {
            return;
        }
        Retention retention = snapshots.retention();
        long every = retention.snapshotEveryBytes();
        long bytesMax = every == 0 ? Long.MAX_VALUE : Math.max(every, retention.keepBytes());
        if (exceeds(now, now.endSlot, bytesMax, Snapshots.REPLAY_NANOS_MAX)) {
            now.firstAskedNanos = now.hasAsked ? now.firstAskedNanos : nowNanos;
            now.hasAsked = true;
            now.askedNanos = nowNanos;
            now.asked = now.provider;
            network.accept(now.provider, new ControlMessage.SnapshotWanted(apply.executedUpTo() + 1));
        }
    }

    /** {@return whether the missing slots up to this one have more bytes, or take longer to apply} */
    private boolean exceeds(CatchUp now, long slot, long bytes, long nanos) {
        long executed = apply.finishedUpTo();
        double slots = (double) (slot - executed);
        long sampleNanos = apply.applyNanos() - now.startApplyNanos;
        return slots * now.receivedBytes / Math.max(1, now.receivedSlots) > bytes
                || (sampleNanos >= SAMPLE_NANOS_MIN
                        && slots * sampleNanos / Math.max(1, executed - now.startSlot) > nanos);
    }

    /**
     * Judges an offer. A member that was not asked for a snapshot offers one because it lacks the log. An empty member
     * need not wait for a log once all connected members have done so.
     */
    public Offer judge(int from, ControlMessage.SnapshotId id, Set<Integer> connected) {
        CatchUp now = ongoing();
        if (now != null && now.asked == from) {
            now.asked = 0;
            long transferNanos =
                    (long) (1e9 * id.bytes() / snapshots.retention().transferBytesPerSecond());
            if (!exceeds(now, id.slot(), id.bytes(), transferNanos)) {
                now.hasDeclined = true;
                return Offer.DECLINE;
            }
            now.shortcutSlot = Math.min(now.shortcutSlot, id.slot());
            apply.expectShortcut(now.shortcutSlot);
            return Offer.FETCH;
        } else if (now != null || apply.executedUpTo() > 0) {
            return Offer.FETCH_IF_STALLED;
        }
        offerers = new HashSet<>(offerers);
        offerers.add(from);
        return offerers.containsAll(connected) ? Offer.FETCH : Offer.FETCH_IF_STALLED;
    }
}
