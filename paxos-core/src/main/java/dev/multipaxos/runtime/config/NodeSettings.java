package dev.multipaxos.runtime.config;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a member that has its own address: a standalone node, or the catalog of a host.
 *
 * @param group the node's group
 * @param membership the initial members
 * @param bind the listen address
 * @param timing the timeouts and intervals
 * @param limits the size limits
 * @param retention the snapshot and log retention settings
 * @param version the application version
 * @param forcesOnLoop whether the event loop fsyncs the journal itself
 * @param forgetsRefusal whether to start even if the storage contains a record that the other members refused this data
 *     directory
 * @param listener receives the node's events
 * @param commands the codec for commands
 * @param results the codec for results
 * @param joinConfig how the node joins an existing cluster; null if it starts as an initial member
 * @param priority the leader priority; the eligible node with the highest priority leads
 * @param <C> the command type
 * @param <R> the result type
 */
public record NodeSettings<C, R>(
        int node,
        int group,
        Membership membership,
        String bind,
        DurableStorage storage,
        Transport transport,
        Timing timing,
        Limits limits,
        Retention retention,
        int version,
        boolean forcesOnLoop,
        boolean forgetsRefusal,
        NodeListener listener,
        StateMachine<C, R> stateMachine,
        Codec<C> commands,
        Codec<R> results,
        @Nullable JoinConfig joinConfig,
        int priority)
        implements GroupConfig<C, R> {

    /** {@return this node's advertised address, {@code host:port}} */
    public String address() {
        if (joinConfig != null) {
            return joinConfig.address();
        }
        return initialMember().address();
    }

    /** {@return this node's zone; empty if none is configured} */
    public String zone() {
        return joinConfig != null ? joinConfig.zone() : initialMember().zone();
    }

    private Member initialMember() {
        return membership.members().stream()
                .filter(member -> member.id() == node)
                .findFirst()
                .orElseThrow();
    }

    /** {@return a copy for a node that has found its cluster} */
    public NodeSettings<C, R> identified(int id, JoinConfig join, Transport running) {
        return new NodeSettings<>(
                id,
                group,
                membership,
                bind,
                storage,
                running,
                timing,
                limits,
                retention,
                version,
                forcesOnLoop,
                forgetsRefusal,
                listener,
                stateMachine,
                commands,
                results,
                join,
                priority);
    }
}
