package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sender.SessionQueue;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An entry of a {@link CommandQueue}: one local command, or several remote commands. Owned by the queue's thread. */
final class QueuedCommands implements SessionQueue.Entry {

    /**
     * Describes an entry that is a run. A run is either a single command of any kind, or application commands of one
     * session with consecutive sequence numbers.
     *
     * @param floor the highest sequence number below which the session has ended all calls, as far as the run shows
     */
    record Run(Command.Kind kind, long session, long firstSequence, long floor) {
        /** {@return whether the run consists of the application's commands} Only those are ever refused. */
        boolean isWork() {
            return kind == Command.Kind.APPLY && session != MetadataUpdate.SESSION;
        }
    }

    private final @Nullable Command command;
    private final @Nullable ProposeCall<?> call;
    private final @Nullable CommandFrame frame;
    private final boolean sheds;
    private Bytes commands;
    private int count;
    private int bytes;
    private long queuedNanos;
    private @Nullable Run run; // null until there is a backlog
    private boolean isAbandoned;
    private CommandCheck.@Nullable Checker checker;

    QueuedCommands(Command command, @Nullable ProposeCall<?> call) {
        this.command = command;
        this.call = call;
        this.frame = null;
        this.sheds = call != null && call.isSentWhileShedding();
        this.commands = Bytes.EMPTY;
        this.count = 1;
        this.bytes = Commands.encodedBytes(command);
    }

    QueuedCommands(Bytes commands, int count, @Nullable CommandFrame frame) {
        this.command = null;
        this.call = null;
        this.frame = frame;
        this.sheds = frame != null && frame.sheds;
        this.commands = commands;
        this.count = count;
        this.bytes = commands.length();
    }

    /** {@return the local command; null for remote commands} */
    @Nullable
    Command command() {
        return command;
    }

    @Nullable
    ProposeCall<?> call() {
        return call;
    }

    @Nullable
    CommandFrame frame() {
        return frame;
    }

    /** {@return the remote commands, in the layout of {@link Commands}} */
    Bytes commands() {
        return commands;
    }

    int count() {
        return count;
    }

    int bytes() {
        return bytes;
    }

    boolean isPriority() {
        return call != null ? call.isPriority() : frame != null && frame.isPriority;
    }

    boolean isDone() {
        return call != null && call.isDone();
    }

    boolean isSkip() {
        return command != null && command.kind() == Command.Kind.SKIP;
    }

    void queued(long nowNanos) {
        queuedNanos = nowNanos;
    }

    @Override
    public long queuedNanos() {
        return queuedNanos;
    }

    @Override
    public long timeoutNanos() {
        if (call != null) {
            return Math.max(0, call.deadlineNanos() - queuedNanos);
        }
        return frame != null && frame.hasDeadline && run().isWork()
                ? Math.max(0, frame.deadlineNanos - queuedNanos)
                : Long.MAX_VALUE;
    }

    /** {@return whether the sender's session is overloaded for the timeout of these commands} */
    boolean sheds() {
        return sheds;
    }

    /** {@return the description of this entry, which must come from {@link #runs}} */
    Run run() {
        return Objects.requireNonNull(run, "every entry of a backlog is a run");
    }

    /** {@return the session whose {@link CommandCosts} apply; 0 if the state machine does not see the commands} */
    long session() {
        if (command != null) {
            return command.kind() == Command.Kind.APPLY ? command.session() : 0;
        }
        return Commands.firstApplySession(commands);
    }

    /** Records that the calls have ended before their deadline, usually with the results of other copies. */
    void markAbandoned() {
        isAbandoned = timeoutNanos() != Long.MAX_VALUE;
    }

    boolean isAbandoned() {
        return isAbandoned;
    }

    void checkBy(CommandCheck.Checker by) {
        checker = by;
    }

    CommandCheck.Checker checker() {
        return Objects.requireNonNull(checker);
    }

    /** {@return the same commands as runs, which replace this entry} */
    List<QueuedCommands> runs() {
        if (command != null) {
            run = new Run(command.kind(), command.session(), command.sequence(), command.acknowledgedBelow());
            return List.of(this);
        }
        List<QueuedCommands> runs = new ArrayList<>(1);
        CommandReader next = reader();
        int from = 0;
        for (boolean hasNext = next.next(); hasNext; ) {
            Run first = new Run(next.kind(), next.session(), next.sequence(), 0);
            int runCount = 0;
            int runBytes = 0;
            long floor = 0;
            do {
                runCount++;
                runBytes += next.bytes();
                floor = Math.max(floor, next.acknowledgedBelow());
                hasNext = next.next();
            } while (hasNext && continues(first, runCount, next));
            QueuedCommands part = part(from, runBytes, runCount);
            part.run = new Run(first.kind(), first.session(), first.firstSequence(), floor);
            runs.add(part);
            from += runBytes;
        }
        return Collections.unmodifiableList(runs);
    }

    private static boolean continues(Run first, int runCount, CommandReader next) {
        return first.isWork()
                && next.kind() == Command.Kind.APPLY
                && next.session() == first.session()
                && next.sequence() == first.firstSequence() + runCount;
    }

    /** Removes and returns the first commands of this entry. At least one command must remain. */
    QueuedCommands takeFirst(int taken) {
        int takenBytes = Commands.bytesOfFirst(commands, taken);
        QueuedCommands first = part(0, takenBytes, taken);
        first.run = run;
        count -= taken;
        bytes -= takenBytes;
        commands = commands.slice(takenBytes, bytes);
        if (run != null) {
            run = new Run(run.kind(), run.session(), run.firstSequence() + taken, run.floor());
        }
        return first;
    }

    private QueuedCommands part(int from, int partBytes, int partCount) {
        QueuedCommands part = new QueuedCommands(commands.slice(from, partBytes), partCount, frame);
        part.queuedNanos = queuedNanos;
        part.checker = checker;
        return part;
    }

    CommandReader reader() {
        try {
            return new CommandReader(commands);
        } catch (WireException e) {
            throw new IllegalStateException("commands that were validated cannot be read", e);
        }
    }
}
