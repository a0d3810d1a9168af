package dev.multipaxos.sql;

import dev.multipaxos.PaxosException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** Injects faults into a cluster. Each affects one member, which is usually the leader, and is then repaired. */
final class RandomFaults {
    /** The kinds of fault. */
    enum Fault {
        LEADERSHIP_TRANSFER,
        /** The leadership leaves, and returns at once. */
        LEADERSHIP_RETURN,
        /** The member is cut off from the others. This has no effect on a cluster that uses TCP. */
        PARTITION,
        POWER_LOSS,
        /** The member restarts without its directory {@code sql}. */
        LOST_DATABASE,
        /** The others truncate their logs while the member is stopped. */
        SNAPSHOT_TRANSFER
    }

    private final Trio trio;
    private final SplittableRandom random;
    private final Runnable awaitProgress;
    private volatile int stopped;

    /**
     * Creates an injector.
     *
     * @param awaitProgress waits until some more transactions have committed
     */
    RandomFaults(Trio trio, SplittableRandom random, Runnable awaitProgress) {
        this.trio = trio;
        this.random = random;
        this.awaitProgress = awaitProgress;
    }

    /** {@return the given member, or another one if the given member is stopped} Any thread may call this. */
    SqlDatabase runningMember(int id) {
        return trio.member(id == stopped ? next(id) : id);
    }

    void inject(Fault fault) throws IOException {
        int id = random.nextInt(4) == 0 ? 1 + random.nextInt(3) : trio.awaitLeader();
        switch (fault) {
            case LEADERSHIP_TRANSFER -> attempt(trio.member(id).node().transferLeadership(next(id)));
            case LEADERSHIP_RETURN -> {
                int leader = trio.awaitLeader();
                trio.makeLeader(next(leader));
                trio.makeLeader(leader);
            }
            case PARTITION -> {
                trio.network().cut(id, next(id));
                trio.network().cut(id, next(next(id)));
                awaitProgress.run();
                trio.network().mendAll();
            }
            default -> restart(id, fault);
        }
        awaitProgress.run();
    }

    private void restart(int id, Fault fault) throws IOException {
        stopped = id;
        if (fault == Fault.SNAPSHOT_TRANSFER) {
            trio.stop(id);
        } else {
            trio.crash(id);
        }
        awaitProgress.run();
        if (fault == Fault.SNAPSHOT_TRANSFER) {
            attempt(trio.member(next(id)).node().snapshot());
            attempt(trio.member(next(next(id))).node().snapshot());
            awaitProgress.run();
        } else if (fault == Fault.LOST_DATABASE) {
            try (Stream<Path> files = Files.walk(trio.directory(id).resolve("sql"))) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        trio.restart(id);
        stopped = 0;
    }

    /** Waits for an operation, which might fail because of an election. */
    private static void attempt(CompletableFuture<?> operation) {
        try {
            operation.join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof PaxosException) || e.getCause() instanceof PaxosException.SnapshotFailed) {
                throw e;
            }
        }
    }

    private static int next(int id) {
        return id % 3 + 1;
    }
}
