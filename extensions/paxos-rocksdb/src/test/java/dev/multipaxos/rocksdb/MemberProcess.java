package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.rocksdb.ColumnFamilyOptions;

/**
 * A member in its own JVM. Unless another program is given, it has a heap of 256 MiB, and runs each line of its input
 * as a linearizable read.
 */
final class MemberProcess {
    static final Duration PATIENCE = Duration.ofMinutes(5);

    final ChildProcess process;
    private int requests;

    /**
     * Starts a member. If the directory contains a database named {@code old}, the member bootstraps a cluster from
     * that database. Otherwise it joins a running cluster.
     */
    MemberProcess(Path directory, int id, List<String> addresses, int stateMiB) {
        this(Launcher.java(MemberProcess.class)
                .options("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=" + (stateMiB > 256 ? 4 : 1))
                .options("-Dlog=INFO", "-Djava.io.tmpdir=" + directory)
                .arguments(directory.toString(), String.valueOf(id), addresses.get(id - 1), addresses.get(0))
                .arguments(String.valueOf(stateMiB)));
    }

    /** Starts a program that responds to each line of its input as {@link #main} does. */
    MemberProcess(Launcher program) {
        process = program.timeout(PATIENCE).start();
    }

    /**
     * Scales the sizes of RocksDB's files and levels with the size of the state. A state of 2 GiB gets RocksDB's
     * default sizes.
     */
    static ColumnFamilyOptions scale(ColumnFamilyOptions options, long stateMiB) {
        return options.setTargetFileSizeBase((stateMiB << 20) / 32).setMaxBytesForLevelBase((stateMiB << 20) / 8);
    }

    public static void main(String[] args) throws IOException {
        Path directory = Path.of(args[0]);
        int id = Integer.parseInt(args[1]);
        RocksStore store = RocksStore.at(directory.resolve("store-" + id))
                .withFamilyOptions((family, options) -> scale(options, Long.parseLong(args[4])));
        boolean bootstraps = Files.exists(directory.resolve("old"));
        Table table = new Table(bootstraps ? store.importFrom(directory.resolve("old")) : store);
        var builder = PaxosNode.builder(table, Codec.utf8(), Codec.utf8())
                .storage(FileStorage.at(directory.resolve("journal-" + id)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(PATIENCE))
                .retention(Retention.defaults().withSnapshotEveryBytes(2 << 20).withKeepBytes(0));
        try (var node = (bootstraps
                        ? builder.member(1, Membership.of("1=" + args[2]))
                        : builder.join(new Member(id, args[2]), args[3]))
                .start()) {
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            int number = 0;
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String query = line;
                String result = node.reader(Table.class)
                        .readView(
                                Consistency.LINEARIZABLE,
                                Table::view,
                                view -> query.equals("slow")
                                        ? slowRead(node, view)
                                        : table.query(new Table.At(0, Instant.EPOCH), query, view))
                        .join();
                number++;
                System.out.println("result " + number + " " + result + ";");
            }
        }
    }

    /**
     * Keeps scanning until two seconds have passed and the node has applied ten more slots. Returns the number of slots
     * that were applied meanwhile.
     */
    private static String slowRead(PaxosNode<?, ?> node, RocksView view) {
        long begun = System.nanoTime();
        long first = node.status().log().executedSlot();
        String counter = Table.text(view, "counter");
        Cluster.await(
                PATIENCE,
                () -> view.scan(KeyRange.prefix(Table.bytes("row-000000"))).count() > 0
                        && System.nanoTime() - begun > 2_000_000_000L
                        && node.status().log().executedSlot() >= first + 10);
        assertThat(Table.text(view, "counter")).isEqualTo(counter);
        return String.valueOf(node.status().log().executedSlot() - first);
    }

    String query(String query) {
        process.send(query);
        requests++;
        return process.awaitOutput("result " + requests + " (.*);").group(1);
    }

    void kill() {
        process.kill();
    }
}
