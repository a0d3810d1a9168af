package dev.multipaxos.testkit.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Specification.Step;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Timed;
import dev.multipaxos.testkit.sim.Workload;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates upgrades that follow {@code docs/guide/upgrading.md}, which no seed may fail. */
@Tag("slow")
class CorrectUpgradesTest {

    @ClusterTest(seeds = 2)
    void a_new_snapshot_format_may_be_written_after_the_version_has_risen(ClusterSimulation cluster) {
        cluster.run(new Release(Meter.WithPeak::new, cluster.seed() % 2 == 0).afterFirst());
    }

    @ClusterTest(seeds = 2)
    void a_snapshot_may_have_more_bytes_if_the_earlier_release_skips_them(ClusterSimulation cluster) {
        class WithTrailer extends Meter {
            @Override
            void write(DataOutputStream out) throws IOException {
                super.write(out);
                out.writeUTF("kWh");
            }
        }
        cluster.run(new Release(WithTrailer::new, true).afterFirst());
    }

    @ClusterTest(seeds = 2)
    void a_release_may_compute_another_digest(ClusterSimulation cluster) {
        class Thorough extends Meter {
            @Override
            public OptionalLong digest(Context at) {
                return OptionalLong.of(31 * total + readings);
            }
        }
        cluster.run(new Release(Thorough::new, true).afterFirst());
    }

    @ClusterTest(seeds = 2)
    void a_release_may_add_a_command_that_declares_its_version(ClusterSimulation cluster) {
        cluster.run(new Release.WithCorrections(Meter::new, 2).afterFirst());
    }

    @ClusterTest(seeds = 2)
    void a_release_may_add_a_command_and_a_snapshot_format_on_hosts(ClusterSimulation cluster) {
        cluster.groups(1, 3).run(new Release.WithCorrections(Meter.WithPeak::new, 2).afterFirst());
    }

    @ClusterTest(seeds = 2)
    void a_release_may_replace_a_new_command_in_admit(ClusterSimulation cluster) {
        class Translating extends Meter implements AdmittingStateMachine<Long, Long> {
            @Override
            public Long admit(Sender sender, Long reading) {
                return Math.abs(reading);
            }
        }
        cluster.run(new Release.WithCorrections(Translating::new, 0).afterFirst());
    }

    @ClusterTest(first = 10, seeds = 2)
    @SuppressWarnings("deprecation") // Tests the 0 of session().
    void a_release_may_add_events_and_use_the_session_once_it_sees_one(ClusterSimulation cluster) {
        class WithSessions extends Meter {
            @Override
            public Long apply(Context at, Long reading) {
                long result = super.apply(at, reading);
                return at.session() == 0 ? result : at.session();
            }

            @Override
            public void sessionEnded(Context at, long session) {}
        }
        Release later = new Release(WithSessions::new, true) {
            @Override
            public Specification<Long, Timed<Long>, Long> timedSpecification() {
                return Specification.of(0L, (before, call) -> {
                    long after = call.command() == 0 ? before : before + 1_000_000 + call.command();
                    return new Step<>(after, call.session() == 0 ? after : call.session());
                });
            }
        };
        cluster.run(later.afterFirst());
    }

    @ClusterTest(seeds = 2)
    void a_release_may_add_a_callback_although_its_state_depends_on_the_session_id(ClusterSimulation cluster) {
        class Attributing extends Meter {
            @Override
            public Long apply(Context at, Long reading) {
                return super.apply(at, reading + at.sessionId());
            }
        }
        class Watchful extends Attributing {
            @Override
            public void sessionEnded(Context at, long session) {}
        }
        Release later = new Release(Watchful::new, true) {
            @Override
            public Specification<Long, Timed<Long>, Long> timedSpecification() {
                return Specification.of(0L, (before, call) -> {
                    long after = call.command() == 0 ? before : before + 1_000_000 + call.command() + call.sessionId();
                    return new Step<>(after, after);
                });
            }
        };
        cluster.run(Workload.rollingUpgrade(new Release(Attributing::new, true), 1, later, 2));
    }

    @Test
    @SuppressWarnings("deprecation") // Ordering has enabled the callbacks, so session() does not become 0.
    void an_ordered_release_may_add_a_callback_that_waits_for_its_version() {
        AtomicBoolean wasCalledEarly = new AtomicBoolean();
        class Ordered extends Meter implements OrderedStateMachine<Long, Long> {
            @Override
            public Long apply(Context at, Long reading) {
                return super.apply(at, reading + Long.signum(at.session()));
            }
        }
        class Watchful extends Ordered {
            @Override
            public void sessionEnded(Context at, long session) {
                if (at.version() >= 2) {
                    readings++;
                } else {
                    wasCalledEarly.set(true);
                }
            }
        }
        var upgrade = Workload.rollingUpgrade(new Release(Ordered::new, true), 1, new Release(Watchful::new, true), 2);

        for (long seed = 1; seed <= 50 && !wasCalledEarly.get(); seed++) {
            new Simulation(seed, SimulationConfig.DEFAULT, upgrade).run(5_000);
        }

        assertThat(wasCalledEarly).as("a session has ended during the rollout").isTrue();
    }

    /** In this seed, nodes restart with {@link Fault#UPGRADES} before the cluster has opened its first session. */
    @ClusterTest(first = 37, seeds = 1)
    void the_members_of_a_new_cluster_with_events_run_the_same_version(ClusterSimulation cluster) {
        class Watchful extends Meter {
            @Override
            public void sessionEnded(Context at, long session) {}
        }
        cluster.run(new Release(Watchful::new, true));
    }

    @ClusterTest(seeds = 2)
    void both_releases_may_have_timers_and_the_same_version(ClusterSimulation cluster) {
        class Leaking extends Meter {
            @Override
            public Instant nextTimer() {
                return total % 5 == 1 ? Instant.EPOCH : Instant.MAX;
            }

            @Override
            public void onTimer(Context at) {
                total--;
            }

            @Override
            public void sessionEnded(Context at, long session) {
                readings++;
            }
        }
        Release release = new Release(Leaking::new, true);
        cluster.run(Workload.rollingUpgrade(release, 1, release, cluster.seed() % 2 == 0 ? 1 : 2));
    }
}
