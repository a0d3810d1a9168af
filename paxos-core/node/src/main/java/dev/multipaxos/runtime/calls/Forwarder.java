package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.sender.SessionQueue;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Forwards commands from a follower to the leader. The commands are batched into frames. The receiver of a frame never
 * forwards it to another node. The follower learns the outcome by executing the log. Owned by the event loop.
 */
public final class Forwarder {
    private static final OneLineLog LOG = NodeLog.of(Forwarder.class);

    /** From this size on, a forward is always confirmed, because sending it again would be expensive. */
    private static final int CONFIRMED_BYTES = 16 << 10;

    /** Beyond this number, idle accounts are dropped, because their members may have been replaced. */
    private static final int ACCOUNTS_KEPT = 8;

    private final int node;
    private final int frameBytes;
    private final Outbox outbox;
    private final Batcher batcher;
    private final RequestBudget requestBudget;
    private final Map<Integer, RequestBudget.Account> senders = new HashMap<>();
    private final CommandIntake intake;
    private final CommandAdmission<?> admission;
    private final Execution<?, ?> execution;
    private final BatchSplitter.CommandValidator rules;
    private final List<Command> commands = new ArrayList<>();
    private final List<@Nullable ProposeCall<?>> calls = new ArrayList<>(); // parallel to commands
    private int bytes;
    private boolean isFrameUrgent;
    private boolean sheds; // of all commands in the current frame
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
            CommandIntake intake,
            CommandAdmission<?> admission,
            Execution<?, ?> execution,
            long firstId) {
        this.node = node;
        this.frameBytes = frameBytes;
        this.outbox = outbox;
        this.batcher = batcher;
        this.requestBudget = requestBudget;
        this.intake = intake;
        this.admission = admission;
        this.execution = execution;
        this.rules = intake.validator(this::payloadProblem);
        this.lastId = firstId;
    }

    // ---- to the leader

    /** Adds a command to the current frame. The frame is sent by {@link #flush}, or earlier if it fills up. */
    public void add(Command command, @Nullable ProposeCall<?> call, int leader, long nowNanos) {
        int size = Commands.encodedBytes(command);
        // The leader may refuse a whole frame, so the application's commands do not share one with urgent commands.
        boolean isUrgent = call == null || call.isPriority();
        boolean isShedding = call != null && call.isSentWhileShedding();
        boolean differs =
                isUrgent != isFrameUrgent || isShedding != sheds || (call != null && outlastsFrame(call, nowNanos));
        if (bytes > 0 && (bytes + size > frameBytes || differs)) {
            flush(leader, nowNanos);
        }
        isFrameUrgent = isUrgent;
        sheds = isShedding;
        commands.add(command);
        calls.add(call);
        bytes += size;
    }

    /**
     * The leader knows only the longest time that a command of a frame has left. A newer command must not make it serve
     * older ones after their deadlines.
     */
    private boolean outlastsFrame(ProposeCall<?> call, long nowNanos) {
        ProposeCall<?> first = calls.isEmpty() ? null : calls.get(0);
        return first != null
                && !SessionQueue.isNoLonger(
                        call.deadlineNanos() - nowNanos, Math.max(0, first.deadlineNanos() - nowNanos));
    }

    /** Sends the added commands. A frame that the transport drops immediately counts as never sent. */
    public void flush(int leader, long nowNanos) {
        if (commands.isEmpty()) {
            return;
        }
        long id = ++lastId;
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
        sheds = false;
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
    public void onForward(int from, ControlMessage.Forward forward, boolean leading, int leader, long nowNanos) {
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
        intake.add(commands, new Frame(from, forward, commands.count(), nowNanos), leader);
    }

    private RequestBudget.Account accountOf(int member) {
        if (!senders.containsKey(member) && senders.size() >= ACCOUNTS_KEPT) {
            senders.values().removeIf(account -> account.bytes() == 0);
        }
        return senders.computeIfAbsent(member, any -> requestBudget.newAccount());
    }

    private @Nullable String payloadProblem(CommandReader command) {
        return command.session() == MetadataUpdate.SESSION
                ? null
                : execution.decodeCheck().problemOfForwarded(node, command.payload());
    }

    /** A forwarded frame. Its sender learns of dropped commands only if they make up the entire frame. */
    private final class Frame extends CommandFrame {
        private final int from;
        private final long id;
        private int undropped;
        private int unrejected;
        private boolean isConfirmed;

        Frame(int from, ControlMessage.Forward forward, int count, long nowNanos) {
            super(
                    accountOf(from),
                    admission.forMember(from, rules),
                    forward.timeoutMillis(),
                    forward.sheds(),
                    forward.isPriority(),
                    nowNanos);
            this.from = from;
            this.id = forward.id();
            this.undropped = count;
            this.unrejected = count;
        }

        @Override
        void onDeferred(int leader) {
            drop(undropped, false, leader);
        }

        @Override
        void onOverBudget(CommandReader commands, int leader) {
            drop(undropped, true, leader);
        }

        @Override
        void onAccepted(int bytes) {
            if (bytes >= CONFIRMED_BYTES || batcher.isDistant()) {
                onDelayed();
            }
        }

        @Override
        boolean onChecked(BatchSplitter pieces, boolean leading, int leader) {
            if (!leading) {
                drop(pieces.checked(), false, leader);
                return false;
            }
            for (BatchSplitter.Refused refused : pieces.refused()) {
                outbox.send(
                        from,
                        new ControlMessage.CommandRefused(id, refused.session(), refused.sequence(), refused.why()));
            }
            unrejected -= pieces.refused().size();
            if (unrejected == 0) { // Some senders do not support CommandRefused.
                outbox.send(from, new ControlMessage.ForwardRefused(id, false, leader));
            }
            return true;
        }

        @Override
        void onDelayed() {
            if (!isConfirmed && hasDeadline) { // A member that reports no deadline does not understand receipts.
                isConfirmed = true;
                outbox.send(from, new ControlMessage.ForwardReceipt(id, 0, 0));
            }
        }

        @Override
        void onOverloaded(long session, long firstSequence, int count) {
            if (hasDeadline) {
                isConfirmed = true;
                outbox.send(from, new ControlMessage.ForwardReceipt(id, firstSequence, firstSequence + count - 1));
            } else {
                drop(count, true, 0);
            }
        }

        @Override
        void onDropped(int count) {
            drop(count, false, 0);
        }

        private void drop(int count, boolean isOverloaded, int leader) {
            undropped -= count;
            if (undropped == 0) {
                outbox.send(from, new ControlMessage.ForwardRefused(id, isOverloaded, leader));
            }
        }
    }
}
