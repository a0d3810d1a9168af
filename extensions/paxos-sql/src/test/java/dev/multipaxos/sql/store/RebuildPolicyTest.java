package dev.multipaxos.sql.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RebuildPolicyTest {
    private static final long MIB = 1 << 20;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);

    private final RebuildPolicy policy = new RebuildPolicy(0);

    private PageUsage measure(long mebibytes, long neededMebibytes) {
        PageUsage usage = new PageUsage(mebibytes * MIB, neededMebibytes * MIB, true);
        policy.measured(usage, 0, SECOND);
        return usage;
    }

    @Test
    void a_file_is_measured_again_only_after_substantial_writes_and_rarely_under_load() {
        measure(320, 300);
        policy.changed(9 * MIB);
        assertThat(policy.needsMeasuring(true, HOUR)).isFalse();
        policy.changed(2 * MIB);
        assertThat(policy.needsMeasuring(true, 2 * SECOND)).isTrue();
        assertThat(policy.needsMeasuring(false, 20 * SECOND)).isFalse();
        assertThat(policy.needsMeasuring(false, 21 * SECOND)).isTrue();
    }

    @Test
    void an_old_file_on_a_full_disk_is_measured_after_a_drop_and_may_use_half_of_the_free_space() {
        policy.measured(new PageUsage(320 * MIB, 300 * MIB, false), 0, SECOND);
        policy.hasUnreturnable(290 * MIB);
        assertThat(policy.needsMeasuring(true, 2 * SECOND)).isTrue();
        policy.measured(new PageUsage(320 * MIB, 10 * MIB, false), 0, SECOND);
        policy.hasUnreturnable(290 * MIB);
        assertThat(policy.needsMeasuring(true, HOUR)).isFalse();
        assertThat(RebuildPolicy.floorBytes(40 * MIB, 512 * MIB)).isEqualTo(20 * MIB);
        assertThat(RebuildPolicy.floorBytes(4_000 * MIB, 512 * MIB)).isEqualTo(512 * MIB);
    }

    @Test
    void page_splits_after_a_rebuild_cause_the_next_one_much_later_but_deletions_at_once() {
        policy.rebuilt(measure(200, 100), 100 * MIB, 0, SECOND);
        measure(133, 101);
        assertThat(policy.due(0, 60 * SECOND)).isNull();
        assertThat(policy.due(0, HOUR)).isNotNull();
        measure(133, 90);
        assertThat(policy.due(0, 2 * SECOND)).isNotNull();
    }

    @Test
    void a_rebuild_without_gain_is_repeated_only_if_the_file_gets_worse() {
        policy.rebuilt(measure(200, 100), 199 * MIB, 0, SECOND);
        measure(200, 100);
        assertThat(policy.due(0, HOUR)).isNull();
        measure(200, 70);
        assertThat(policy.due(0, HOUR)).isNotNull();
    }

    @Test
    void each_failure_doubles_the_delay() {
        policy.failed(0, 0);
        policy.failed(0, 0);
        assertThat(policy.needsMeasuring(true, 19 * SECOND)).isFalse();
        assertThat(policy.needsMeasuring(true, 20 * SECOND)).isTrue();
    }
}
