package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.sim.DataDirectory.FileKind;
import java.io.IOException;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member loses the segment with the only copies of its promises, and then its power at each disk operation of the
 * repair. It runs alone, so no election gives it a new promise. On a host, the catalog and a group repair themselves
 * independently, and the first one to trim must leave the evidence of the other one's loss.
 */
class RepairCrashTest {
    private static final Duration REPAIR = Duration.ofSeconds(2);

    private final SplittableRandom random = new SplittableRandom(1);

    @ParameterizedTest(name = "lost while running: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_host_keeps_all_promises_through_a_power_loss_at_any_step(boolean isRunning) throws IOException {
        crashAtEachStep(true, isRunning);
    }

    @ParameterizedTest(name = "lost while running: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_node_keeps_its_promise_through_a_power_loss_at_any_step(boolean isRunning) throws IOException {
        crashAtEachStep(false, isRunning);
    }

    private void crashAtEachStep(boolean isHost, boolean isRunning) throws IOException {
        DamagedCluster cluster = new DamagedCluster(new DamagedMember.Setup(
                isHost,
                DamagedMember.Layout.FULL,
                false,
                DamageScenario.LARGE_BYTES,
                new AddressNetwork(Duration.ZERO),
                random));
        assertThat(cluster.heals()).isTrue();
        DamagedMember member = cluster.members.get(0);
        String lost = stopWithAllStateInOneSealedSegment(cluster, member);
        SimulatedDisk disk = member.directory.disk;
        SimulatedDisk before = disk.copy();
        StoredPromises promised = StoredPromises.on(disk);
        assertThat(promised.groups()).hasSize(isHost ? 2 : 1);

        boolean hasCrashed = true;
        for (int step = 0; hasCrashed; step++) {
            disk.become(before);
            if (isRunning) {
                member.start();
            }
            disk.delete(lost);
            disk.syncDirectory();
            disk.losePowerIn(step);
            if (!isRunning) {
                member.start();
            }
            hasCrashed = cluster.within(REPAIR, member::hasFailed);
            member.stop(false);
            disk.losePower(random);

            StoredPromises kept = StoredPromises.on(disk);
            for (int group : promised.groups()) {
                assertThat(kept.of(group))
                        .as("the promise of group %d after a power loss at step %d", group, step)
                        .isEqualTo(promised.of(group));
            }
        }

        member.directory.verify(); // The last repair was not interrupted, and has trimmed the lost segment.
        cluster.members.forEach(DamagedMember::start);
        cluster.check(cluster.heals(), "the cluster does not heal");
    }

    /** {@return the segment} All members are stopped, and snapshots cover all slots of this one. */
    private static String stopWithAllStateInOneSealedSegment(DamagedCluster cluster, DamagedMember member)
            throws IOException {
        member.directory.moveAway(".log"); // The repair of an idle member leaves nothing but copies in the journal.
        cluster.pass(REPAIR);
        cluster.checkRepaired();
        cluster.members.forEach(each -> each.stop(false));
        String segment = member.directory.filesOf(FileKind.ACTIVE_SEGMENT).get(0);
        member.directory.sealActiveSegment();
        assertThat(member.directory.filesOf(FileKind.ACTIVE_SEGMENT)).doesNotContain(segment);
        return segment;
    }
}
