package dev.multipaxos.benchmarks;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.locks.FencedLock;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Measures what it costs to hold locks. Three members and a remote client share one JVM, and the settings are the
 * defaults. The main thread owns the state.
 */
public final class HeldLocks implements NodeMeter {
    private static final int MEMBERS = 3;
    private static final int ACQUIRING_THREADS = 64;
    private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(30);

    private final List<FencedLock> acquired = new ArrayList<>();
    private final LongAdder executedCommands = new LongAdder();

    private HeldLocks() {}

    /**
     * Prints a row for each number of locks, and stops after the first row in which a lock is not held.
     *
     * @param args a directory for the data, the seconds of each measurement, and ascending numbers of locks
     * @throws IOException if the directory cannot be used
     * @throws InterruptedException if the thread is interrupted
     * @throws ExecutionException if the cluster does not respond
     */
    public static void main(String[] args) throws IOException, InterruptedException, ExecutionException {
        if (args.length < 3) {
            System.err.println("arguments: DIRECTORY SECONDS LOCKS…");
            System.exit(2);
        }
        List<Integer> counts = List.of(args).subList(2, args.length).stream()
                .map(Integer::valueOf)
                .toList();
        int seconds = Integer.parseInt(args[1]);
        Path directory = Files.createTempDirectory(Files.createDirectories(Path.of(args[0])), "locks-");
        try {
            new HeldLocks().run(directory, seconds, counts);
        } finally {
            Scratch.delete(directory);
        }
    }

    @Override
    public void slotExecuted(long slot, int commands, int bytes, long nanos) {
        executedCommands.add(commands);
    }

    private void run(Path directory, int seconds, List<Integer> counts)
            throws IOException, InterruptedException, ExecutionException {
        List<String> addresses = Scratch.freeAddresses(MEMBERS);
        Membership members = Membership.of(IntStream.rangeClosed(1, MEMBERS)
                .mapToObj(id -> id + "=" + addresses.get(id - 1))
                .toArray(String[]::new));
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        try {
            for (int id = 1; id <= MEMBERS; id++) {
                nodes.add(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(id, members)
                        .storage(FileStorage.at(directory.resolve("node-" + id)))
                        .transport(NettyTransport.tcp())
                        .start());
            }
            nodes.get(0).addMeter(this);
            try (PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                            .servers(addresses.toArray(String[]::new))
                            .start();
                    Locks locks = Locks.on(client).start()) {
                System.out.println("| locks | not held | renewals/s | busy cores | CPU per renewal, µs |");
                System.out.println("|---|---|---|---|---|");
                for (int count : counts) {
                    acquireUpTo(count, locks);
                    if (!measure(count, seconds)) {
                        break;
                    }
                }
            }
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }

    private void acquireUpTo(int count, Locks locks) throws InterruptedException, ExecutionException {
        List<Callable<Optional<FencedLock>>> requests = new ArrayList<>();
        for (int i = acquired.size(); i < count; i++) {
            String name = "lock-" + i;
            requests.add(() -> locks.tryAcquire(name, ACQUIRE_TIMEOUT));
        }
        ExecutorService threads = Executors.newFixedThreadPool(ACQUIRING_THREADS);
        try {
            for (Future<Optional<FencedLock>> result : threads.invokeAll(requests)) {
                result.get().ifPresent(acquired::add);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Prints a row, and returns whether all locks are still held. */
    private boolean measure(int count, int seconds) throws InterruptedException {
        TimeUnit.SECONDS.sleep(seconds); // The JIT compiler catches up.
        long startNanos = System.nanoTime();
        long startCpuNanos = cpuNanos();
        long startCommands = executedCommands.sum();
        TimeUnit.SECONDS.sleep(seconds);
        double renewals = (double) (executedCommands.sum() - startCommands);
        double cpuNanos = (double) (cpuNanos() - startCpuNanos);
        long nanos = System.nanoTime() - startNanos;
        long notHeld = count - acquired.stream().filter(FencedLock::isHeld).count();
        System.out.printf(
                Locale.ROOT,
                "| %,d | %,d | %,.0f | %.2f | %,.0f |%n",
                count,
                notHeld,
                renewals * 1e9 / nanos,
                cpuNanos / nanos,
                cpuNanos / 1e3 / renewals);
        return notHeld == 0;
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }
}
