package dev.multipaxos.testkit.history;

import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The configurations that a {@link Search} has visited. A configuration consists of the set of operations that are in
 * the order so far, and the state that they produce. The search skips a configuration that it has visited before,
 * because a second visit cannot find a new order. An <i>optional</i> operation is one that the order may leave out. The
 * search also skips a configuration that differs from a visited one only by having used additional optional operations.
 * Every continuation of such a configuration was already possible in the earlier visit. Without this second rule, the
 * search would explore each choice of optional writes separately.
 */
final class Visited<S extends @Nullable Object> {

    /**
     * A new set of optional operations is compared with at most this many stored sets. Further comparisons would take
     * longer than the searching that they avoid.
     */
    private static final int COMPARED_MAX = 30;

    /**
     * A state and a bit set of required operations. Only a range of the bit set's words is stored, starting at index
     * {@code from}. All bits before that range are set, and all bits after it are clear.
     */
    private static final class Place {
        private final int from;
        private final long[] must;
        private final @Nullable Object state;
        private final int hash;

        Place(int from, long[] must, @Nullable Object state) {
            this.from = from;
            this.must = must;
            this.state = state;
            hash = 31 * (31 * Arrays.hashCode(must) + Objects.hashCode(state)) + from;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Place that
                    && hash == that.hash
                    && from == that.from
                    && Arrays.equals(must, that.must)
                    && Objects.equals(state, that.state);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private final Set<S> states = new HashSet<>();
    private final Map<Place, List<long[]>> used =
            // For each `Place`: up to COMPARED_MAX sets of optional operations with which the search reached it.
            new HashMap<>();
    private final Map<Place, Set<LongBuffer>> usedElse = new HashMap<>(); // any further sets

    /** Records a configuration and returns whether it is new. */
    boolean add(Candidates<?, ?> candidates, S state) {
        states.add(state);
        Place place = new Place(candidates.fullWords(), candidates.mustTaken(), state);
        long[] may = candidates.mayTaken();
        List<long[]> before = used.computeIfAbsent(place, key -> new ArrayList<>(1));
        for (long[] fewer : before) {
            if (isWithin(fewer, may)) {
                return false;
            }
        }
        before.removeIf(more -> isWithin(may, more));
        if (before.size() < COMPARED_MAX) {
            before.add(may);
            return true;
        }
        return usedElse.computeIfAbsent(place, key -> new HashSet<>()).add(LongBuffer.wrap(may));
    }

    /** {@return all states} */
    Set<S> states() {
        return states;
    }

    /** Clears all configurations and starts from the given state. */
    void begin(S initial) {
        states.clear();
        states.add(initial);
        used.clear();
        usedElse.clear();
    }

    private static boolean isWithin(long[] fewer, long[] more) {
        for (int i = 0; i < fewer.length; i++) {
            if ((fewer[i] & ~more[i]) != 0) {
                return false;
            }
        }
        return true;
    }
}
