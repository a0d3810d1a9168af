package dev.multipaxos.runtime.group;

import dev.multipaxos.Retention;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.cluster.membership.HostedReplicas;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.runtime.state.session.SessionRules;
import java.util.function.LongConsumer;

/**
 * Connects the components of a node. In production the components are connected directly. The simulator intercepts the
 * connections to observe the components, and replaces the normal parameters with extreme values.
 */
public interface Wiring {

    /** Connects all components directly. */
    Wiring DIRECT = new Wiring() {};

    /** {@return the clocks} */
    default TimeSource time() {
        return TimeSource.SYSTEM;
    }

    /** {@return the clock for the rate limit and the timeouts of snapshot transfers} */
    default TimeSource transferTime() {
        return time();
    }

    /** {@return the rules of the session table, which must be the same on every member} */
    default SessionRules sessions() {
        return SessionRules.STANDARD;
    }

    /** {@return the interval at which members compare their digests, in log time; 0 disables the comparison} */
    default long intervalMillis() {
        return 10_000;
    }

    /** {@return the feature version of Java, which is a part of the format of the checksums of responses} */
    default int javaVersion() {
        return Runtime.version().feature();
    }

    /**
     * Returns the protocol parameters to use.
     *
     * @param computed the parameters derived from the node's settings
     */
    default Parameters parameters(Parameters computed) {
        return computed;
    }

    /**
     * Returns the initial configuration to use.
     *
     * @param initial the initial members and quorums with which the cluster was bootstrapped
     */
    default Configuration configuration(Configuration initial) {
        return initial;
    }

    /**
     * Wraps the journal that the driver writes to.
     *
     * @param durable reports the number of durable records to the driver
     */
    default Driver.Journal journal(Driver.Journal journal, LongConsumer durable) {
        return journal;
    }

    /** Wraps the network that the driver sends to. */
    default Driver.Network network(Driver.Network network) {
        return network;
    }

    /** Wraps the component to which the driver delivers chosen values. */
    default Driver.Application application(Driver.Application application) {
        return application;
    }

    /** Wraps the execution of chosen slots, both during the journal replay and on the apply thread. */
    default SlotExecution execution(SlotExecution execution) {
        return execution;
    }

    /**
     * Returns the storage id of an initial member. The leader needs this id for a membership change, and calls this
     * method if no message from that member has arrived since the leader started.
     *
     * @param node the initial member
     * @return the storage id that the member wrote into the log, or 0 if it has written none. A member can write its id
     *     only after the other initial members have confirmed its data directory
     */
    default long announcedStorage(int node) {
        return 0;
    }

    /** {@return the retention settings of the host, if the node runs a host's catalog; otherwise the argument} */
    default Retention retentionOfProcess(Retention ofNode) {
        return ofNode;
    }

    /** {@return the groups of the hosts, if the node runs a host's catalog} */
    default HostedReplicas hostedReplicas() {
        return HostedReplicas.NONE;
    }

    /** {@return whether a host's catalog must pause proposing, for a backup or at its start} Event loop only. */
    default boolean isPaused(long nowNanos) {
        return false;
    }

    /** {@return whether the history of a host's group comes from a backup or from another cluster} */
    default boolean isRestored() {
        return false;
    }
}
