package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Forwards commands from a follower to the leader. The commands are batched into frames. The receiver of a frame never
 * forwards it to another node. The follower learns the outcome by executing the log. Owned by the event loop.
 */
public final class Forwarder {
    private static final Logger LOG = NodeLog.of(Forwarder.class);

    /**
     * The reason for rejecting a command that would raise the cluster's feature levels. Only the leader may issue such
     * a command.
     */
    static final String ONLY_A_LEADER = "only the leader may raise the cluster's feature levels";

    static final String ONLY_A_LEADER_SKIPS = "only the leader may skip a command";

    /** From this size on, a forward is always confirmed, because sending it again would be expensive. */
    private static final int CONFIRMED_BYTES = 16 << 10;

    private final int node;
    private final int frameBytes;
    private final Outbox outbox;
    private final Batcher batcher;
    private final RequestBudget requestBudget;
    private final CommandCheck check;
    private final CommandAdmission<?> admission;
    private final Execution<?, ?> execution;
    private final List<Command> commands = new ArrayList<>();
    private final List<@Nullable ProposeCall<?>> calls = new ArrayList<>(); // parallel to commands
    private int bytes;
    private boolean isFrameUrgent;
    private long lastId;

    /**
     * Creates a forwarder. Frame ids start after {@code firstId}, and must differ from the frame ids that this node
     * used before a restart.
     */
    public Forwarder(
            int node,
            int frameBytes,
            Outbox outbox,
            Batcher batcher,
            RequestBudget requestBudget,
            CommandCheck check,
            CommandAdmission<?> admission,
            Execution<?, ?> execution,
            long firstId) {
        this.node = node;
        this.frameBytes = frameBytes;
        this.outbox = outbox;
        this.batcher = batcher;
        this.requestBudget = requestBudget;
        this.check = check;
        this.admission = admission;
        this.execution = execution;
        this.lastId = firstId;
    }

    // ---- to the leader

    /** Adds a command to the current frame. The frame is sent by {@link #flush}, or earlier if it fills up. */
    public void add(Command command, @Nullable ProposeCall<?> call, int leader, long nowNanos) {
        int size = Commands.encodedBytes(command);
        // The leader may refuse a whole frame, so the application's commands do not share one with urgent commands.
        boolean isUrgent = call == null || call.isPriority();
        if (bytes > 0 && (bytes + size > frameBytes || isUrgent != isFrameUrgent)) {
            flush(leader, nowNanos);
        }
        isFrameUrgent = isUrgent;
        commands.add(command);
        calls.add(call);
        bytes += size;
    }

    /** Sends the added commands. A frame that the transport drops immediately counts as never sent. */
    public void flush(int leader, long nowNanos) {
        if (commands.isEmpty()) {
            return;
        }
        long id = ++lastId;
        ProposeCall<?> last = calls.get(calls.size() - 1);
        boolean sheds = last != null && last.isSentWhileShedding();
        // A leader recognizes a single command that manages a session without the mark.
        boolean isPriority =
                isFrameUrgent && (commands.size() > 1 || commands.get(0).kind() == Command.Kind.APPLY);
        boolean left = outbox.send(
                leader,
                new ControlMessage.Forward(id, Commands.encode(commands), timeoutMillis(nowNanos), sheds, isPriority));
        for (ProposeCall<?> call : calls) {
            if (call != null && left) {
                call.forwarded(id, nowNanos);
                call.travelsIn(bytes);
            } else if (call != null) {
                call.notForwarded(nowNanos);
            }
        }
        commands.clear();
        calls.clear();
        bytes = 0;
        isFrameUrgent = false;
    }

    /** Returns the longest time that a call of the current frame has left, or 0 if the frame has no calls. */
    private int timeoutMillis(long nowNanos) {
        long millis = 0;
        for (ProposeCall<?> call : calls) {
            if (call != null) {
                millis = Math.max(millis, Math.max(0, call.deadlineNanos() - nowNanos) / 1_000_000 + 1);
            }
        }
        return (int) Math.min(Integer.MAX_VALUE, millis);
    }

    /** {@return the link on which commands are forwarded to a leader} */
    public LeaderLink link(int leader) {
        return LeaderLink.to(leader, outbox.links());
    }

    // ---- at the leader

    /** Accepts commands from a member, or rejects them before they enter a slot. */
    public void onForward(int from, ControlMessage.Forward forward, boolean leading, int leader) {
        if (!leading) {
            outbox.send(from, new ControlMessage.ForwardRefused(forward.id(), false, leader));
            return;
        }
        CommandReader commands;
        try {
            commands = new CommandReader(forward.commands());
        } catch (WireException e) {
            LOG.warn(
                    "dropping a frame forwarded by node {}, which cannot be read as commands: {}",
                    from,
                    e.getMessage());
            return;
        }
        if (admission.guard().defers(commands)) {
            outbox.send(from, new ControlMessage.ForwardRefused(forward.id(), false, leader));
            return;
        }
        int count = commands.count();
        int size = forward.commands().length();
        boolean usesReserve = forward.isPriority() || managesSession(commands);
        if (!(usesReserve ? requestBudget.enter(count, size, true) : requestBudget.enterRepeatable(count, size))) {
            outbox.send(from, new ControlMessage.ForwardRefused(forward.id(), true, leader));
            return;
        }
        CommandCheck.Receiver receiver = (pieces, leads, known) -> {
            requestBudget.leave(leads ? count - pieces.count() : count, leads ? size - pieces.bytes() : size);
            enter(from, forward, pieces, leads, known);
        };
        if (execution.hasFastDecode() && !admission.isEnabled()) {
            receiver.onChecked(BatchSplitter.of(commands, frameBytes, this::problem), true, leader);
        } else {
            check.add(forward.isPriority(), commands, frameBytes, admission.forMember(from, this::problem), receiver);
        }
    }

    /** {@return whether a frame only opens, renews or closes a session} The reader stays before the first command. */
    static boolean managesSession(CommandReader commands) {
        boolean manages = commands.count() == 1 && commands.next() && commands.kind() != Command.Kind.APPLY;
        commands.rewind();
        return manages;
    }

    /**
     * Returns why a command must not enter the log, or null if the command is acceptable. This calls the codec, which
     * may be slow.
     */
    private @Nullable String problem(CommandReader command) {
        String unguaranteed = admission.guard().problem(command);
        if (unguaranteed != null) {
            return unguaranteed;
        }
        return switch (command.kind()) {
            case APPLY ->
                command.session() == MetadataUpdate.SESSION
                        ? null
                        : execution.problemOfForwarded(node, command.payload());
            case RAISE -> ONLY_A_LEADER;
            case SKIP -> ONLY_A_LEADER_SKIPS;
            case OPEN, KEEP_ALIVE, CLOSE -> null;
        };
    }

    private void enter(int from, ControlMessage.Forward forward, BatchSplitter pieces, boolean leading, int leader) {
        long id = forward.id();
        if (leading) {
            for (BatchSplitter.Refused refused : pieces.refused()) {
                outbox.send(
                        from,
                        new ControlMessage.CommandRefused(id, refused.session(), refused.sequence(), refused.why()));
                batcher.skip(refused.session(), refused.sequence(), refused.acknowledgedBelow());
            }
        }
        if (!leading
                // If every command was rejected, also send a refusal of the whole frame, because some senders do not
                // support the CommandRefused messages that were sent above.
                || pieces.count() == 0) {
            outbox.send(from, new ControlMessage.ForwardRefused(id, false, leader));
            return;
        }
        int size = pieces.bytes();
        Batcher.Origin origin = new Origin(from, forward, pieces.refused().isEmpty() ? size : Long.MAX_VALUE);
        if (size >= CONFIRMED_BYTES || batcher.isDistant()) {
            origin.delayed();
        }
        for (BatchSplitter.Piece piece : pieces.pieces()) {
            batcher.add(piece.commands(), piece.count(), origin);
        }
    }

    /**
     * The member that forwarded a frame. If the batcher drops commands, the member is notified only if the dropped
     * commands make up the entire frame.
     */
    private final class Origin implements Batcher.Origin {
        private final int from;
        private final long id;
        private final int timeoutMillis; // 0 if the member does not understand receipts
        private final boolean sheds;
        private final boolean isPriority;
        private long keptBytes; // reaches 0 only if the entire frame was dropped
        private boolean isConfirmed;

        Origin(int from, ControlMessage.Forward forward, long keptBytes) {
            this.from = from;
            this.id = forward.id();
            this.timeoutMillis = forward.timeoutMillis();
            this.sheds = forward.sheds();
            this.isPriority = forward.isPriority();
            this.keptBytes = keptBytes;
        }

        @Override
        public long timeoutNanos() {
            return timeoutMillis * 1_000_000L;
        }

        @Override
        public boolean isPriority() {
            return isPriority;
        }

        @Override
        public boolean sheds() {
            return sheds;
        }

        @Override
        public void delayed() {
            if (!isConfirmed && timeoutMillis != 0) {
                isConfirmed = true;
                outbox.send(from, new ControlMessage.ForwardReceipt(id, 0, 0));
            }
        }

        @Override
        public void refused(long session, long firstSequence, int count, int refusedBytes) {
            if (timeoutMillis == 0) {
                drop(refusedBytes, true);
            } else {
                isConfirmed = true;
                outbox.send(from, new ControlMessage.ForwardReceipt(id, firstSequence, firstSequence + count - 1));
            }
        }

        @Override
        public void proposed(int proposedBytes) {}

        @Override
        public void dropped(int droppedBytes) {
            drop(droppedBytes, false);
        }

        private void drop(int droppedBytes, boolean isOverloaded) {
            keptBytes -= droppedBytes;
            if (keptBytes == 0) {
                outbox.send(from, new ControlMessage.ForwardRefused(id, isOverloaded, 0));
            }
        }
    }
}
