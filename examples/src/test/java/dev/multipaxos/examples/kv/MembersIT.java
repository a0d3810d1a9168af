package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.examples.kv.demo.Appends;
import dev.multipaxos.examples.kv.demo.Ledger;
import dev.multipaxos.examples.kv.demo.Load;
import dev.multipaxos.examples.kv.demo.Workload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Replaces dead servers one after another, until none of the initial members is left. */
@Timeout(300)
@Tag("extended")
class MembersIT {
    private static final int WRITES_BETWEEN = 100;

    @RegisterExtension
    private final KvCluster cluster = KvCluster.onThisMachine();

    private final StringWriter output = new StringWriter();

    private int members(String... words) {
        List<String> all = new ArrayList<>(List.of("members"));
        all.addAll(List.of(words));
        all.addAll(List.of("--servers", String.join(",", cluster.addresses().values())));
        PrintWriter out = new PrintWriter(output, true);
        return Kv.commandLine(out, out).execute(all.toArray(String[]::new));
    }

    @Test
    void clients_of_the_initial_servers_keep_working_after_all_of_them_are_replaced() {
        cluster.start();
        Workload workload = new Appends(2_000_000);
        Ledger ledger = new Ledger(workload.size());
        try (Load load = cluster.load(workload, ledger, 1)) {
            cluster.join(4, 5, 6); // the clients are not configured with these servers
            for (int dead = 1; dead <= 3; dead++) {
                KvCluster.awaitMore(ledger, load, WRITES_BETWEEN);
                cluster.lose(dead);
                assertThat(members("replace", "" + dead, "" + (dead + 3)))
                        .as(output.toString())
                        .isEqualTo(Kv.OK);
            }
            KvCluster.awaitMore(ledger, load, WRITES_BETWEEN);
            KvCluster.finish(load);
        }
        cluster.verify(workload, ledger);
        assertThat(output.toString()).contains("Done: the members are 4, 5, 6. The data of server 3 can be deleted");

        assertThat(members()).isEqualTo(Kv.OK);
        assertThat(output.toString()).contains("4  " + cluster.address(4), "  leads");
        assertThat(members("add", "3")).isEqualTo(Kv.FAILED);
        assertThat(output.toString()).contains("node 3 was removed, and ids are never reused");
    }
}
