package peerbench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RatioTableTest {
    private final List<Map<String, String>> rows = new ArrayList<>();

    @Test
    void a_ratio_pairs_measurements_of_the_same_run_and_round() {
        add("a", "postgresql", 64, 100, 200, 400);
        add("a", "paxos-sql", 64, 400, 200, 800, 9999);
        add("b", "paxos-sql", 64, 9999);

        assertEquals(List.of("| paxos-sql / postgresql | transfers/s | 64 | **2.00** |"), ratios());
    }

    @Test
    void one_client_is_compared_by_latency() {
        add("a", "postgresql", 1, 1000);
        add("a", "paxos-jdbc", 1, 2000);

        assertEquals(List.of("| paxos-jdbc / postgresql | p50 latency | 1 | **0.50** |"), ratios());
    }

    @Test
    void the_hot_workload_is_compared_with_the_spread_workload_of_the_same_system() {
        add("a", "paxos-sql@allinone", 64, 1000);
        add("a", "paxos-sql@allinone+hot", 64, 900);

        assertEquals(
                List.of("| paxos-sql@allinone+hot / paxos-sql@allinone | transfers/s | 64 | **0.90** |"), ratios());
    }

    private void add(String run, String variant, int clients, double... ratePerRound) {
        for (int round = 0; round < ratePerRound.length; round++) {
            rows.add(Map.of(
                    "run", run,
                    "variant", variant,
                    "clients", Integer.toString(clients),
                    "round", Integer.toString(round + 1),
                    "transfersps", Double.toString(ratePerRound[round]),
                    "p50us", Double.toString(clients * 1e6 / ratePerRound[round])));
        }
    }

    private List<String> ratios() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        RatioTable.print(rows, "postgresql", new PrintStream(out, true, StandardCharsets.UTF_8));
        return out.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains(" / "))
                .toList();
    }
}
