package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An entry of the {@link CommandQueue}: one local command, or several remote commands. Owned by the event loop. */
final class QueuedCommands {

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
    private final Batcher.@Nullable Origin origin;
    private Bytes commands;
    private int count;
    private int bytes;
    private long arrivedNanos;
    private @Nullable Run run; // null until there is a backlog
    private boolean isRepeated;

    QueuedCommands(Command command, @Nullable ProposeCall<?> call) {
        this.command = command;
        this.call = call;
        this.origin = null;
        this.commands = Bytes.EMPTY;
        this.count = 1;
        this.bytes = Commands.encodedBytes(command);
    }

    QueuedCommands(Bytes commands, int count, Batcher.@Nullable Origin origin) {
        this.command = null;
        this.call = null;
        this.origin = origin;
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

    Batcher.@Nullable Origin origin() {
        return origin;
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
        return call != null ? call.isPriority() : origin != null && origin.isPriority();
    }

    boolean isDone() {
        return call != null && call.isDone();
    }

    void arrived(long nowNanos) {
        arrivedNanos = nowNanos;
    }

    long arrivedNanos() {
        return arrivedNanos;
    }

    /** {@return the time until the deadline; {@link Long#MAX_VALUE} if the deadline is unknown} */
    long remainingNanos(long nowNanos) {
        if (call != null) {
            return call.deadlineNanos() - nowNanos;
        }
        long timeoutNanos = origin == null ? 0 : origin.timeoutNanos();
        return timeoutNanos == 0 ? Long.MAX_VALUE : timeoutNanos - (nowNanos - arrivedNanos);
    }

    /** {@return whether the sender is refusing further commands, because they would wait too long} */
    boolean isSenderShedding() {
        return call != null ? call.isSentWhileShedding() : origin != null && origin.sheds();
    }

    /** {@return the description of this entry; null if it does not come from {@link #runs}} */
    @Nullable
    Run run() {
        return run;
    }

    /** Records that the session has sent these commands before. */
    void markRepeated() {
        isRepeated = true;
    }

    boolean isRepeated() {
        return isRepeated;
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
        return runs;
    }

    private static boolean continues(Run first, int runCount, CommandReader next) {
        return first.isWork()
                && next.kind() == Command.Kind.APPLY
                && next.session() == first.session()
                && next.sequence() == first.firstSequence() + runCount;
    }

    /** Removes and returns the first commands of this entry. At least one command must remain. */
    QueuedCommands takeFirst(int taken) {
        CommandReader next = reader();
        int takenBytes = 0;
        for (int i = 0; i < taken && next.next(); i++) {
            takenBytes += next.bytes();
        }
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
        QueuedCommands part = new QueuedCommands(commands.slice(from, partBytes), partCount, origin);
        part.arrivedNanos = arrivedNanos;
        part.isRepeated = isRepeated;
        return part;
    }

    private CommandReader reader() {
        try {
            return new CommandReader(commands);
        } catch (WireException e) {
            throw new IllegalStateException("commands that were validated cannot be read", e);
        }
    }
}
