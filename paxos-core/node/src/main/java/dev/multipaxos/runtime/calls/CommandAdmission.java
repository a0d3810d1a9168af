package dev.multipaxos.runtime.calls;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.AdmittingStateMachine.Sender;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.replication.peer.FeatureGuard;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.Objects;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls {@link AdmittingStateMachine#admit} for encoded commands, so that the leader's state machine can refuse or
 * rewrite a command before it enters the log. Runs on the thread of {@link CommandCheck}.
 *
 * @param <C> the command type
 */
public final class CommandAdmission<C> {
    /** The payload to put in the log, or the reason for a refusal. */
    record Decision(Bytes payload, @Nullable String refusal) {}

    private final @Nullable AdmittingStateMachine<C, ?> machine;
    private final Codec<C> codec;
    private final Execution<?, ?> execution;
    private final int node;
    private final boolean isHosted;
    private final IntSupplier valueBytesMax;
    private FeatureGuard guard = FeatureGuard.NONE;

    public CommandAdmission(
            GroupConfig<C, ?> settings, Execution<?, ?> execution, boolean isHosted, IntSupplier valueBytesMax) {
        StateMachine<C, ?> outermost = settings.stateMachine();
        this.machine = outermost instanceof AdmittingStateMachine<C, ?> admitting ? admitting : null;
        this.codec = settings.commands();
        this.execution = execution;
        this.node = settings.node();
        this.isHosted = isHosted;
        this.valueBytesMax = valueBytesMax;
    }

    /** Sets the guard that commands must pass first. Must be called before the first command. */
    public void guardBy(FeatureGuard features) {
        guard = features;
    }

    FeatureGuard guard() {
        return guard;
    }

    boolean isEnabled() {
        return machine != null;
    }

    /**
     * {@return a validator for a client's commands; it calls {@code admit} for each one that {@code first} accepts}
     */
    BatchSplitter.CommandValidator forClient(String name, BatchSplitter.CommandValidator first) {
        return isEnabled() ? new Validator(new Sender(0, name), first) : first;
    }

    /**
     * {@return a validator for forwarded commands; it calls {@code admit} for each one that {@code first} accepts}
     */
    BatchSplitter.CommandValidator forMember(int member, BatchSplitter.CommandValidator first) {
        return isEnabled() ? new Validator(sender(member), first) : first;
    }

    Decision decideLocal(Bytes payload) {
        return decide(sender(node), payload);
    }

    private Sender sender(int member) {
        return new Sender(isHosted ? Placement.hostOf(member) : member, "");
    }

    private Decision decide(Sender sender, Bytes payload) {
        try {
            C command = codec.decodeExactly(payload);
            InterruptFlag.clear();
            C admitted = Objects.requireNonNull(machine).admit(sender, command);
            InterruptFlag.clear();
            Bytes encoded = codec.encodeExactly(Objects.requireNonNull(admitted, "admit returned null"));
            return encoded.equals(payload) ? new Decision(payload, null) : new Decision(encoded, problem(encoded));
        } catch (PaxosException.NotExecuted refusal) {
            return new Decision(payload, String.valueOf(refusal.getMessage()));
        } catch (Throwable thrown) {
            return new Decision(payload, "admit failed on the leader: " + ReplacedJar.reason(thrown));
        } finally {
            InterruptFlag.clear();
        }
    }

    private @Nullable String problem(Bytes rewritten) {
        int limit = valueBytesMax.getAsInt();
        return rewritten.length() > limit
                ? "admit returned " + rewritten.length() + " bytes, but the limit is " + limit + " (Limits.valueBytes)"
                : execution.decodeCheck().problem(node, rewritten);
    }

    private final class Validator implements BatchSplitter.CommandValidator {
        private final Sender sender;
        private final BatchSplitter.CommandValidator first;
        private @Nullable Bytes replacement;

        Validator(Sender sender, BatchSplitter.CommandValidator first) {
            this.sender = sender;
            this.first = first;
        }

        @Override
        public @Nullable String problem(CommandReader command) {
            replacement = null;
            String problem = first.problem(command);
            if (problem != null
                    || command.kind() != Command.Kind.APPLY
                    || command.session() == MetadataUpdate.SESSION) {
                return problem;
            }
            Decision decision = decide(sender, command.payload());
            replacement = decision.payload().equals(command.payload()) ? null : decision.payload();
            return decision.refusal();
        }

        @Override
        public @Nullable Bytes replacement() {
            return replacement;
        }
    }
}
