package dev.multipaxos.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures what idle members and an idle client cost, with default settings and one process each. It reads Linux's
 * counters, and counts all TCP segments of its network namespace. The program uses only the public API, so it also runs
 * with the jars of an earlier release.
 */
public final class IdleCosts {

    private IdleCosts() {}

    /**
     * Prints one row.
     *
     * @param args a directory for the data, the number of members, and the seconds to wait and to measure
     * @throws IOException if the directory or the counters cannot be used
     * @throws InterruptedException if the thread is interrupted
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length != 3) {
            System.err.println("arguments: DIRECTORY MEMBERS SECONDS");
            System.exit(2);
        }
        int count = Integer.parseInt(args[1]);
        int seconds = Integer.parseInt(args[2]);
        Path directory = Files.createTempDirectory(Files.createDirectories(Path.of(args[0])), "idle-");
        String addresses = String.join(",", Scratch.freeAddresses(count));
        List<Process> members = new ArrayList<>();
        List<Process> client = new ArrayList<>();
        try {
            for (int id = 1; id <= count; id++) {
                members.add(start(directory, addresses, id));
            }
            for (Process member : members) {
                awaitReady(member);
            }
            Thread.sleep(seconds * 1_000L);
            long before = wakeUps(members);
            long segments = segments();
            Thread.sleep(seconds * 1_000L);
            segments = segments() - segments;
            long after = wakeUps(members);

            client.add(start(directory, addresses, 0));
            awaitReady(client.get(0));
            Thread.sleep(2_000);
            long clientBefore = wakeUps(client);
            Thread.sleep(seconds * 1_000L);
            System.out.printf(
                    Locale.ROOT,
                    "%d members: %.0f wake-ups/s each, %d packets/s together;"
                            + " a client with one watch: %.1f wake-ups/s%n",
                    count,
                    (double) (after - before) / count / seconds,
                    segments / seconds,
                    (double) (wakeUps(client) - clientBefore) / seconds);
        } finally {
            members.addAll(client);
            for (Process process : members) {
                process.destroyForcibly().waitFor();
            }
            Scratch.delete(directory);
        }
    }

    /** Leaves out the JVM's own threads, because they do not depend on the library. */
    private static long wakeUps(List<Process> processes) throws IOException {
        long wakeUps = 0;
        for (Process process : processes) {
            try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
                for (Path thread : threads.toList()) {
                    if (Files.readString(thread.resolve("comm")).startsWith("paxos")) {
                        wakeUps += Long.parseLong(line(thread.resolve("status"), "voluntary_ctxt", 0)[1]);
                    }
                }
            }
        }
        return wakeUps;
    }

    private static Process start(Path directory, String addresses, int id) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        directory.toString(),
                        addresses,
                        String.valueOf(id))
                .redirectError(directory.resolve(id + ".log").toFile())
                .start();
    }

    private static void awaitReady(Process process) throws IOException {
        if (process.inputReader(UTF_8).lines().noneMatch("ready"::equals)) {
            throw new IOException("process " + process.pid() + " has ended before it was ready");
        }
    }

    private static long segments() throws IOException {
        Path counters = Path.of("/proc/net/snmp");
        return Long.parseLong(line(counters, "Tcp:", 1)[
                Arrays.asList(line(counters, "Tcp:", 0)).indexOf("OutSegs")]);
    }

    /** Returns the words of one of the lines with a prefix. */
    private static String[] line(Path file, String prefix, int index) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> line.startsWith(prefix))
                .toList()
                .get(index)
                .split("\\s+", -1);
    }

    /** A member, or the client if its id is 0. It runs until its parent ends. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws IOException {
            List<String> addresses = List.of(args[1].split(",", -1));
            int id = Integer.parseInt(args[2]);
            if (id == 0) {
                PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                        .servers(addresses.toArray(String[]::new))
                        .start();
                client.watch(0L, count -> System.out.println("ready"));
            } else {
                Membership members = Membership.of(IntStream.range(0, addresses.size())
                        .mapToObj(index -> (index + 1) + "=" + addresses.get(index))
                        .toArray(String[]::new));
                PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(id, members)
                        .storage(FileStorage.at(Path.of(args[0], "node-" + id)))
                        .transport(NettyTransport.tcp())
                        .start()
                        .propose(1L, Duration.ofMinutes(2))
                        .join();
                System.out.println("ready");
            }
            System.exit(System.in.read() < 0 ? 0 : 1);
        }
    }
}
