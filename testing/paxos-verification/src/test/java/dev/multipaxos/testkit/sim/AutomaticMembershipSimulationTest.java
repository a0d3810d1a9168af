package dev.multipaxos.testkit.sim;

import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applies generated mistakes of operators and orchestrators to one machine of three. The other two must keep serving,
 * there must be only one cluster, and the documented remedies must make the cluster whole again. Also runs the
 * {@link InitSimulation} with the same seeds.
 */
@Tag("scaled")
class AutomaticMembershipSimulationTest {
    private static final long FIRST = Long.getLong("membership.first", 1);
    private static final int SEEDS = Integer.getInteger("membership.seeds", Boolean.getBoolean("test.quick") ? 1 : 12);
    private static final int EPISODES = 3;
    private static final List<Mistake> MISTAKES = List.of(Mistake.values());

    private enum Mistake {
        WIPE,
        OLD_COPY,
        LATE_MOUNT,
        RENAME,
        SECOND_SPELLING,
        OTHER_ZONE,
        EXTRA_PROCESS,
        OUTAGE
    }

    static Stream<Arguments> runs() {
        return LongStream.range(FIRST, FIRST + SEEDS)
                .boxed()
                .flatMap(seed -> Stream.of(Kind.values()).map(kind -> Arguments.of(kind, seed)));
    }

    @ParameterizedTest(name = "{0}, seed {1}")
    @MethodSource("runs")
    @Tag("slow")
    void whatever_happens_to_one_machine_of_three_the_others_serve_one_cluster(Kind kind, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Duration latency = Duration.ofMillis(random.nextInt(3) * 20L);
        AutomaticCluster cluster = new AutomaticCluster(kind, 3, latency, random.nextLong());
        cluster.note(kind + ", -Dmembership.first=" + seed + ", one-way latency " + latency.toMillis() + " ms");
        List<AutomaticProcess> machines = cluster.bootstrap(random.nextBoolean());
        for (int i = 0; i < EPISODES; i++) {
            AutomaticProcess victim = machines.remove(random.nextInt(3));
            cluster.mustServe(machines);
            machines.add(new Episode(cluster, machines, victim).run());
        }
    }

    @ParameterizedTest(name = "{0}, seed {1}")
    @MethodSource("runs")
    @Tag("slow")
    void only_init_creates_a_cluster_and_never_a_second_one(Kind kind, long seed) {
        new InitSimulation(kind, seed).run();
    }

    /** A series of mistakes on one machine, and the repair of that machine. */
    private static final class Episode {
        private final AutomaticCluster cluster;
        private final SplittableRandom random;
        private final List<AutomaticProcess> others;
        private final Config correct;
        private final SimulatedDisk oldCopy;
        private final List<AutomaticProcess> extras = new ArrayList<>();
        private AutomaticProcess victim;
        private int names;

        Episode(AutomaticCluster cluster, List<AutomaticProcess> others, AutomaticProcess victim) {
            this.cluster = cluster;
            this.random = cluster.random;
            this.others = List.copyOf(others);
            this.victim = victim;
            this.correct = victim.config;
            this.oldCopy = correct.disk().copy();
        }

        AutomaticProcess run() {
            for (int left = 2 + random.nextInt(5); left > 0; left--) {
                pause();
                Mistake mistake = MISTAKES.get(random.nextInt(MISTAKES.size()));
                cluster.note(mistake.toString());
                make(mistake);
            }
            pause();
            // Nothing that the mistakes have started may be needed for a quorum.
            cluster.note("stop everything but the two healthy machines");
            extras.forEach(AutomaticProcess::kill);
            victim.kill();
            cluster.pass(AutomaticProcess.DEADLINE.plusSeconds(1));
            repair();
            return victim;
        }

        /** Waits for up to five seconds. Most pauses are short, so that mistakes hit joins that are in progress. */
        private void pause() {
            cluster.pass(Duration.ofMillis(random.nextInt(40 << random.nextInt(8))));
            if (victim.isReady() && victim.config.list().contains(victim.config.address())) {
                cluster.check(
                        cluster.within(
                                Duration.ofSeconds(1),
                                () -> !victim.isReady() || victim.members().contains(victim.id())),
                        "a listed process is ready, but is not a member");
            }
        }

        private void make(Mistake mistake) {
            Config now = victim.config;
            Config mayBeWiped = random.nextBoolean() ? now.wiped() : now;
            switch (mistake) {
                case WIPE -> restart(now.wiped());
                case OLD_COPY -> restart(now.on(oldCopy.copy()));
                case LATE_MOUNT -> mountLate(now);
                case RENAME -> restart(renamed(mayBeWiped, newName()));
                case SECOND_SPELLING -> restart(renamed(mayBeWiped, AddressNetwork.secondSpelling(now.address())));
                case OTHER_ZONE ->
                    restart(mayBeWiped.inZone(random.nextInt(4) == 0 ? "" : "zone-" + random.nextInt(4)));
                case EXTRA_PROCESS -> {
                    for (int left = 1 + random.nextInt(3); left > 0; left--) {
                        extras.add(cluster.start(correct.wiped().at(newName())));
                    }
                }
                case OUTAGE -> victim.kill();
            }
        }

        private void restart(Config config) {
            victim = cluster.restart(victim, config);
        }

        private String newName() {
            return "x" + ++names + ":1";
        }

        /** Changes the address. In one case of three, the operator forgets the list. */
        private Config renamed(Config config, String address) {
            return random.nextInt(3) == 0 ? config.at(address) : config.renamed(address);
        }

        /** Starts the process before its volume is mounted. A process that has written elsewhere is restarted. */
        private void mountLate(Config mounted) {
            restart(mounted.wiped());
            cluster.pass(Duration.ofMillis(random.nextInt(10 << random.nextInt(8))));
            if (victim.hasId()) {
                restart(mounted);
            } else {
                cluster.note("mount");
                victim.config.disk().become(mounted.disk());
            }
        }

        /** Corrects the configuration, and then follows the advice of the errors and the health status. */
        private void repair() {
            restart(correct.on(victim.config.disk()));
            for (int remedies = 0; !cluster.within(Duration.ofSeconds(15), this::isWhole); remedies++) {
                cluster.check(remedies < 40, "the cluster does not become whole");
                if (victim.refusal() != null) {
                    restart(correct.wiped());
                } else if (victim.hasId() && victim.health().toString().contains("are unreachable, so no voter")) {
                    AutomaticProcess at = others.get(0);
                    int lost = at.members().stream()
                            .filter(member -> others.stream().noneMatch(other -> other.id() == member))
                            .findFirst()
                            .orElseThrow();
                    cluster.note("replace " + lost + " by hand");
                    cluster.await(at.replace(lost, victim.id()));
                }
            }
        }

        private boolean isWhole() {
            return AutomaticCluster.isWhole(List.of(others.get(0), others.get(1), victim));
        }
    }
}
