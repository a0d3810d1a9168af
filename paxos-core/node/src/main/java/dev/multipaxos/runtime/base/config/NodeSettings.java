package dev.multipaxos.runtime.base.config;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a member that has its own address: a standalone node, or the catalog of a host.
 *
 * @param listener receives the node's events
 * @param commands the codec for commands
 * @param results the codec for results
 * @param <C> the command type
 * @param <R> the result type
 */
public record NodeSettings<C, R>(
        MemberOptions options,
        NodeListener listener,
        StateMachine<C, R> stateMachine,
        Codec<C> commands,
        Codec<R> results)
        implements GroupConfig<C, R> {

    /** {@return the initial members} */
    public Membership membership() {
        return options.initialMembers();
    }

    /** {@return how the node joins an existing cluster; null if it starts as an initial member} */
    public @Nullable JoinConfig joinConfig() {
        return options.joinConfig;
    }

    /** {@return a copy with other options} */
    public NodeSettings<C, R> with(MemberOptions other) {
        return new NodeSettings<>(other, listener, stateMachine, commands, results);
    }
}
