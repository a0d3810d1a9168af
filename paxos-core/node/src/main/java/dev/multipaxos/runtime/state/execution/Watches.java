package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queries that run again after a change that may affect their results. Owned by the thread that executes the log.
 * If no query is registered, the only cost per command is one check for an empty set.
 */
public final class Watches {

    /** A watched query. */
    public interface WatchedQuery extends CallerQuery {
        /**
         * Runs the query after a change, to check whether its result has changed.
         *
         * @param at the last executed slot and its log time
         * @return whether the query should stay registered
         */
        boolean reevaluate(StateMachine.Context at);
    }

    /** The queries by topic. The queries that any change may affect are stored under the null key. */
    private final Map<@Nullable String, Set<WatchedQuery>> byTopic = new HashMap<>();

    private final Set<@Nullable String> changed = new HashSet<>(); // the topics that have changed
    private final Set<WatchedQuery> deferred = new HashSet<>(); // the queries that wait for their turn
    private boolean allChanged;

    /** {@return whether no query is registered} */
    boolean isEmpty() {
        return byTopic.isEmpty();
    }

    /**
     * Registers a query to run again after changes.
     *
     * @param topic the query's topic; null if any change may affect it
     * @param query the query, which has just run
     */
    public void add(@Nullable String topic, WatchedQuery query) {
        byTopic.computeIfAbsent(topic, about -> new LinkedHashSet<>()).add(query);
    }

    /** Removes a query if it is registered. */
    public void remove(@Nullable String topic, WatchedQuery query) {
        Set<WatchedQuery> about = byTopic.get(topic);
        if (about != null && about.remove(query) && about.isEmpty()) {
            byTopic.remove(topic);
        }
    }

    /** Records that a command has changed a topic. Null means that any topic may have changed. */
    void changed(@Nullable String topic) {
        if (topic == null) {
            allChanged = true;
        } else {
            changed.add(topic);
        }
    }

    /**
     * Runs or defers the queries whose results may have changed since the last call. Each query runs once, however many
     * commands are executed before its turn.
     *
     * @param at supplies the last executed slot
     */
    void reevaluate(Supplier<StateMachine.Context> at, ApplyTurns<?> turns) {
        if (!allChanged && changed.isEmpty()) {
            return;
        }
        Set<@Nullable String> topics = new HashSet<>(allChanged ? byTopic.keySet() : changed);
        topics.add(null);
        allChanged = false;
        changed.clear();
        for (String topic : topics) {
            List<WatchedQuery> queries = new ArrayList<>(byTopic.getOrDefault(topic, Set.of()));
            for (WatchedQuery query : queries) {
                if (turns.hasRoom()) {
                    reevaluate(topic, query, at.get());
                    turns.lap();
                } else if (deferred.add(query)) {
                    turns.defer(query.caller(), () -> {
                        deferred.remove(query);
                        reevaluate(topic, query, at.get());
                    });
                }
            }
        }
    }

    private void reevaluate(@Nullable String topic, WatchedQuery query, StateMachine.Context at) {
        if (!query.reevaluate(at)) {
            remove(topic, query);
        }
    }
}
