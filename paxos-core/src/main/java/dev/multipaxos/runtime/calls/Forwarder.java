package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.Room;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Carries commands from members that follow to the one that leads: many in a frame, and never further. Who forwards learns
 * the outcome by executing the log. Owned by the event loop.
 */
public final class Forwarder {
    private static final Logger LOG = NodeLog.of(Forwarder.class);

    /** Why nobody else may say to what the levels are raised. */
    static final String ONLY_A_LEADER = "only a leader says what all members can read";

    private final int node;
    private final int frameBytes;
    private final Outbox outbox;
    private final Batcher batcher;
    private final Room room;
    private final CommandCheck check;
    private final Execution<?, ?> execution;
    private final List<Command> commands = new ArrayList<>();
    private final List<@Nullable ProposeCall<?>> calls = new ArrayList<>(); // of these commands
    private int bytes;
    private long lastId;

    /** What it works with. */
    public record Parts(Outbox outbox, Batcher batcher, Room room, CommandCheck check, Execution<?, ?> execution) {}

    /** Makes one whose frames are numbered from {@code firstId}: never one as in an earlier life. */
    public Forwarder(int node, int frameBytes, Parts parts, long firstId) {
        this.node = node;
        this.frameBytes = frameBytes;
        this.outbox = parts.outbox();
        this.batcher = parts.batcher();
        this.room = parts.room();
        this.check = parts.check();
        this.execution = parts.execution();
        this.lastId = firstId;
    }

    // ---- to the leader

    /** Adds a command; it leaves with {@link #flush}, or before, if the frame is full. */
    public void add(Command command, @Nullable ProposeCall<?> call, int leader, long nowNanos) {
        int size = Commands.encodedBytes(command);
        if (bytes > 0 && bytes + size > frameBytes) {
            flush(leader, nowNanos);
        }
        commands.add(command);
        calls.add(call);
        bytes += size;
    }

    /** Sends what was added. A frame that the transport drops at once has never left. */
    public void flush(int leader, long nowNanos) {
        if (commands.isEmpty()) {
            return;
        }
        long id = ++lastId;
        boolean left = outbox.send(leader, new Edge.Forward(id, Commands.encode(commands)));
        for (ProposeCall<?> call : calls) {
            if (call != null && left) {
                call.forwarded(id, nowNanos);
            } else if (call != null) {
                call.notForwarded(nowNanos);
            }
        }
        commands.clear();
        calls.clear();
        bytes = 0;
    }

    // ---- at the leader

    /** Takes commands from a member, or refuses them before they enter a slot. */
    public void onForward(int from, Edge.Forward forward, boolean leading, int leader) {
        if (!leading) {
            outbox.send(from, new Edge.ForwardRefused(forward.id(), false, leader));
            return;
        }
        CommandReader commands;
        try {
            commands = new CommandReader(forward.commands());
        } catch (WireException e) {
            LOG.warn("what node {} forwarded cannot be read as commands, and is dropped: {}", from, e.getMessage());
            return;
        }
        int count = commands.count();
        int size = forward.commands().length();
        if (!room.enter(count, size)) {
            outbox.send(from, new Edge.ForwardRefused(forward.id(), true, leader));
            return;
        }
        long id = forward.id();
        CommandCheck.Receiver receiver = (pieces, leads, known) -> {
            room.leave(leads ? count - pieces.count() : count, leads ? size - pieces.bytes() : size);
            enter(from, id, pieces, leads, known);
        };
        if (execution.decodesAtOnce()) {
            receiver.onChecked(Pieces.of(commands, frameBytes, this::problem), true, leader);
        } else {
            check.add(commands, frameBytes, this::problem, receiver);
        }
    }

    /** Says why a command must not enter the log; null if it may. It asks the codec, which may take its time. */
    private @Nullable String problem(CommandReader command) {
        return switch (command.kind()) {
            case APPLY -> execution.problem(node, command.payload());
            case RAISE -> ONLY_A_LEADER;
            case OPEN, KEEP_ALIVE, CLOSE -> null;
        };
    }

    private void enter(int from, long id, Pieces pieces, boolean leading, int leader) {
        if (leading) {
            for (Pieces.Refused refused : pieces.refused()) {
                outbox.send(from, new Edge.CommandRefused(id, refused.session(), refused.sequence(), refused.why()));
            }
        }
        if (!leading
                || pieces.count() == 0) { // where all are refused, who does not know CommandRefused is told that much
            outbox.send(from, new Edge.ForwardRefused(id, false, leader));
            return;
        }
        Batcher.Origin origin = new Origin(
                from, id, pieces.pieces().size() == 1 && pieces.refused().isEmpty());
        for (Pieces.Piece piece : pieces.pieces()) {
            batcher.add(piece.commands(), piece.count(), origin);
        }
    }

    /** The one who forwarded; told of a refusal only if all of the frame is refused. */
    private final class Origin implements Batcher.Origin {
        private final int from;
        private final long id;
        private final boolean whole;

        Origin(int from, long id, boolean whole) {
            this.from = from;
            this.id = id;
            this.whole = whole;
        }

        @Override
        public void proposed(int proposedBytes) {}

        @Override
        public void dropped(int droppedBytes) {
            if (whole) {
                outbox.send(from, new Edge.ForwardRefused(id, false, 0));
            }
        }
    }
}
