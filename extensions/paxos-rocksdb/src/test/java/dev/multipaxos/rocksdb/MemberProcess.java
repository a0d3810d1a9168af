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
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.rocksdb.ColumnFamilyOptions;

/**
 * A member in its own JVM. Unless another program is given, it has a heap of 256 MiB, and runs each line of its input
 * as a linearizable read.
 */
final class MemberProcess {
    static final Duration PATIENCE = Duration.ofMinutes(5);

    private final Process process;
    private final Path output;
    private int requests;

    /**
     * Starts a member. If the directory contains a database named {@code old}, the member bootstraps a cluster from
     * that database. Otherwise it joins a running cluster.
     */
    MemberProcess(Path directory, int id, List<String> addresses, int stateMiB) throws IOException {
        this(
                directory,
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=" + (stateMiB > 256 ? 4 : 1),
                        "-Dlog=INFO",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        MemberProcess.class.getName(),
                        directory.toString(),
                        String.valueOf(id),
                        addresses.get(id - 1),
                        addresses.get(0),
                        String.valueOf(stateMiB)));
    }

    /** Starts a program that responds to each line of its input as {@link #main} does. */
    MemberProcess(Path directory, ProcessBuilder program) throws IOException {
        output = Files.createTempFile(directory, "member-", ".out");
        process = program.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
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

    String query(String query) throws IOException {
        process.getOutputStream().write((query + "\n").getBytes(UTF_8));
        process.getOutputStream().flush();
        requests++;
        return awaitLine("result " + requests + " (.*);").group(1);
    }

    String output() {
        try {
            return new String(Files.readAllBytes(output), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    MatchResult awaitLine(String regex) {
        Pattern pattern = Pattern.compile(regex);
        await(() -> pattern.matcher(output()).find());
        return pattern.matcher(output()).results().findFirst().orElseThrow();
    }

    void await(BooleanSupplier condition) {
        long begun = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertThat(process.isAlive() && System.nanoTime() - begun < PATIENCE.toNanos())
                    .withFailMessage(this::output)
                    .isTrue();
            LockSupport.parkNanos(5_000_000);
        }
    }

    long pid() {
        return process.pid();
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }
}
