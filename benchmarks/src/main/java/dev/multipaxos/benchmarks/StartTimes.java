package dev.multipaxos.benchmarks;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Measures the time from the start of three members to their first write. The members share one warm JVM, so the times
 * show what the library waits for, and not the loading of classes. The settings are the defaults. The program uses only
 * the public API, so it also runs with the jars of an earlier release.
 */
public final class StartTimes {
    private static final int MEMBERS = 3;
    private static final int WARM_UP_RUNS = 3;
    private static final GroupType<Counter, Long, Long> COUNTER =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    private enum Row {
        NEW("new nodes, with `member(…)`"),
        CLUSTER("new nodes, with `cluster(…)`"),
        RESTART("restarted nodes"),
        NEW_HOSTS("new hosts, which create a group"),
        RESTART_HOSTS("restarted hosts");

        private final String title;

        Row(String title) {
            this.title = title;
        }
    }

    /** The times of one run: until the last {@code start()} has returned, and until the first write is acknowledged. */
    private record Times(long startedNanos, long writtenNanos) {}

    private final Row row;
    private final Path directory;
    private final List<String> addresses;
    private final Membership members;

    private StartTimes(Row row, Path directory, List<String> addresses) {
        this.row = row;
        this.directory = directory;
        this.addresses = addresses;
        this.members = Membership.of(IntStream.rangeClosed(1, MEMBERS)
                .mapToObj(id -> id + "=" + addresses.get(id - 1))
                .toArray(String[]::new));
    }

    /**
     * Prints the table.
     *
     * @param args a directory for the data, the number of runs of each row, and optionally the names of the rows
     * @throws IOException if the directory cannot be used
     */
    public static void main(String[] args) throws IOException {
        if (args.length < 2) {
            System.err.println("arguments: DIRECTORY RUNS [new | cluster | restart | new_hosts | restart_hosts]…");
            System.exit(2);
        }
        Path parent = Files.createDirectories(Path.of(args[0]));
        List<Row> named = List.of(args).subList(2, args.length).stream()
                .map(name -> Row.valueOf(name.toUpperCase(Locale.ROOT)))
                .toList();
        System.out.println("| three members | in `start()`, ms | until the first write, ms |\n|---|---|---|");
        for (Row row : named.isEmpty() ? List.of(Row.values()) : named) {
            List<Times> runs = new ArrayList<>();
            for (int run = -WARM_UP_RUNS; run < Integer.parseInt(args[1]); run++) {
                Path directory = Files.createTempDirectory(parent, "start-");
                Times times = new StartTimes(row, directory, Scratch.freeAddresses(MEMBERS)).measure();
                if (run >= 0) {
                    runs.add(times);
                }
            }
            System.out.printf(
                    "| %s | %s | %s |%n",
                    row.title,
                    medianAndRange(runs.stream().map(Times::startedNanos).toList()),
                    medianAndRange(runs.stream().map(Times::writtenNanos).toList()));
        }
    }

    private static String medianAndRange(List<Long> nanos) {
        List<Long> millis = nanos.stream().map(one -> one / 1_000_000).sorted().toList();
        return String.format(
                Locale.ROOT,
                "%,d (%,d–%,d)",
                millis.get(millis.size() / 2),
                millis.get(0),
                millis.get(millis.size() - 1));
    }

    private Times measure() throws IOException {
        try {
            Times first = startAndWrite(1);
            return row == Row.RESTART || row == Row.RESTART_HOSTS ? startAndWrite(2) : first;
        } finally {
            Scratch.delete(directory);
        }
    }

    /** Starts the members one after another, writes at the first one, and closes them all. */
    private Times startAndWrite(long expectedCount) {
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        List<PaxosHost> hosts = new ArrayList<>();
        try {
            long startNanos = System.nanoTime();
            for (int id = 1; id <= MEMBERS; id++) {
                if (row == Row.NEW_HOSTS || row == Row.RESTART_HOSTS) {
                    hosts.add(startHost(id));
                } else {
                    nodes.add(startNode(id));
                }
            }
            long startedNanos = System.nanoTime() - startNanos;
            long count = hosts.isEmpty()
                    ? nodes.get(0).propose(1L).join()
                    : hosts.get(0).create(COUNTER, "first").join().propose(1L).join();
            if (count != expectedCount) {
                throw new IllegalStateException("the count is " + count + " instead of " + expectedCount);
            }
            return new Times(startedNanos, System.nanoTime() - startNanos);
        } finally {
            nodes.forEach(PaxosNode::close);
            hosts.forEach(PaxosHost::close);
        }
    }

    private PaxosNode<Long, Long> startNode(int id) {
        PaxosNode.Builder<Long, Long> builder = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .storage(FileStorage.at(directory.resolve("node-" + id)))
                .transport(NettyTransport.tcp());
        return row == Row.CLUSTER
                ? builder.cluster("start-times", addresses, addresses.get(id - 1))
                        .start()
                : builder.member(id, members).start();
    }

    private PaxosHost startHost(int id) {
        return PaxosHost.builder()
                .member(id, members)
                .storage(FileStorage.at(directory.resolve("host-" + id)))
                .transport(NettyTransport.tcp())
                .types(COUNTER)
                .start();
    }
}
