package dev.multipaxos.examples.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.io.CleanupMode.ON_SUCCESS;

import dev.multipaxos.fixtures.PersistentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Treats real processes as Kubernetes treats the pods of a StatefulSet. The test calls {@code init} once, and
 * then only starts and stops processes and removes volumes; it never changes the membership. {@code -Dstatefulset.seed}
 * sets the first seed, and {@code -Dstatefulset.runs} the number of seeds. A seed determines the faults, but not the
 * timing of the processes. A failed run keeps its directory, which has the log of each pod.
 */
@Timeout(900)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "stops the members with SIGTERM")
@Tag("extended")
class StatefulSetIT {
    private static final long FIRST_SEED = Long.getLong("statefulset.seed", 1);

    @TempDir(factory = PersistentDirectory.class)
    private static Path shared;

    @TempDir(factory = PersistentDirectory.class, cleanup = ON_SUCCESS)
    private Path directory;

    /**
     * Creates a class-data sharing archive of the classes that a member loads. The archive makes every later start
     * cheaper.
     */
    @BeforeAll
    static void archiveClasses() throws Exception {
        PersistentDirectory.assumeAvailable();
        try (StatefulSet set = new StatefulSet(shared, 1, "-XX:ArchiveClassesAtExit=" + archive())) {
            Pod pod = set.pods().get(0);
            set.start(pod);
            assertThat(set.init().get()).isTrue();
            set.awaitOk(pod, "/ready");
            set.client().propose(1L).join();
            pod.terminate();
        }
    }

    static LongStream seeds() {
        return LongStream.range(FIRST_SEED, FIRST_SEED + Integer.getInteger("statefulset.runs", 1));
    }

    /** Kills pods, wipes a volume and adds pods, in random order, and then restarts the pods one by one. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void pods_recover_unattended_and_lose_no_acknowledged_write(long seed) throws Exception {
        System.out.println("# seed " + seed + " runs in " + directory);
        SplittableRandom random = new SplittableRandom(seed);
        try (StatefulSet set = threePods();
                CounterLoad load = new CounterLoad(set.client())) {
            Future<Boolean> init = set.init();
            startEmpty(set, set.pods(), random, random.nextBoolean());
            assertThat(init.get()).isTrue();
            awaitRecovery(set, load);

            List<Step> steps = List.of(
                    () -> killSome(set, random),
                    () -> loseOneVolume(set, random),
                    () -> startEmpty(set, set.addPods(2), random, true));
            for (Step step : shuffled(steps, random)) {
                step.run();
                awaitRecovery(set, load);
            }

            for (int ordinal = set.pods().size() - 1; ordinal >= 0; ordinal--) {
                Pod pod = set.pods().get(ordinal);
                pod.terminate();
                set.start(pod);
                awaitRecovery(set, load);
            }

            long acknowledged = load.finish();
            for (Pod pod : set.pods()) {
                acknowledged++;
                assertThat(pod.get("/add"))
                        .as("a write through %s", pod)
                        .isEqualTo(new Pod.Response(200, Long.toString(acknowledged)));
            }
            System.out.println("# seed " + seed + " passed with " + acknowledged + " acknowledged writes");
        }
    }

    @Test
    void pods_wait_and_report_the_cause_when_two_or_all_three_volumes_are_wiped() throws Exception {
        SplittableRandom random = new SplittableRandom(FIRST_SEED);
        try (StatefulSet set = threePods()) {
            startEmpty(set, set.pods(), random, false);
            assertThat(set.init().get()).isTrue();
            set.awaitHealthy();
            assertThat(set.client().propose(1L).join()).isEqualTo(1);

            List<Pod> pods = shuffled(set.pods(), random);
            List<Pod> wiped = pods.subList(0, 2);
            Pod survivor = pods.get(2);
            for (Pod pod : wiped) {
                pod.loseVolume();
            }
            for (Pod pod : wiped) {
                set.start(pod);
            }
            List<String> empty = wiped.stream().map(Pod::address).sorted().toList();
            awaitCause(set, wiped, "but has no leader", empty + " are empty", "recovery.md");
            assertThat(survivor.get("/ready").code()).isEqualTo(503);

            // The wiped pods are a majority of the configured addresses, but must not bootstrap a second cluster.
            survivor.kill();
            awaitCause(set, wiped, "no member was found", survivor.address());

            survivor.loseVolume();
            set.start(survivor);
            awaitCause(set, List.of(survivor), "all listed directories are empty", "check the volumes");
        }
    }

    private interface Step {
        void run() throws Exception;
    }

    /** Starts pods with empty volumes, at once or one by one, and optionally kills the last one while it joins. */
    private static void startEmpty(StatefulSet set, List<Pod> pods, SplittableRandom random, boolean killsLast)
            throws IOException, InterruptedException {
        boolean isOneByOne = random.nextBoolean();
        List<Pod> order = shuffled(pods, random);
        Pod last = order.get(order.size() - 1);
        for (Pod pod : order) {
            set.start(pod);
            if (isOneByOne && !pod.equals(last)) {
                set.awaitOk(pod, "/live");
            }
        }
        if (killsLast) {
            set.await("an id for " + last)
                    .pollInterval(Duration.ofMillis(20))
                    .until(
                            last::log,
                            log -> log.contains("joins the running cluster")
                                    || log.contains("bootstraps the new cluster"));
            Thread.sleep(random.nextInt(1 << random.nextInt(5, 11))); // This only varies the moment of the kill.
            last.assertNotCrashed();
            last.kill();
            set.start(last);
        }
    }

    /** Kills up to three pods together, which can be a majority or the whole cluster. */
    private static void killSome(StatefulSet set, SplittableRandom random) throws IOException {
        List<Pod> victims = shuffled(set.pods(), random).subList(0, random.nextInt(1, 4));
        victims.forEach(Pod::kill);
        for (Pod pod : victims) {
            set.start(pod);
        }
    }

    private static void loseOneVolume(StatefulSet set, SplittableRandom random)
            throws IOException, InterruptedException {
        Pod pod = shuffled(set.pods(), random).get(0);
        pod.loseVolume();
        startEmpty(set, List.of(pod), random, random.nextBoolean());
    }

    private static void awaitRecovery(StatefulSet set, CounterLoad load) throws Exception {
        set.awaitHealthy();
        long before = load.acknowledged();
        set.await("another acknowledged write").until(() -> load.acknowledged() > before);
    }

    private static void awaitCause(StatefulSet set, List<Pod> pods, String... phrases) {
        for (Pod pod : pods) {
            set.await("the health of " + pod)
                    .untilAsserted(() -> assertThat(pod.get("/live").body()).contains(phrases));
            set.await("the log of " + pod)
                    .untilAsserted(() -> assertThat(pod.log()).contains(phrases[0]));
            assertThat(pod.get("/live").code()).isEqualTo(200);
            assertThat(pod.get("/ready").code()).isEqualTo(503);
            assertThat(pod.volume().toFile().list()).containsExactly("LOCK");
        }
    }

    private StatefulSet threePods() throws IOException, InterruptedException {
        return new StatefulSet(directory, 3, "-XX:SharedArchiveFile=" + archive());
    }

    private static Path archive() {
        return shared.resolve("classes.jsa");
    }

    private static <T> List<T> shuffled(List<T> items, SplittableRandom random) {
        List<T> copy = new ArrayList<>(items);
        Collections.shuffle(copy, new Random(random.nextLong()));
        return copy;
    }
}
