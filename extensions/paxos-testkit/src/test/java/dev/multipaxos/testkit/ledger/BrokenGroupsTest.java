package dev.multipaxos.testkit.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.multipaxos.GroupType;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.ledger.HostedLedgersTest.Ledgers;
import dev.multipaxos.testkit.ledger.Ledger.Order;
import dev.multipaxos.testkit.ledger.Ledger.Receipt;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import dev.multipaxos.testkit.sim.Workload;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates hosts whose groups run a ledger (an example state machine). Each test plants one bug, and checks that the
 * failure message names the problem and the group. Some tests imitate a static field with a variable that all state
 * machines of one run share.
 */
class BrokenGroupsTest {

    private static final SimulationConfig HOSTS = SimulationConfig.parse("groups=3");
    private static final int SEEDS = 10;
    private static final long MILLIS = 2_000;

    private static Ledgers ledgers(Function<String, Ledger> factory) {
        return new Ledgers(GroupType.of(
                "ledger", factory, HostedLedgersTest.LEDGER.commands(), HostedLedgersTest.LEDGER.answers()));
    }

    private static LedgerWorkload specified(Supplier<Ledger> factory) {
        return new LedgerWorkload() {
            @Override
            public StateMachine<Order, Receipt> stateMachine() {
                return factory.get();
            }
        };
    }

    private static Violation caught(Supplier<? extends Workload<?, ?>> workload) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            try {
                new Simulation(seed, HOSTS, workload.get()).run(MILLIS);
            } catch (Violation e) {
                assertThat(e).hasMessageStartingWith("seed=" + seed + " config=groups=3 events=" + MILLIS + " event=");
                return e;
            }
        }
        throw new AssertionError("none of " + SEEDS + " seeds caught it");
    }

    // ---- bugs that only many groups reveal

    /**
     * Returns ledgers that share one cache of receipts, keyed by booking number. The replicas of one group produce
     * equal receipts, so the cache does harm only if there are several groups.
     */
    private static LedgerWorkload withSharedReceipts() {
        Map<Long, Receipt> receipts = new HashMap<>();
        return specified(() -> new Ledger() {
            @Override
            public Receipt apply(Context at, Order order) {
                Receipt receipt = super.apply(at, order);
                return receipt.number() == 0 ? receipt : receipts.computeIfAbsent(receipt.number(), none -> receipt);
            }
        });
    }

    @Test
    @Tag("slow")
    void a_static_cache_that_mixes_up_groups_is_caught_only_with_several_groups() {
        new Simulation(1, SimulationConfig.DEFAULT, withSharedReceipts()).run(MILLIS);
        new Simulation(1, SimulationConfig.parse("groups=1,faults=KILL"), withSharedReceipts()).run(MILLIS);

        assertThat(caught(BrokenGroupsTest::withSharedReceipts).what())
                .matches("linearizability: answers: .* should have returned Receipt.* \\(group \"g\\d\"\\)");
    }

    @Test
    void a_static_field_that_holds_the_name_of_the_group_is_caught_without_a_specification() {
        Supplier<Ledgers> workload = () -> {
            String[] tenant = {""};
            return ledgers(name -> {
                tenant[0] = name;
                return new Ledger() {
                    @Override
                    public Receipt apply(Context at, Order order) {
                        return new Receipt(super.apply(at, order).number(), tenant[0].hashCode());
                    }
                };
            });
        };
        new Simulation(1, SimulationConfig.DEFAULT, workload.get()).run(MILLIS);

        assertThat(caught(workload).what()).matches("(determinism|snapshot): .* host \\d.* \\(group \"ledger-\\d\"\\)");
    }

    @Test
    void a_factory_that_always_returns_the_same_instance_is_caught() {
        assertThat(caught(() -> {
                            Ledger only = new Ledger();
                            return ledgers(name -> only);
                        })
                        .what())
                .startsWith("factory: the same instance of " + Ledger.class.getName() + " is returned twice");
    }

    @Test
    void a_factory_that_keeps_one_instance_for_each_name_is_caught() {
        assertThat(caught(() -> {
                            Map<String, Ledger> byName = new HashMap<>();
                            return ledgers(name -> byName.computeIfAbsent(name, none -> new Ledger()));
                        })
                        .what())
                .matches("factory: the same instance .* \\(group \"ledger-\\d\"\\)");
    }

    @Test
    void a_factory_that_throws_for_one_name_is_caught() {
        assertThat(caught(() -> ledgers(name -> {
                            if (name.equals("ledger-2")) {
                                throw new IllegalArgumentException("no such tenant");
                            }
                            return new Ledger();
                        }))
                        .what())
                .isEqualTo(
                        "workload: stateMachine() threw java.lang.IllegalArgumentException: no such tenant (group \"ledger-2\")");
    }

    // ---- the checks of one group apply to each group

    @Test
    void a_snapshot_that_omits_a_field_is_caught() {
        assertThat(caught(() -> specified(ForgetfulLedger::new)).what())
                .matches("(snapshot|determinism): .* host \\d.*restored from .* \\(group \"g\\d\"\\)");
    }

    @Test
    void a_response_that_depends_on_the_local_clock_is_caught() {
        assertThat(caught(() -> specified(() -> new Ledger() {
                            @Override
                            public Receipt apply(Context at, Order order) {
                                return new Receipt(
                                        System.nanoTime(),
                                        super.apply(at, order).balance());
                            }
                        }))
                        .what())
                .matches(
                        "determinism: slot \\d+, Order.*: host \\d returned .*, host \\d returned .* \\(group \"g\\d\"\\)");
    }

    @Test
    void an_exception_fails_the_run_although_a_host_would_only_stop_the_group() {
        Violation found = caught(() -> specified(() -> new Ledger() {
            @Override
            public Receipt apply(Context at, Order order) {
                if (!isCovered(order)) {
                    throw new IllegalStateException("insufficient funds");
                }
                return super.apply(at, order);
            }
        }));

        assertThat(found.what()).startsWith("apply must not throw: slot ");
        assertThat(found).hasRootCauseMessage("insufficient funds");
    }

    // ---- reproduction and settings

    @Test
    void the_settings_in_the_message_reproduce_the_failure_with_a_trace() {
        Violation found = caught(() -> specified(ForgetfulLedger::new));
        SimulationConfig parsed =
                SimulationConfig.parse(found.reproduction().config().toString());
        Simulation again = new Simulation(found.seed(), parsed, specified(ForgetfulLedger::new)).traced();

        Violation replayed = catchThrowableOfType(Violation.class, () -> again.run(MILLIS));

        assertThat(replayed).hasMessage(found.getMessage());
        assertThat(replayed.trace()).anyMatch(line -> line.matches(".* sends g\\d: Accept.*"));
    }

    @Test
    void settings_that_do_not_fit_the_kind_of_cluster_are_rejected() {
        assertThatThrownBy(() -> new Simulation(
                        1, SimulationConfig.DEFAULT, List.of(new LedgerWorkload(), new LedgerWorkload())))
                .hasMessageContaining("several if the configuration has groups");
        assertThatThrownBy(() -> new Simulation(1, SimulationConfig.parse("force=MOVE_GROUP")))
                .hasMessageContaining("needs hosts");
        assertThatThrownBy(() -> new Simulation(1, SimulationConfig.parse("groups=2,force=TWIN")))
                .hasMessageContaining("is not simulated on hosts");
        assertThatThrownBy(() -> SimulationConfig.DEFAULT.withGroups(0, 3))
                .hasMessageContaining("must lie between 1 and 10000");
    }
}
