package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.wire.HistoryDigest;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DigestAccumulatorTest {

    private static final long MILLIS = 10_000;
    private static final long SESSION = 0xab;

    /** A state machine that only computes a digest. The computation takes {@code digestNanos}. */
    private final class Digested implements StateMachine<Long, Long> {
        @Override
        public Long apply(Context at, Long command) {
            return 0L;
        }

        @Override
        public OptionalLong digest(Context at) {
            nanos += digestNanos;
            if (digestNanos < 0) {
                throw new IllegalStateException("no digest");
            }
            return OptionalLong.of(at.slot());
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private long nanos = Long.MIN_VALUE / 2;
    private long digestNanos;
    private final List<IntervalDigest> ended = new ArrayList<>();
    private final TimeSource time = new TimeSource() {
        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public long currentTimeMillis() {
            return 0;
        }
    };

    private DigestAccumulator digestAccumulator() {
        return new DigestAccumulator(new Digested(), MILLIS, time, ended::add);
    }

    private static ApplyContext at(long slot) {
        return new ApplyContext(slot, Instant.EPOCH, 0);
    }

    /** Records one result per slot, starting at slot 1, and returns the completed interval. */
    private IntervalDigest interval(byte[]... answers) {
        DigestAccumulator digestAccumulator = digestAccumulator();
        digestAccumulator.end(at(0), HistoryDigest.NONE);
        for (int i = 0; i < answers.length; i++) {
            digestAccumulator.addResult(i + 1, SESSION, 100 + i, ResponseHasher.hash(Bytes.wrap(answers[i])));
        }
        digestAccumulator.end(at(answers.length), HistoryDigest.NONE);
        return ended.get(ended.size() - 1);
    }

    private static byte[][] zeros(int count) {
        return new byte[count][8];
    }

    @Test
    void a_digest_interval_ends_when_log_time_reaches_a_multiple_of_the_interval_length() {
        DigestAccumulator digestAccumulator = digestAccumulator();
        assertThat(digestAccumulator.endBefore(0, 1_700_000_000_000L)).isTrue();
        assertThat(digestAccumulator.endBefore(10_000, 19_999)).isFalse();
        assertThat(digestAccumulator.endBefore(19_999, 20_000)).isTrue();
        assertThat(digestAccumulator.endBefore(20_000, 19_999))
                .as("log time does not go back")
                .isFalse();
    }

    /**
     * Members of different versions compare this checksum. If it changed, a rolling upgrade would report divergence.
     */
    @Test
    void the_checksum_of_results_is_the_same_in_every_version() {
        IntervalDigest interval = interval(new byte[] {1, 2, -1}, new byte[0], new byte[1]);
        assertThat(interval.resultsDigest()).isEqualTo(0x327d01c7dac69c49L);
    }

    @Test
    void any_bit_flip_in_a_result_changes_the_checksum() {
        long sum = interval(zeros(3)).resultsDigest();
        for (int bit = 0; bit < 64; bit++) {
            byte[][] answers = zeros(3);
            answers[1][bit / 8] ^= (byte) (1 << bit % 8);
            assertThat(interval(answers).resultsDigest()).as("bit %d", bit).isNotEqualTo(sum);
        }
    }

    @Test
    void the_checksum_changes_if_results_are_reordered_but_not_if_the_bytes_of_a_result_are_reordered() {
        byte[] one = {1, 2, 3};
        byte[] turned = {3, 1, 2};
        byte[] other = {4};
        long sum = interval(one, other).resultsDigest();
        assertThat(interval(turned, other).resultsDigest()).isEqualTo(sum);
        assertThat(interval(other, one).resultsDigest()).isNotEqualTo(sum);
    }

    @Test
    void the_first_differing_result_is_located_exactly_or_within_a_few_commands() {
        for (int count : new int[] {1, 1_023, 1_024, 2_047, 2_048, 10_000}) {
            IntervalDigest own = interval(zeros(count));
            assertThat(own.marks().length()).as("the marks fit into a message").isLessThan(1_024 * 2);
            for (int other : new int[] {0, count / 3, count - 1}) {
                byte[][] answers = zeros(count);
                answers[other][0] = 1;
                String named = own.firstDifference(interval(answers).digest(0, 1));
                if (count < 1_024) {
                    assertThat(named).isEqualTo("command " + (100 + other) + " of session 171 in slot " + (other + 1));
                } else {
                    assertThat(named).matches("one of the \\d\\d? commands .*");
                    long first = number(named, "after command (\\d+) .*");
                    long last = number(named, ".* up to command (\\d+) .*");
                    assertThat(100L + other)
                            .isGreaterThan(first)
                            .isLessThanOrEqualTo(last == 0 ? Long.MAX_VALUE : last);
                }
            }
        }
    }

    private static long number(String text, String pattern) {
        String found = text.replaceFirst("^one of the \\d+ commands ", "").replaceFirst("^" + pattern + "$", "$1");
        return found.matches("\\d+") ? Long.parseLong(found) : 0;
    }

    @Test
    void a_member_reports_no_results_for_an_interval_that_it_executed_only_in_part() {
        DigestAccumulator digestAccumulator = digestAccumulator();
        digestAccumulator.addResult(7, SESSION, 1, 0); // Execution started in the middle of the interval.
        digestAccumulator.end(at(7), HistoryDigest.NONE);
        assertThat(ended.get(0).commands()).isZero();
        digestAccumulator.addResult(8, SESSION, 2, 0);
        digestAccumulator.skipped();
        digestAccumulator.addResult(20, SESSION, 9, 0);
        digestAccumulator.end(at(20), HistoryDigest.NONE);
        assertThat(ended.get(1))
                .isEqualTo(new IntervalDigest(
                        8, 20, 0, 0, false, Bytes.EMPTY, List.of(), OptionalLong.of(20), HistoryDigest.NONE));
        digestAccumulator.addResult(21, SESSION, 10, 0);
        digestAccumulator.end(at(21), HistoryDigest.NONE);
        assertThat(ended.get(2).commands()).isEqualTo(1);
    }

    @Test
    void a_slow_digest_is_skipped_while_a_member_catches_up() {
        DigestAccumulator digestAccumulator = digestAccumulator();
        digestNanos = 100;
        digestAccumulator.end(at(1), HistoryDigest.NONE);
        nanos += 899;
        digestAccumulator.end(at(2), HistoryDigest.NONE);
        nanos += 1;
        digestAccumulator.end(at(3), HistoryDigest.NONE);
        assertThat(ended).extracting(interval -> interval.state().isPresent()).containsExactly(true, false, true);
    }

    @Test
    void a_digest_that_throws_is_omitted() {
        DigestAccumulator digestAccumulator = digestAccumulator();
        digestNanos = -1;
        digestAccumulator.end(at(1), HistoryDigest.NONE);
        assertThat(ended.get(0).state()).isEmpty();
    }
}
