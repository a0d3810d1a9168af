package dev.multipaxos.testkit.upgrade;

import static dev.multipaxos.testkit.junit.DefaultSeeds.failures;
import static dev.multipaxos.testkit.junit.DefaultSeeds.firstFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Specification.Step;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.GroupWorkload;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Workload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The kit follows the rules by which members compare responses in production. */
class ChangedResponsesTest {

    private static final String PRODUCTION_MESSAGE = "determinism: slot (\\d+), .* returned .* returned .*\\. In"
            + " production, an upgraded member would not start: the replay of slot \\1 gives other responses than this"
            + " member gave before, .* guard the change with at.version\\(\\)\\. .* raise responseFormat\\. .*";

    private static class Till implements StateMachine<Long, String> {
        long total;

        @Override
        public String apply(Context at, Long amount) {
            total += amount;
            return query(amount);
        }

        @Override
        public String query(Long ignored) {
            return "total " + total;
        }

        @Override
        public Snapshot snapshot() {
            long captured = total;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            total = new DataInputStream(in).readLong();
        }
    }

    private static class Reworded extends Till {
        @Override
        public String query(Long ignored) {
            return "the sum is " + total;
        }
    }

    private static final class WithFee extends Till {
        @Override
        public String apply(Context at, Long amount) {
            return super.apply(at, amount + 1);
        }
    }

    /** Appends a text that differs in each execution, also in its length. */
    private static class Stamping extends Till {
        private final AtomicLong clock;

        Stamping(AtomicLong clock) {
            this.clock = clock;
        }

        @Override
        public String query(Long ignored) {
            return super.query(ignored) + "@" + clock.addAndGet(7) % 1_000;
        }

        @Override
        public String comparable(String response) {
            return response.replaceFirst("@.*", "");
        }
    }

    /** A release whose specification expects {@code wording} before the total. */
    private record Tills(GroupType<?, Long, String> type, String wording, int responseFormat)
            implements GroupWorkload<Long, String> {

        Tills(Supplier<Till> machines, String wording, int responseFormat) {
            this(GroupType.of("till", name -> machines.get(), Codec.int64(), Codec.utf8()), wording, responseFormat);
        }

        Workload<Long, String> afterFirst() {
            return Workload.rollingUpgrade(new Tills(Till::new, "total ", 0), 1, this, 2);
        }

        @Override
        public Long command(SplittableRandom random) {
            return random.nextLong(1, 10);
        }

        @Override
        public Long query(SplittableRandom random) {
            return 0L;
        }

        @Override
        public Specification<Long, Long, String> specification() {
            return Specification.of(0L, (total, amount) -> new Step<>(total + amount, wording + (total + amount)));
        }

        @Override
        public boolean snapshotsAreCanonical() {
            return true;
        }
    }

    // ---- responseFormat

    @Test
    void an_unguarded_change_fails_every_seed_with_the_message_of_production() {
        assertThat(failures(5, new Tills(WithFee::new, "total ", 0).afterFirst()))
                .allSatisfy(what -> assertThat(what).matches(PRODUCTION_MESSAGE));
    }

    @Test
    void a_new_wording_in_the_same_format_fails_although_no_command_follows_the_rollout() {
        for (String config : List.of("faults=none,commands=3", "faults=none,commands=3,groups=1")) {
            assertThat(firstFailure(
                            SimulationConfig.parse(config), new Tills(Reworded::new, "the sum is ", 0)::afterFirst))
                    .matches(PRODUCTION_MESSAGE);
        }
    }

    @Test
    void a_new_wording_in_a_new_format_passes_on_hosts_whose_version_rises() {
        Set<Integer> versions = new HashSet<>();
        class Watched extends Reworded {
            @Override
            public String apply(Context at, Long amount) {
                versions.add(at.version());
                return super.apply(at, amount);
            }
        }
        SimulationConfig hosts = SimulationConfig.parse("faults=none,groups=2");

        new Simulation(1, hosts, new Tills(Watched::new, "the sum is ", 1).afterFirst()).run(5_000);

        assertThat(versions).contains(1, 2);
    }

    @Test
    void an_upgrade_must_be_the_only_workload_of_its_hosts() {
        Tills tills = new Tills(Till::new, "total ", 0);

        assertThatThrownBy(
                        () -> new Simulation(1, SimulationConfig.parse("groups=2"), List.of(tills, tills.afterFirst())))
                .hasMessageStartingWith("a rolling upgrade must be the only workload");
    }

    @ClusterTest(seeds = 4)
    void a_new_wording_in_a_new_format_passes(ClusterSimulation cluster) {
        cluster.run(new Tills(Reworded::new, "the sum is ", 1).afterFirst());
    }

    @Test
    void a_new_format_does_not_hide_a_state_that_differs() {
        assertThat(firstFailure(new Tills(WithFee::new, "total ", 1)::afterFirst))
                .matches("determinism: after slot \\d+ the snapshots of .* differ, .*");
    }

    @Test
    void the_specification_still_checks_the_responses_in_the_new_format() {
        assertThat(firstFailure(new Tills(Reworded::new, "the balance is ", 1)::afterFirst))
                .matches("linearizability: answers: .* -> the sum is \\d+ .* should have returned the balance is \\d+");
    }

    @Test
    void the_responses_in_the_new_format_are_still_compared_with_each_other() {
        class Signing extends Reworded {
            @Override
            public String query(Long ignored) {
                return super.query(ignored) + " at " + System.identityHashCode(this);
            }
        }
        assertThat(firstFailure(new Tills(Signing::new, "the sum is ", 1)::afterFirst))
                .startsWith("determinism: slot ")
                .doesNotContain("In production");
    }

    // ---- comparable

    @ClusterTest(seeds = 4)
    void a_local_part_of_a_response_is_not_compared_on_nodes(ClusterSimulation cluster) {
        AtomicLong clock = new AtomicLong();
        cluster.run(new Tills(() -> new Stamping(clock), "total ", 0));
    }

    @ClusterTest(seeds = 1, events = 2_000)
    void a_local_part_of_a_response_is_not_compared_on_hosts(ClusterSimulation cluster) {
        AtomicLong clock = new AtomicLong();
        cluster.groups(2, 2).run(new Tills(() -> new Stamping(clock), "total ", 0));
    }

    @ClusterTest(seeds = 2)
    void a_local_part_of_a_response_is_not_compared_between_releases(ClusterSimulation cluster) {
        AtomicLong clock = new AtomicLong();
        cluster.run(new Tills(() -> new Stamping(clock), "total ", 0).afterFirst());
    }

    @Test
    void the_comparable_part_of_a_response_is_still_compared() {
        AtomicLong clock = new AtomicLong();
        class Careless extends Stamping {
            Careless() {
                super(clock);
            }

            @Override
            public String comparable(String response) {
                return response.replace("total ", "");
            }
        }
        assertThat(firstFailure(() -> new Tills(Careless::new, "total ", 0))).startsWith("determinism: slot ");
    }

    @Test
    void an_exception_from_comparable_is_reported() {
        class Throwing extends Till {
            @Override
            public String comparable(String response) {
                return response.substring(0, response.indexOf('@'));
            }
        }
        assertThat(firstFailure(() -> new Tills(Throwing::new, "total ", 0)))
                .startsWith("comparable must not throw: total ");
    }
}
