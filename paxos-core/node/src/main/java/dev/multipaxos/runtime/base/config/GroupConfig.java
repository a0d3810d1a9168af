package dev.multipaxos.runtime.base.config;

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
    /**
     * {@return the options} A group on a host has the host's options, with its own ids, storage and transport, and
     * without addresses.
     */
    MemberOptions options();

    StateMachine<C, R> stateMachine();

    Codec<C> commands();

    /** {@return the codec for results} */
    Codec<R> results();

    /** {@return the member's id} */
    default int node() {
        return options().id;
    }

    /** {@return the group's id} */
    default int group() {
        return options().group;
    }

    default DurableStorage storage() {
        return options().storage();
    }

    default Transport transport() {
        return options().transport();
    }

    default Timing timing() {
        return options().timing;
    }

    default Limits limits() {
        return options().limits;
    }

    default Retention retention() {
        return options().retention;
    }

    /** {@return the application version} */
    default int version() {
        return options().version;
    }
}
