package dev.multipaxos.testkit.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.ledger.Ledger.Order;
import dev.multipaxos.testkit.ledger.Ledger.Receipt;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the examples of {@code docs/guide/testing-your-state-machine.md}. */
class TutorialTest {

    private static final Path PAGE = Path.of("..", "..", "docs", "guide", "testing-your-state-machine.md");
    private static final long EVENTS = 5_000; // This is the default of @ClusterTest.
    private static final int SEEDS = 10; // Which of these seeds find the bug depends on the timing of messages.
    private static final int PRINTED = 3; // A @ClusterTest stops after this many failures.

    @Test
    void the_failure_shown_in_the_guide_matches_the_actual_output() throws IOException {
        Matcher block = Pattern.compile("(?s)```text\\n(.*?)```").matcher(Files.readString(PAGE));
        assertThat(block.find()).isTrue();
        String shown = block.group(1).strip();
        assertThat(shown).endsWith("or @ClusterTest(seed = 1)");

        List<String> printed = new ArrayList<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            failure(seed).ifPresent(printed::add);
        }
        assertThat(printed).as("most seeds find the bug").hasSizeGreaterThan(SEEDS / 2);
        assertThat(printed.subList(0, PRINTED))
                .anyMatch(message -> kind(message).equals(kind(shown.replaceFirst("; replay: .*", ""))));
    }

    /** {@return the message without the details that depend on the seed} */
    private static String kind(String message) {
        return message.replaceAll("\\d+", "#")
                .replaceAll("DEPOSIT|TRANSFER", "KIND")
                .replace(" in incarnation #", "");
    }

    private static Optional<String> failure(long seed) {
        LedgerWorkload workload = new LedgerWorkload() {
            @Override
            public StateMachine<Order, Receipt> stateMachine() {
                return new ForgetfulLedger();
            }
        };
        try {
            new Simulation(seed, SimulationConfig.DEFAULT, workload).run(EVENTS);
        } catch (Violation e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        return Optional.empty();
    }

    @Test
    @Tag("slow")
    void a_simulation_runs_without_junit() {
        for (long seed = 1; seed <= 5; seed++) {
            new Simulation(seed, SimulationConfig.DEFAULT, new LedgerWorkload()).run(EVENTS);
        }
    }
}
