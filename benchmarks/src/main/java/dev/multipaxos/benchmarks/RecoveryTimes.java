package dev.multipaxos.benchmarks;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Measures how long recovery takes after a history, and after one that is ten times as long. The state has 8 bytes, and
 * the settings are the defaults. Each step runs in a JVM of its own, which ends without closing its members. The
 * program uses only the public API, so it also runs with the jars of an earlier release.
 */
public final class RecoveryTimes {
    private static final Duration LONG = Duration.ofHours(1);
    private static final String COMMAND = "x".repeat(100);
    private static final long SLOW_APPLY_NANOS = 1_000_000;

    private enum Row {
        RESTART("restart with an `apply` of 1 ms", 1),
        NEW_MEMBER("a new member", 3),
        ALL_KILLED("all members killed", 3);

        private final String title;
        private final int members;

        Row(String title, int members) {
            this.title = title;
            this.members = members;
        }
    }

    private static final class Counter implements StateMachine<String, Long> {
        private final long applyNanos;
        private long count;
        private long applied;

        Counter(long applyNanos) {
            this.applyNanos = applyNanos;
        }

        @Override
        public Long apply(Context at, String command) {
            long endNanos = applyNanos == 0 ? 0 : System.nanoTime() + applyNanos;
            while (applyNanos > 0 && System.nanoTime() - endNanos < 0) {
                Thread.onSpinWait();
            }
            applied++;
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }

    private final Row row;
    private final long commands;
    private final Path directory;
    private final List<String> addresses;

    private RecoveryTimes(Row row, long commands, Path directory, List<String> addresses) {
        this.row = row;
        this.commands = commands;
        this.directory = directory;
        this.addresses = addresses;
    }

    /**
     * Prints the table.
     *
     * @param args a directory for the data, and for each row the commands of the short history; 0 skips a row
     * @throws IOException if a step fails
     * @throws InterruptedException if the thread is interrupted
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        String step = System.getProperty("step");
        if (step != null) {
            List<String> addresses = List.of(args).subList(3, args.length);
            new RecoveryTimes(Row.valueOf(args[0]), Long.parseLong(args[1]), Path.of(args[2]), addresses).runHere(step);
        } else if (args.length != 1 + Row.values().length) {
            System.err.println("arguments: DIRECTORY RESTART_COMMANDS NEW_MEMBER_COMMANDS ALL_KILLED_COMMANDS");
            System.exit(2);
        }
        System.out.println("| recovery | history, commands | time, ms | commands applied |\n|---|---|---|---|");
        int next = 1;
        for (Row row : Row.values()) {
            long base = Long.parseLong(args[next++]);
            for (long commands : base == 0 ? List.<Long>of() : List.of(base, 10 * base)) {
                Path directory = Files.createTempDirectory(Files.createDirectories(Path.of(args[0])), "recovery-");
                new RecoveryTimes(row, commands, directory, Scratch.freeAddresses(4)).measure();
            }
        }
    }

    private void measure() throws IOException, InterruptedException {
        try {
            fork("write");
            if (row != Row.NEW_MEMBER) {
                fork("restart");
            }
        } finally {
            Scratch.delete(directory);
        }
    }

    private void fork(String step) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx2g",
                "-Dslf4j.internal.verbosity=ERROR",
                "-Dstep=" + step,
                "-cp",
                System.getProperty("java.class.path"),
                RecoveryTimes.class.getName(),
                row.name(),
                Long.toString(commands),
                directory.toString()));
        command.addAll(addresses);
        if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
            throw new IOException("the step '" + step + "' of " + row + " has failed");
        }
    }

    private void runHere(String step) {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        long startNanos = System.nanoTime();
        Membership members = Membership.of(IntStream.range(0, row.members)
                .mapToObj(i -> (i + 1) + "=" + addresses.get(i))
                .toArray(String[]::new));
        List<PaxosNode<String, Long>> nodes = IntStream.rangeClosed(1, row.members)
                .mapToObj(id -> CompletableFuture.supplyAsync(
                        () -> builder(id).member(id, members).start(), task -> new Thread(task).start()))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        if (step.equals("restart")) {
            nodes.get(0).propose(COMMAND, LONG).join();
            report(nodes.get(0), commands + 1, startNanos);
        } else {
            write(nodes.get(0));
            if (row == Row.NEW_MEMBER) {
                replace(nodes);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private PaxosNode.Builder<String, Long> builder(int id) {
        return PaxosNode.builder(new Counter(row == Row.RESTART ? SLOW_APPLY_NANOS : 0), Codec.utf8(), Codec.int64())
                .storage(FileStorage.at(directory.resolve("node-" + id)))
                .transport(NettyTransport.tcp());
    }

    private void write(PaxosNode<String, Long> node) {
        int outstandingMax = row == Row.RESTART ? 100 : 2_000;
        ArrayDeque<CompletableFuture<Long>> outstanding = new ArrayDeque<>();
        for (long sent = 0; sent < commands; sent++) {
            if (outstanding.size() == outstandingMax) {
                outstanding.remove().join();
            }
            outstanding.add(node.propose(COMMAND, LONG));
        }
        outstanding.forEach(CompletableFuture::join);
    }

    private void replace(List<PaxosNode<String, Long>> nodes) {
        nodes.get(2).close();
        nodes.get(0)
                .reader(Counter.class)
                .read(Consistency.LINEARIZABLE, counter -> counter.count, LONG)
                .join(); // The closed member may have been the leader.
        long startNanos = System.nanoTime();
        PaxosNode<String, Long> fourth = builder(4)
                .join(new Member(4, addresses.get(3)), addresses.get(0))
                .start();
        nodes.get(0).members().replace(3, 4).future().join();
        report(fourth, commands, startNanos);
    }

    private void report(PaxosNode<String, Long> node, long expected, long startNanos) {
        List<Long> found = node.reader(Counter.class)
                .read(Consistency.LINEARIZABLE, counter -> List.of(counter.count, counter.applied), LONG)
                .join();
        long millis = (System.nanoTime() - startNanos) / 1_000_000;
        if (found.get(0) != expected) {
            throw new IllegalStateException("the member has " + found.get(0) + " commands instead of " + expected);
        }
        System.out.printf(Locale.ROOT, "| %s | %,d | %,d | %,d |%n", row.title, commands, millis, found.get(1));
    }
}
