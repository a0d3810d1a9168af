package com.example.boxoffice;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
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

/**
 * Checks that the simulation finds the deliberate bug in {@code docs/guide/getting-started.md}, and that the failure
 * message matches the message on that page.
 */
class PageTest {

    private static final Path PAGE = Path.of("..", "..", "docs", "guide", "getting-started.md");
    private static final int SEEDS = 50; // the default of @ClusterTest
    private static final int FINDING_MIN = 35; // About 90% of the runs find the bug.
    private static final int PRINTED = 3; // A @ClusterTest stops after this many failures.
    private static final long EVENTS = 5_000; // the default of @ClusterTest

    /** Has the deliberate bug: it does not restore the number of the last ticket from a snapshot. */
    private static final class Forgetful extends BoxOffice {
        @Override
        public void restore(InputStream in) throws IOException {
            int before = lastNumber;
            super.restore(in);
            lastNumber = before;
        }
    }

    @Test
    void the_failure_shown_in_the_tutorial_matches_the_actual_output() throws IOException {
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
        assertTrue(printed.size() >= FINDING_MIN, () -> "only " + printed.size() + " seeds found the bug");
        List<String> first = printed.subList(0, PRINTED);
        assertTrue(first.contains(kind(shown.group())), () -> "no failure matches the page: " + first);
    }

    @Test
    void the_codec_refuses_a_request_that_is_incomplete_or_too_long_for_a_snapshot() {
        for (String json : List.of(
                "{'guest':'ann','seat':'A1'}",
                "{'action':'BOOK','guest':'ann'}",
                "{'action':'BOOK','seat':'A1'}",
                "{'action':'BOOK','guest':'" + "n".repeat(70_000) + "','seat':'A1'}")) {
            Bytes request = Bytes.utf8(json.replace('\'', '"'));
            assertThrows(IllegalArgumentException.class, () -> Request.CODEC.decodeAtVersion(request, 1));
        }
    }

    /** {@return the message without the details that depend on the seed} */
    private static String kind(String message) {
        return message.replaceAll("; replay: .*", "")
                .replaceAll("\\d+", "#")
                .replaceAll("BOOK|CANCEL", "ACTION")
                .replaceAll("ann|bob", "guest")
                .replace(" in incarnation #", "");
    }
}
