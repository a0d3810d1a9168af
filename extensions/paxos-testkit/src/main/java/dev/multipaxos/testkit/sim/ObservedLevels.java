package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks rolling upgrades. The cluster's levels ({@link FeatureLevels}) are raised through the log, which is allowed
 * only once all nodes support the new levels. This class checks that rule, and checks that each node executes each slot
 * at the application version that the log has recorded.
 */
final class ObservedLevels {

    private final Collection<Integer> initialMembers;
    private final Observer observer;
    private final Map<Integer, FeatureLevels> own =
            // The levels that each node supports, or supported when it last ran. A node's levels never decrease.
            new HashMap<>();
    private final List<FeatureLevels> levelsAfter = new ArrayList<>(); // the levels after each slot, from slot 0
    private final Map<Integer, Set<Integer>> met = new HashMap<>(); // the peers that each node has met since its start
    private final Map<Integer, FeatureLevels> assumed = new HashMap<>(); // what leaders took absent members to support

    private boolean usesEvents;
    private boolean hasRunCommands;

    /** Starts with the levels that are needed to read the bootstrap configuration. */
    ObservedLevels(Collection<Integer> initialMembers, FeatureLevels initial, Observer observer) {
        this.initialMembers = initialMembers;
        this.observer = observer;
        levelsAfter.add(initial);
    }

    /** Records the levels that a starting node supports. */
    void starts(int node, FeatureLevels levels) {
        own.put(node, levels);
        met.remove(node);
    }

    /** Records a handshake in which a node has learned the levels of a peer. */
    void met(int node, int peer) {
        met.computeIfAbsent(node, none -> new HashSet<>()).add(peer);
    }

    /** Records that the state machine uses timers or session-end events. */
    void usesEvents() {
        usesEvents = true;
    }

    /**
     * {@return the application version that all members need before the first command can run; 0 if there is none} A
     * new group that uses events waits for the end of a deployment ({@code docs/decisions/0091}).
     */
    int awaitedVersion() {
        IntSummaryStatistics versions =
                own.values().stream().mapToInt(FeatureLevels::version).summaryStatistics();
        boolean waits = usesEvents && !hasRunCommands && !hadEvents(levelsAfter.size());
        return waits && versions.getMin() < versions.getMax() ? versions.getMax() : 0;
    }

    /**
     * Checks a newly proposed value. If it raises the levels, all nodes that have joined must support them. The leader
     * of a new group may take a member that it has not met to run its own release ({@code docs/decisions/0091}).
     */
    void proposed(Ballot ballot, Value value) {
        FeatureLevels raised = value instanceof Value.Batch batch ? FeatureLevels.raisedBy(batch.commands()) : null;
        if (raised != null) {
            int leader = ballot.node();
            for (int member : initialMembers) {
                if (!hasRunCommands
                        && member != leader
                        && !met.getOrDefault(leader, Set.of()).contains(member)) {
                    assumed.merge(member, raised, FeatureLevels::raisedTo);
                }
            }
            check(
                    own.keySet().containsAll(initialMembers)
                            && own.entrySet().stream()
                                    .allMatch(node -> node.getValue()
                                            .raisedTo(assumed.getOrDefault(node.getKey(), FeatureLevels.NONE))
                                            .covers(raised)),
                    () -> "versions: a proposal records that every member supports " + raised
                            + ", but the members support " + own);
        }
    }

    private static @Nullable FeatureLevels raisedBy(Value value) {
        if (value instanceof Value.Reconfigure change) {
            return FeatureLevels.of(change.members());
        } else if (value instanceof Value.Settled) {
            return FeatureLevels.MEMBERS;
        }
        return value instanceof Value.Batch batch ? FeatureLevels.raisedBy(batch.commands()) : null;
    }

    /** Records the next chosen slot. */
    void chosen(long slot, Value value) {
        FeatureLevels before = levelsAfter.get((int) slot - 1);
        FeatureLevels raised = raisedBy(value);
        levelsAfter.add(raised == null ? before : before.raisedTo(raised));
        if (raised != null) {
            observer.hit(Situation.LEVELS_RAISED);
        }
    }

    /** Checks the cluster version that is passed to a state machine together with a command. */
    void runs(int node, long slot, int version) {
        hasRunCommands = true;
        int due = levelsAfter.get((int) slot).version();
        check(
                version == due,
                () -> "versions: node " + node + " executes slot " + slot + " at version " + version + "; expected "
                        + due);
        check(
                version <= own.getOrDefault(node, FeatureLevels.NONE).version(),
                () -> "versions: node " + node + ", which supports " + own.get(node) + ", executes slot " + slot
                        + ", which may need version " + version);
    }

    /**
     * {@return whether timers and session-end events are enabled in the given slot; they are enabled only if an earlier
     * slot recorded the required feature level}
     */
    boolean hadEvents(long slot) {
        return levelsAfter.get((int) slot - 1).covers(FeatureLevels.EVENTS);
    }

    /** Checks that a snapshot records the levels in effect after its slot. */
    void checkSnapshot(String subject, SnapshotPart.Header header) {
        FeatureLevels due = levelsAfter.get((int) header.slot());
        check(header.levels().equals(due), () -> "snapshots: " + subject + " " + header + "; expected levels " + due);
    }
}
