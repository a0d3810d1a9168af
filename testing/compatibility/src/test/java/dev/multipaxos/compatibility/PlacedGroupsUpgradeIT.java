package dev.multipaxos.compatibility;

import static dev.multipaxos.compatibility.ServiceMember.DONE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Ports;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades hosts to the catalog's format 3. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a program that hangs cannot be interrupted
@Tag("slow")
class PlacedGroupsUpgradeIT {

    /** The last release without placed groups. */
    private static final String RELEASE = "8685de0a2";

    @Test
    @Tag("extended")
    void hosts_cannot_be_named_until_all_are_upgraded(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path place) {
        Path programs = Version.location(PlacingMember.class);
        Version release = Version.earlier(RELEASE, programs);
        Version today = Version.today(programs);
        MixedCluster cluster = new MixedCluster(place);
        cluster.configure(
                "1=%s,2=%s,3=%s".formatted(Ports.freeAddresses(3).toArray()), PlacingMember.class, PlacingMember.class);
        try {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id, release);
            }
            assertThat(cluster.member(1).ask("create a")).isEqualTo(DONE);
            for (int id = 1; id <= 3; id++) {
                assertThat(cluster.member(id).ask("write a " + id)).isEqualTo(DONE);
            }
            for (int id = 1; id <= 2; id++) {
                cluster.stop(id);
                cluster.start(id, today);
                assertThat(cluster.member(id).ask("hosts a")).isEqualTo("[1, 2, 3]");
            }

            assertThat(cluster.member(1).ask("place a"))
                    .contains("NotExecuted", "host 3 has ", "upgrade and start them")
                    .doesNotContain("host 2");
            assertThat(cluster.member(2).ask("create-placed b")).contains("NotExecuted", "upgrade and start them");
            assertThat(cluster.member(3).ask("create c")).isEqualTo(DONE);
            assertThat(cluster.member(3).ask("write a 4")).isEqualTo(DONE);

            cluster.stop(3);
            cluster.start(3, today);
            assertThat(cluster.member(3).ask("place a")).isEqualTo(DONE);
            assertThat(cluster.member(3).ask("create-placed b")).isEqualTo(DONE);
            assertThat(cluster.member(1).ask("hosts a")).isEqualTo("[2, 3]");
            assertThat(cluster.member(2).ask("write a 5")).isEqualTo(DONE);
        } finally {
            cluster.killAll();
        }
    }
}
