package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackupSchedulerTest {

    @Test
    void a_backup_that_was_taken_while_the_clock_was_ahead_does_not_put_off_the_next_one() {
        long now = 1_000_000;
        assertThat(BackupScheduler.isDue(now - 99, now, 100)).isFalse();
        assertThat(BackupScheduler.isDue(now - 100, now, 100)).isTrue();
        assertThat(BackupScheduler.isDue(now + 1, now, 100)).isFalse();
        assertThat(BackupScheduler.isDue(now + 100_000, now, 100)).isTrue();
    }
}
