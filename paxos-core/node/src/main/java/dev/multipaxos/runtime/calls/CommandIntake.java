package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Passes the commands that reach a leader through the {@link CommandCheck} to the {@link Batcher}. The frames of
 * clients and of members take the same steps, and differ only in their {@link CommandFrame}. Commands bypass the check
 * thread if their check runs no application code. Owned by the event loop, except for {@link Check#perform} and the
 * validators.
 */
public final class CommandIntake {
    private final CommandAdmission<?> admission;
    private final Execution<?, ?> execution;
    private final CommandCheck check;
    private final Batcher batcher;
    private final PendingProposals proposals;
    private final long localBytesMax;
    // The size of the local commands that wait for a decision. It includes the commands of expired calls, which no
    // longer count against the request budget.
    private long localBytes;
    private Check current = new Check(); // of this node's current term as leader

    public CommandIntake(
            CommandAdmission<?> admission,
            Execution<?, ?> execution,
            CommandCheck check,
            Batcher batcher,
            PendingProposals proposals,
            long localBytesMax) {
        this.admission = admission;
        this.execution = execution;
        this.check = check;
        this.batcher = batcher;
        this.proposals = proposals;
        this.localBytesMax = localBytesMax;
        batcher.refuseLocalCallsBy(proposals::onOverloaded);
    }

    /** Invalidates the checks in progress, because the leader or its ballot has changed. */
    public void termChanged() {
        current = new Check();
    }

    /** Adds a local command. The call is null for a command that manages the session. */
    public void add(Command command, @Nullable ProposeCall<?> call) {
        if (command.kind() == Command.Kind.OPEN && admission.guard().refusesSession()) {
            return; // It is sent again, like a command that was lost.
        }
        if (call == null || !admission.isEnabled()) {
            batcher.add(command, call);
        } else if (localBytes > (call.isPriority() ? 2 : 1) * localBytesMax) {
            proposals.withdraw(call, "too many commands are waiting for admit (Limits.memoryBytes)");
        } else {
            QueuedCommands entry = new QueuedCommands(command, call);
            localBytes += entry.bytes();
            call.inBatcher();
            check.add(entry, current);
        }
    }

    /**
     * Takes a frame that has reached the leader. The frame must pass the feature guard and the request budget as a
     * whole. Then each command is checked, and is either skipped or added to a batch.
     */
    void add(CommandReader commands, CommandFrame frame, int leader) {
        int bytes = commands.commands().length();
        if (admission.guard().defers(commands)) {
            frame.onDeferred(leader);
            return;
        }
        if (!enterBudget(commands, frame, bytes)) {
            frame.onOverBudget(commands, leader);
            return;
        }
        frame.onAccepted(bytes);
        if (bytes > 0
                && (frame.needsAuthorizer()
                        || admission.isEnabled()
                        || !execution.decodeCheck().isFast())) {
            check.add(new QueuedCommands(commands.commands(), commands.count(), frame), current);
        } else {
            enter(frame, bytes, BatchSplitter.of(commands, batcher.batchBytes(), frame.validator), true, leader);
        }
    }

    private static boolean enterBudget(CommandReader commands, CommandFrame frame, int bytes) {
        boolean usesReserve = frame.isPriority || managesSession(commands);
        long waitingBytes = frame.sender.bytes();
        return (usesReserve || waitingBytes == 0 || waitingBytes + bytes <= frame.senderBytesMax())
                && frame.sender.enter(commands.count(), bytes, usesReserve);
    }

    /** {@return whether a frame only opens, renews or closes a session} The reader stays before the first command. */
    private static boolean managesSession(CommandReader commands) {
        boolean manages = commands.count() == 1 && commands.next() && commands.kind() != Command.Kind.APPLY;
        commands.rewind();
        return manages;
    }

    /**
     * Returns a validator with the rules for all received commands.
     *
     * @param payloads the sender's rule for the commands that have a payload. It calls the codec, which may be slow
     */
    BatchSplitter.CommandValidator validator(BatchSplitter.CommandValidator payloads) {
        return command -> problem(command, payloads);
    }

    private @Nullable String problem(CommandReader command, BatchSplitter.CommandValidator payloads) {
        String unguaranteed = admission.guard().problem(command);
        if (unguaranteed != null) {
            return unguaranteed;
        }
        return switch (command.kind()) {
            case APPLY -> payloads.problem(command);
            case RAISE -> "only the leader may raise the cluster's feature levels";
            case SKIP -> "only the leader may skip a command";
            case OPEN, KEEP_ALIVE, CLOSE -> null;
        };
    }

    private void enter(CommandFrame frame, int bytes, BatchSplitter pieces, boolean leading, int leader) {
        if (!frame.onChecked(pieces, leading, leader)) {
            frame.sender.leave(pieces.checked(), bytes);
            return;
        }
        frame.sender.leave(pieces.refused().size(), bytes - pieces.bytes());
        for (BatchSplitter.Refused refused : pieces.refused()) {
            if (frame.isAuthorized()) {
                batcher.skip(refused.session(), refused.sequence(), refused.acknowledgedBelow());
            }
        }
        for (BatchSplitter.Piece piece : pieces.pieces()) {
            batcher.add(piece.commands(), piece.count(), frame);
        }
    }

    private void enter(Command command, ProposeCall<?> call, CommandAdmission.Decision decision) {
        String refusal = decision.refusal();
        if (refusal != null) {
            proposals.onRejected(call, refusal);
        }
        if (refusal != null || call.isDone()) {
            batcher.skip(command.session(), command.sequence(), command.acknowledgedBelow());
        } else {
            batcher.add(command.withPayload(decision.payload()), call);
        }
    }

    /** Checks the commands of one term. After that term, their senders resend them to the next leader. */
    private final class Check implements CommandCheck.Checker {
        @Override
        public CommandCheck.Result perform(QueuedCommands part) {
            CommandFrame frame = part.frame();
            if (frame != null) {
                BatchSplitter pieces = BatchSplitter.of(part.reader(), batcher.batchBytes(), frame.validator);
                return (leading, leader) -> enter(frame, part.bytes(), pieces, leading && this == current, leader);
            }
            Command command = Objects.requireNonNull(part.command());
            CommandAdmission.Decision decision = admission.decideLocal(command.payload());
            return (leading, leader) -> {
                localBytes -= part.bytes();
                if (this == current) {
                    enter(command, Objects.requireNonNull(part.call()), decision);
                }
            };
        }

        @Override
        public void onRefused(QueuedCommands part) {
            localBytes -= part.frame() == null ? part.bytes() : 0;
            if (this == current) {
                batcher.refuse(part, Bottleneck.CHECK);
            } else if (part.frame() != null) {
                Batcher.drop(part);
            }
        }
    }
}
