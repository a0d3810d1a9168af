package dev.multipaxos.runtime.cluster.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.cluster.startup.ReplayMismatch.SnapshotFate;
import dev.multipaxos.wire.ResponseChecksum;
import org.junit.jupiter.api.Test;

/** Tests that the message of a differing replay names the remedies that fit. */
class ReplayMismatchTest {

    private static ReplayMismatch mismatch(int storedBuild, int ownBuild) {
        return new ReplayMismatch(
                3, new ResponseChecksum(1, 1, storedBuild, 1, 5, 10), new ResponseChecksum(1, 2, ownBuild, 1, 5, 11));
    }

    @Test
    void another_or_an_unknown_build_is_told_to_guard_its_change() {
        for (ReplayMismatch mismatch : new ReplayMismatch[] {mismatch(1, 3), mismatch(0, 0)}) {
            assertThat(mismatch.getMessage())
                    .contains("slots 3 to 5", "The previous build can start again", "at.version()", "responseFormat")
                    .doesNotContain("snapshot");
        }
    }

    @Test
    void the_same_build_is_told_to_check_its_snapshot_first_and_then_its_settings() {
        ReplayMismatch mismatch = mismatch(1, 1);
        mismatch.beganWith(2, SnapshotFate.DISMISSED);

        assertThat(mismatch.getMessage())
                .containsSubsequence("the snapshot of slot 2", "skips this snapshot", "If a setting", "comparable")
                .doesNotContain("at.version()", "previous build");
    }
}
