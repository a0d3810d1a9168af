package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.core.Message.Unknown;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compares {@link SlotRanges} and {@link UnknownSlots} with collections that keep each slot separately. */
class SlotSetsTest {
    private static final int SLOTS = 30;

    private final SplittableRandom random = new SplittableRandom(1);

    private static SlotRanges rangesOf(BitSet slots) {
        return SlotRanges.ofBounds(slots.stream()
                .flatMap(slot -> IntStream.of(slots.get(slot - 1) ? 0 : slot, slots.get(slot + 1) ? 0 : slot))
                .filter(bound -> bound > 0)
                .asLongStream()
                .toArray());
    }

    @Test
    void slot_ranges_hold_exactly_the_slots_that_were_added_and_not_removed() {
        BitSet expected = new BitSet();
        SlotRanges ranges = SlotRanges.EMPTY;
        for (int step = 0; step < 300; step++) {
            int first = random.nextInt(1, SLOTS);
            int last = first + random.nextInt(4);
            boolean adds = random.nextBoolean();
            SlotRanges before = ranges;
            BitSet removed = (BitSet) expected.clone();
            ranges = adds ? ranges.with(first, last) : ranges.without(first, last);
            expected.set(first, last + 1, adds);
            removed.andNot(expected);

            assertThat(ranges).as("step %d", step).isEqualTo(rangesOf(expected));
            assertThat(before.without(ranges)).isEqualTo(rangesOf(removed));
            int slot = random.nextInt(1, SLOTS);
            assertThat(ranges.firstFrom(slot)).isEqualTo(Math.max(0, expected.nextSetBit(slot)));
            assertThat(ranges.lastFrom(slot)).isEqualTo(expected.nextClearBit(slot) - 1);
        }
    }

    @Test
    void bounds_must_be_ascending_pairs_with_gaps() {
        for (long[] bounds : new long[][] {{1}, {2, 1}, {1, 2, 3, 4}, {4, 5, 1, 2}, {1, Long.MAX_VALUE, 3, 4}}) {
            assertThatIllegalArgumentException().isThrownBy(() -> SlotRanges.ofBounds(bounds));
        }
    }

    @Test
    void each_unknown_slot_keeps_the_highest_ballot_that_was_added_for_it() {
        Map<Long, Ballot> expected = new HashMap<>();
        UnknownSlots unknown = UnknownSlots.NONE;
        for (int step = 0; step < 300; step++) {
            long first = random.nextInt(1, SLOTS);
            if (random.nextInt(4) == 0) {
                Unknown range = new Unknown(first, first + random.nextInt(5), new Ballot(random.nextInt(1, 9), 1));
                unknown = unknown.with(range);
                for (long slot = first; slot <= range.last(); slot++) {
                    expected.merge(slot, range.upTo(), Ballot::max);
                }
            } else {
                unknown = unknown.without(first);
                expected.remove(first);
            }

            for (long slot = 1; slot <= SLOTS + 5; slot++) {
                assertThat(unknown.upTo(slot)).isEqualTo(expected.get(slot));
            }
        }
    }
}
