package com.example.boxoffice;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The mistake that {@code docs/guide/getting-started.md} plants is found as the page says. */
class PageTest {

    private static final Path PAGE = Path.of("..", "..", "docs", "guide", "getting-started.md");
    private static final int SEEDS = 50; // as for a @ClusterTest
    private static final int FINDING_MIN = 35; // nine seeds in ten do
    private static final int PRINTED = 3; // then the test ends
    private static final long EVENTS = 5_000; // as for a @ClusterTest

    /** Reads the number of the last ticket, and forgets it. */
    private static final class Forgetful extends BoxOffice {
        @Override
        public void restore(InputStream in) throws IOException {
            int before = lastNumber;
            super.restore(in);
            lastNumber = before;
        }
    }

    @Test
    void the_failure_on_the_page_is_what_the_test_prints() throws IOException {
        Matcher shown = Pattern.compile("(?m)^seed=.*$").matcher(Files.readString(PAGE));
        assertTrue(shown.find(), "the page shows a failure");
        List<String> printed = new ArrayList<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            Simulation simulation = new Simulation(seed, SimulationConfig.DEFAULT, new BoxOfficeTest.Bookings() {
                @Override
                public StateMachine<Request, String> stateMachine() {
                    return new Forgetful();
                }
            });
            try {
                simulation.run(EVENTS);
            } catch (Violation found) {
                printed.add(kind(found.getMessage()));
            }
        }
        assertTrue(printed.size() >= FINDING_MIN, () -> "only " + printed.size() + " seeds find the mistake");
        List<String> first = printed.subList(0, PRINTED);
        assertTrue(first.contains(kind(shown.group())), () -> "none is as on the page: " + first);
    }

    /** {@return what stays when seeds lead elsewhere} */
    private static String kind(String message) {
        return message.replaceAll("; replay: .*", "")
                .replaceAll("\\d+", "#")
                .replaceAll("BOOK|CANCEL", "ACTION")
                .replaceAll("ann|bob", "guest")
                .replace(" in its life #", "");
    }
}
