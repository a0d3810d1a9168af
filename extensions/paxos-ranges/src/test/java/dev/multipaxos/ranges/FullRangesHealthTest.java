package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("extended")
class FullRangesHealthTest {

    @Test
    void a_server_warns_while_its_ranges_refuse_new_data(@TempDir Path directory) {
        String address = Ports.freeAddresses(1).get(0);
        PaxosHost.Builder host = PaxosHost.builder()
                .member(1, Membership.of("1=" + address))
                .storage(FileStorage.at(directory).withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp());
        try (RangeServer server = RangeServer.on(host).heapBytes(1 << 20).start();
                Ranges client =
                        Ranges.builder().servers(address).deadline(Cluster.LONG).start()) {
            Table<Long, String> table = client.table("rows", Codec.int64(), Codec.utf8());
            assertThat(server.host().status().health().has(Reason.STORE_FULL)).isFalse();

            long rows = fill(table);

            NodeHealth health = server.host().status().health();
            assertThat(health.problems())
                    .filteredOn(problem -> problem.reason() == Reason.STORE_FULL)
                    .singleElement()
                    .asString()
                    .contains("RangeServer.Builder.heapBytes", "1048576");
            assertThat(server.host().status().catalog().storage().stores()).isEmpty();
            Cluster.await(() -> server.host().status().health().isReady());

            LongStream.range(0, rows).forEach(table::delete);
            Cluster.await(() -> !server.host().status().health().has(Reason.STORE_FULL));
        }
    }

    /** Returns the number of rows that were accepted. */
    private static long fill(Table<Long, String> table) {
        for (long rows = 0; ; rows++) {
            try {
                table.put(rows, "x".repeat(50_000));
            } catch (PaxosException.NotExecuted e) {
                assertThat(e).hasMessageContaining("heapBytes");
                return rows;
            }
        }
    }
}
