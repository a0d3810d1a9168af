package dev.multipaxos.runtime.config;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;

/**
 * The settings of one member of one group. They are the same for a standalone node and for a group on a host.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public interface GroupConfig<C, R> {
    /** {@return the member's id} */
    int node();

    /** {@return the group's id} */
    int group();

    DurableStorage storage();

    Transport transport();

    Timing timing();

    Limits limits();

    Retention retention();

    /** {@return the application version} */
    int version();

    StateMachine<C, R> stateMachine();

    Codec<C> commands();

    /** {@return the codec for results} */
    Codec<R> results();
}
