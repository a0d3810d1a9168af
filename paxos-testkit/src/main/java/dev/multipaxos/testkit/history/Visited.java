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
 * The configurations that a {@link Search} has visited: the set of operations in the order and the resulting state.
 * Revisiting a configuration cannot find a new order. The same holds for a visit that has used a superset of the
 * optional operations, because every continuation was also possible before. Without that rule, each choice of optional
 * writes would be a separate configuration.
 */
final class Visited<S extends @Nullable Object> {

    /** The maximum number of sets to compare with. More comparisons cost more time than they save. */
    private static final int COMPARED_MAX = 30;

    /**
     * A state and a bit set of required operations. The words before {@code from} are full, and the words after the
     * stored range are empty.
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
            new HashMap<>(); // The first sets of optional operations used in each configuration.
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
