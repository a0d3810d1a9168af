package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.runtime.state.execution.RunningChecksum;
import dev.multipaxos.wire.ResponseChecksum;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Compares the responses of a replay with the checksums that the journal has of the original ones (decision 118). Two
 * stored checksums of one series must differ by as much as the replay's own checksum does between their last slots.
 * Used for one start, on the starting thread.
 */
final class ReplayCheck {

    /** A stored checksum, and the replay's checksum after the same slot. */
    private record Match(ResponseChecksum stored, ResponseChecksum replayed) {}

    private final RunningChecksum running;
    private final ResponseChecksum begin;
    private final int lagSlotsMax;
    // The last values of the replay's checksum, oldest first. A stored one may end before the record that carries it.
    private final ArrayDeque<ResponseChecksum> recent = new ArrayDeque<>();
    // The stored checksums whose slot the replay has not reached: the last one, and the origin of its series.
    private final ArrayDeque<ResponseChecksum> awaited = new ArrayDeque<>();
    private long executed;
    private @Nullable Match last;
    private long checkedUpTo;

    /**
     * Creates the check.
     *
     * @param running the checksum that the replay computes
     * @param beginSlot the last slot whose effects the state machine holds
     * @param lagSlotsMax by how many slots the execution can have lagged behind the chosen prefix
     */
    ReplayCheck(RunningChecksum running, long beginSlot, int lagSlotsMax) {
        this.running = running;
        this.begin = running.at(beginSlot);
        this.lagSlotsMax = lagSlotsMax;
        this.executed = beginSlot;
        recent.add(begin);
        ResponseChecksum ofSnapshot = running.restored();
        last = ofSnapshot == null ? null : new Match(ofSnapshot, begin);
    }

    /**
     * Handles the next checksum in the journal.
     *
     * @throws ReplayMismatch if the replay contradicts it
     */
    void onStored(ResponseChecksum stored) {
        checkedUpTo = 0;
        if (stored.format() == begin.format() && stored.upTo() > begin.upTo()) {
            awaited.clear();
            if (last == null || !stored.isInSeriesOf(last.stored())) {
                awaited.add(stored.origin());
            }
            awaited.add(stored);
            compareReached();
        }
    }

    /**
     * Handles a replayed slot.
     *
     * @throws ReplayMismatch if its checksum contradicts a stored one
     */
    void onExecuted(long slot) {
        executed = slot;
        ResponseChecksum now = running.at(slot);
        if (now.hash() != recent.getLast().hash() || !now.isInSeriesOf(recent.getLast())) {
            recent.add(now);
        }
        if (recent.size() > lagSlotsMax + 1) {
            recent.remove();
        }
        compareReached();
    }

    private void compareReached() {
        while (!awaited.isEmpty() && awaited.element().upTo() <= executed) {
            ResponseChecksum stored = awaited.remove();
            ResponseChecksum replayed = replayedAt(stored.upTo());
            if (replayed != null) {
                compare(new Match(stored, replayed));
            }
        }
    }

    /** {@return the replay's checksum after a slot; null if it is no longer known} */
    private @Nullable ResponseChecksum replayedAt(long slot) {
        for (ResponseChecksum replayed : recent.reversed()) {
            if (replayed.upTo() <= slot) {
                return replayed;
            }
        }
        return slot == begin.upTo() ? begin : null;
    }

    private void compare(Match next) {
        Match before = last;
        last = next;
        if (before == null
                || !next.stored().isInSeriesOf(before.stored())
                || !next.replayed().isInSeriesOf(before.replayed())) {
            return;
        }
        if (next.stored().hash() - before.stored().hash()
                != next.replayed().hash() - before.replayed().hash()) {
            throw new ReplayMismatch(before.stored().upTo() + 1, next.stored(), next.replayed());
        }
        checkedUpTo = next.stored().upTo();
    }

    /** {@return the last slot of the journal's last checksum if the replay has agreed with it; otherwise 0} */
    long checkedUpTo() {
        return checkedUpTo;
    }
}
