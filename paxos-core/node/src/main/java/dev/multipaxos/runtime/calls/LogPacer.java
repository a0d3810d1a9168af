package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.state.execution.ApplyProgress;
import dev.multipaxos.sender.FlightWindow;

/**
 * Limits the work that a leader has proposed but not yet applied ({@code docs/decisions/0081}). A command in the log
 * cannot be refused any more, so the log should hold only enough work to keep the links, the disks and the state
 * machine busy. That amount is given as a time, the target, and is enforced in three ways:
 *
 * <ol>
 *   <li>The number of commands is limited to what the state machine applies in the target time, both at the cost
 *       of the latest commands and at the costs of their own sessions ({@link CommandCosts}).
 *   <li>The bytes are limited to what is chosen in the target time ({@link FlightWindow}).
 *   <li>Nothing is proposed while the oldest slot is overdue, because the measurements are then out of date.
 * </ol>
 *
 * <p>The pacer affects only liveness, and always permits a slot if none is pending. Owned by the event loop.
 */
final class LogPacer {
    private static final int INITIAL_BYTES = 1 << 20;

    /** With the room that is kept for a full slot, this admits a first burst of 1,024 commands. */
    private static final int INITIAL_COMMANDS = 1_024 * 4 / 3;

    private static final int COMMANDS_MIN = 2;
    private static final int COMMANDS_MAX = 1 << 28;

    /** The limit on commands grows by at most this number for each applied command. */
    private static final int GROWTH = 8;

    /** A slot takes at most this fraction of the limit on commands, so that the stages work in parallel. */
    private static final int SLOTS_MIN = 4;

    /** In the average cost of a command, all earlier slots together weigh as much as this many commands. */
    private static final int HISTORY_COMMANDS = 32;

    /**
     * Waiting for a thread counts as cost up to this multiple of the work. The groups of a host thus share its threads,
     * but cheap commands still form large batches.
     */
    private static final int WAIT_FACTOR_MAX = 16;

    private static final int RECENT_SLOTS = 16;

    /** An overdue slot stops the proposals only if this many commands are pending. */
    private static final int OVERDUE_COMMANDS_MIN = 64;

    /** A slot that was proposed but not yet applied. */
    private static final class Slot extends FlightWindow.Flight {
        final long number;
        final int commands;
        final long workNanos;

        Slot(long number, int commands, long workNanos, long sentNanos, long bytes) {
            super(sentNanos, bytes);
            this.number = number;
            this.commands = commands;
            this.workNanos = workNanos;
        }
    }

    private final FlightWindow<Slot> window = new FlightWindow<>(INITIAL_BYTES);
    private int commands;
    private long pendingWorkNanos;
    private long lastProposedNanos;
    private ApplyProgress seen = ApplyProgress.NONE;

    private int commandsMax = INITIAL_COMMANDS;
    private double costNanos; // of one command
    private int history; // the number of commands that costNanos stands for
    private long recentNanos; // follows the commit times: down at once, and up slowly
    private boolean wasApplySlower;

    void onProposed(long slot, int slotCommands, long workNanos, int slotBytes, long nowNanos) {
        window.add(new Slot(slot, slotCommands, workNanos, nowNanos, slotBytes));
        commands += slotCommands;
        pendingWorkNanos += workNanos;
        lastProposedNanos = nowNanos;
    }

    /**
     * Releases the slots that were applied, and adjusts the limits. A follower also measures the cost of commands,
     * because all callers resend their backlogs as soon as it leads.
     */
    void onProgress(ApplyProgress progress) {
        ApplyProgress before = seen;
        seen = progress;
        boolean wasAlone = false;
        Slot last = null;
        while (!window.isEmpty() && window.first().number <= progress.slot()) {
            last = window.removeFirst();
            commands -= last.commands;
            pendingWorkNanos -= last.workNanos;
            wasAlone |= last.wasAlone();
        }
        if (last != null && last.number == progress.slot()) {
            long commitNanos = progress.chosenNanos() - last.sentNanos;
            window.onDelivered(last, commitNanos, wasAlone);
            recentNanos = recentNanos == 0
                    ? commitNanos
                    : Math.min(commitNanos, recentNanos + (commitNanos - recentNanos) / RECENT_SLOTS);
            wasApplySlower = progress.finishedNanos() - progress.chosenNanos()
                    > commitNanos - window.latency().nanos();
        }
        // Duplicates and deferred commands do not count here, because they would make the next commands look cheap.
        int applied = (int) Math.min(COMMANDS_MAX, progress.commands() - before.commands());
        if (applied > 0) {
            long workNanos = progress.workNanos() - before.workNanos();
            limitCommands(Math.min(progress.busyNanos() - before.busyNanos(), WAIT_FACTOR_MAX * workNanos), applied);
        }
    }

    private void limitCommands(long spentNanos, int applied) {
        // A cost above the target would not lower the limit further, and one long pause would be remembered too long.
        double countedNanos = Math.min(
                (double) spentNanos, (double) applied * window.latency().targetNanos());
        costNanos = (costNanos * history + countedNanos) / (history + applied);
        history = Math.min(HISTORY_COMMANDS, history + applied);
        double fitting = Math.min(
                window.latency().targetNanos() / Math.max(1, costNanos), commandsMax + (double) GROWTH * applied);
        commandsMax = (int) Math.max(COMMANDS_MIN, Math.min(COMMANDS_MAX, fitting));
    }

    /** {@return whether another slot may be proposed} */
    boolean hasRoom(long nowNanos) {
        boolean fits = window.bytes() < window.bytesMax()
                && commands + slotCommandsMax() <= commandsMax
                && (commands < COMMANDS_MIN
                        || pendingWorkNanos < window.latency().targetNanos())
                && (commands < OVERDUE_COMMANDS_MIN || !window.isOverdue(nowNanos));
        return window.admits(fits, nowNanos);
    }

    /** {@return the time that the links and disks need for a byte, at most} */
    double byteNanos() {
        return (double) window.latency().targetNanos() / window.bytesMax();
    }

    long bytesMax() {
        return window.bytesMax();
    }

    long slotWorkNanosMax() {
        return window.latency().targetNanos() / 2;
    }

    int slotCommandsMax() {
        return Math.max(1, commandsMax / SLOTS_MIN);
    }

    /** {@return a low estimate of the time that the recent slots have needed to be chosen; 0 while unknown} */
    long latencyNanos() {
        return recentNanos;
    }

    long lastProposedNanos() {
        return lastProposedNanos;
    }

    /** {@return a low estimate of the time until a command that is proposed now is applied} */
    long soonestNanos(long nowNanos) {
        long workNanos = Math.max(window.latency().fastestNanos(), (long) (commands * costNanos));
        return Math.max(window.transitNanos(nowNanos), Math.min(window.latency().targetNanos(), workNanos));
    }

    /** {@return the stage at which the pending slots spend most of their extra time} */
    Bottleneck bottleneck(long chosenUpTo, long nowNanos) {
        boolean isApply = window.isOverdue(nowNanos) ? window.first().number <= chosenUpTo : wasApplySlower;
        return isApply ? Bottleneck.APPLY : Bottleneck.COMMIT;
    }

    /** Forgets the slots and the network of a term that has ended. The cost of a command remains valid. */
    void clear() {
        commands = 0;
        pendingWorkNanos = 0;
        window.reset();
        recentNanos = 0;
    }
}
