package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.examples.kv.demo.Ledger;
import dev.multipaxos.examples.kv.demo.Load;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.fixtures.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that old log entries are deleted from the disks even while a member is down. Also checks that the entries are
 * removed from memory after that member returns.
 */
@Tag("extended")
class CompactionIT {
    private static final int MIB = 1 << 20;
    private static final int SEGMENT_MIB = 4;
    private static final int SNAPSHOT_EVERY_MIB = 16;
    private static final int KEEP_MIB = 8;

    private static final int VALUE_BYTES = 64 << 10;
    private static final int WRITES = 200 * MIB / VALUE_BYTES;
    private static final int OUTSTANDING = 4;

    /**
     * The limit on the size of a data directory. The limit allows for the log data that is written between two
     * snapshots, and for the same amount again while a snapshot is being written. It also allows for the retained log
     * data that precedes the snapshot, for two snapshots of the state, and for four journal segments. The four segments
     * are the active segment, the next segment, a segment that is being deleted, and a segment that is kept because its
     * last record is still needed.
     */
    private static final long DIRECTORY_BYTES_MAX =
            (2L * SNAPSHOT_EVERY_MIB + KEEP_MIB + 4L * SEGMENT_MIB) * MIB + 2L * (Rewrites.KEYS + 1) * VALUE_BYTES;

    /**
     * The limit on heap growth. It allows for buffers and for two copies of the state, which both exist while the state
     * is being replaced.
     */
    private static final long HEAP_GROWTH_BYTES_MAX = 8L * MIB;

    @RegisterExtension
    private final KvCluster cluster = KvCluster.onThisMachine(
            "--segment-mib",
            Integer.toString(SEGMENT_MIB),
            "--snapshot-every-mib",
            Integer.toString(SNAPSHOT_EVERY_MIB),
            "--keep-mib",
            Integer.toString(KEEP_MIB));

    @Test
    void disk_and_heap_stay_bounded_under_200_mb_of_overwrites_and_a_lagging_member_gets_a_snapshot()
            throws IOException {
        int leader = cluster.start();
        int away = cluster.others(leader).get(0);
        SortedMap<Integer, Long> heapBefore = heaps();
        cluster.server(away).kill();

        Rewrites rewrites = new Rewrites(WRITES, VALUE_BYTES);
        Ledger ledger = new Ledger(rewrites.size());
        try (Load load = cluster.load(rewrites, ledger, OUTSTANDING)) {
            await("the end of the writes")
                    .atMost(KvCluster.TIMEOUT.multipliedBy(2))
                    .until(() -> {
                        for (int id : cluster.others(away)) {
                            assertThat(bytes(cluster.data(id)))
                                    .as("directory of server %d after %d writes", id, ledger.acknowledged())
                                    .isLessThan(DIRECTORY_BYTES_MAX);
                        }
                        return load.isDone();
                    });
        }
        assertThat(ledger.acknowledged()).isEqualTo(WRITES);

        cluster.server(away).start();
        cluster.awaitCaughtUp(away);
        assertThat(cluster.server(away).output()).contains("restored a snapshot of slot");
        assertThat(cluster.survey().statuses())
                .extracting(KvAnswer.ServerStatus::contentHash)
                .as("content hashes")
                .containsOnly(cluster.survey().status(leader).orElseThrow().contentHash());
        for (int id : cluster.addresses().keySet()) {
            await("the directory of server " + id + " is below its limit")
                    .atMost(KvCluster.TIMEOUT)
                    .until(() -> bytes(cluster.data(id)) < DIRECTORY_BYTES_MAX);
            long before = heapBefore.getOrDefault(id, 0L);
            await("the heap of server " + id + " is below its limit")
                    .atMost(KvCluster.TIMEOUT)
                    .untilAsserted(() -> assertThat(heapBytes(cluster.server(id)) - before)
                            .as("growth of the live heap in bytes")
                            .isLessThan(HEAP_GROWTH_BYTES_MAX));
        }
    }

    private SortedMap<Integer, Long> heaps() {
        SortedMap<Integer, Long> heaps = new TreeMap<>();
        for (int id : cluster.addresses().keySet()) {
            heaps.put(id, heapBytes(cluster.server(id)));
        }
        return heaps;
    }

    /** {@return the size of the reachable objects after a full garbage collection} */
    private static long heapBytes(ServerProcess server) {
        String said = Launcher.of(Launcher.jdkTool("jcmd"), Long.toString(server.pid()), "GC.class_histogram")
                .run()
                .output();
        String total = said.lines()
                .filter(line -> line.startsWith("Total"))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("jcmd printed no total: " + said));
        return Long.parseLong(total.trim().replaceFirst("Total +[0-9]+ +", ""));
    }

    private static long bytes(Path directory) throws IOException {
        long bytes = 0;
        List<Path> files;
        try (var listed = Files.list(directory)) {
            files = listed.toList();
        }
        for (Path file : files) {
            try {
                bytes += Files.size(file);
            } catch (NoSuchFileException e) {
                // The server deleted the file after it was listed.
            }
        }
        return bytes;
    }
}
