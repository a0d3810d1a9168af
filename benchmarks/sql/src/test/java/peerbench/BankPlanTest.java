package peerbench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class BankPlanTest {
    @Test
    void omitted_options_have_defaults() {
        BankPlan plan = BankPlan.parse(new Banks(), "sqlite:force=false", "--clients=2, 16", "--measure=0.5");

        assertEquals(List.of(2, 16), plan.clients());
        assertEquals(0.5, plan.seconds());
        assertEquals(3, plan.rounds());
        assertEquals("sqlite:force=false", plan.banks().get(0).text());
    }

    @Test
    void a_round_runs_every_workload_with_many_clients_and_the_first_with_one() {
        BankPlan plan = BankPlan.parse(new Banks(), "sqlite", "--together", "--workloads=spread,hot");

        assertTrue(plan.together());
        assertEquals(
                List.of(
                        new BankPlan.Step(64, Workload.SPREAD),
                        new BankPlan.Step(64, Workload.HOT),
                        new BankPlan.Step(1, Workload.SPREAD)),
                plan.steps());
    }

    @Test
    void systems_that_run_together_have_separate_directories() {
        BankPlan plan = BankPlan.parse(new Banks(), "--together", "paxos-sql", "paxos-sql@allinone");

        assertEquals(2, plan.banks().stream().map(plan::folder).distinct().count());
        assertThrows(
                IllegalArgumentException.class, () -> BankPlan.parse(new Banks(), "--together", "sqlite", "sqlite"));
    }

    @Test
    void an_invalid_argument_is_named_in_the_error() {
        for (String wrong : List.of(
                "mysql",
                "sqlite:forced=true",
                "sqlite:force=no",
                "--client=1",
                "--clients",
                "--clients=0",
                "--rounds=2.5",
                "--workloads=cold",
                "--together=yes",
                "--settle=soon",
                "--warmup=10s")) {
            String complaint = assertThrows(
                            IllegalArgumentException.class, () -> BankPlan.parse(new Banks(), "sqlite", wrong))
                    .getMessage();
            String word = wrong.substring(wrong.indexOf(':') + 1).split("=", -1)[0];
            assertTrue(complaint.contains(word), wrong + ": " + complaint);
        }
        assertThrows(IllegalArgumentException.class, () -> BankPlan.parse(new Banks()));
    }
}
