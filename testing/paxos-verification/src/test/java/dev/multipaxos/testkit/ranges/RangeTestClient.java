package dev.multipaxos.testkit.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.client.Attempt;
import dev.multipaxos.ranges.client.Cache;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.ClientTransaction;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.client.SnapshotRead;
import dev.multipaxos.ranges.client.Source;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.testkit.history.Step;
import dev.multipaxos.testkit.history.Transaction;
import dev.multipaxos.util.Completions;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated process that runs random operations, one at a time, with the production client. */
final class RangeTestClient {

    final KillableProcess process;

    private final RangeScenario rangeScenario;
    private final RangeHistoryChecker rangeHistoryChecker;
    private final SplittableRandom random;
    private final int id;
    private final RangeClient client;
    private final @Nullable Cache cache;
    private @Nullable Operation open;

    RangeTestClient(RangeScenario rangeScenario, int id) {
        this.rangeScenario = rangeScenario;
        this.rangeHistoryChecker = rangeScenario.rangeHistoryChecker;
        this.random = rangeScenario.world.random();
        this.id = id;
        this.process = new KillableProcess(rangeScenario.world);
        boolean hasClock = rangeScenario.boundMicros > 0 && random.nextBoolean();
        this.client = new RangeClient(new Caller(
                process,
                hasClock ? rangeScenario.world.clock(rangeScenario.boundMicros, 0) : null,
                rangeScenario.deadline));
        this.cache = random.nextInt(3) == 0 ? new Cache(client, rangeScenario.age, 1 << 20) : null;
    }

    /** Runs operations while the condition is true. If an operation fails, the next operation still runs. */
    CompletableFuture<Void> run(BooleanSupplier shouldContinue) {
        return !shouldContinue.getAsBoolean()
                ? Futures.done()
                : process.sleep(random.nextLong(rangeScenario.paceNanos))
                        .thenCompose(slept -> any())
                        .exceptionally(this::onFailure)
                        .thenCompose(ended -> run(shouldContinue));
    }

    private CompletableFuture<Void> any() {
        int draw = random.nextInt(10);
        if (cache != null && random.nextBoolean()) {
            return cachedGet(cache, random.nextInt(2));
        } else if (draw < 5) {
            return transact(true);
        } else if (draw < 6) {
            return transact(false);
        } else if (draw < 7) {
            return get(random.nextInt(Values.KEYS));
        }
        return draw < 9
                ? view(Operation.Kind.VIEW, client.view())
                : view(Operation.Kind.STALE_VIEW, client.view(rangeScenario.age));
    }

    private @Nullable Void onFailure(Throwable failure) {
        Throwable cause = Completions.unwrap(failure);
        if (!(cause instanceof PaxosException
                || cause instanceof RangesException
                || cause instanceof CheckFailedException)) {
            rangeHistoryChecker.fail("a client fails: " + cause, cause);
        }
        boolean isUnknown = cause instanceof PaxosException known && known.mayHaveBeenApplied();
        end(isUnknown ? Transaction.Status.UNKNOWN : Transaction.Status.ABORTED);
        return null;
    }

    private Operation begin(Operation.Kind kind) {
        process.committing = null;
        open = rangeHistoryChecker.begin(kind, id);
        return open;
    }

    /** Ends the pending operation, if there is one. */
    void end(Transaction.Status status) {
        if (open != null) {
            open.committing = process.committing;
            rangeHistoryChecker.end(open, status);
            open = null;
        }
    }

    // ---- transactions

    private CompletableFuture<Void> transact(boolean writes) {
        ClientTransaction transaction = client.transaction();
        return transact(transaction, random.nextLong(), writes).whenComplete((done, failure) -> transaction.end());
    }

    private static void addToCounters(Operation operation, Attempt attempt, SplittableRandom steps) {
        for (int left = steps.nextInt(3); left > 0; left--) {
            Operation.CheckedAdd add =
                    new Operation.CheckedAdd(2 * steps.nextInt(3), 2 * steps.nextInt(3), steps.nextInt(-99, 99));
            attempt.update(
                    Values.counter(add.checked()),
                    CounterStep.newBuilder().setAtLeast(0).build(),
                    null);
            attempt.update(
                    Values.counter(add.changed()),
                    CounterStep.newBuilder().setAdd(add.amount()).build(),
                    null);
            operation.additions.add(add);
        }
    }

    /**
     * Reads a snapshot of all keys, writes to all ranges in one transaction, and then reads one key. The future fails
     * if any of these steps fails.
     */
    CompletableFuture<Void> useAllRanges() {
        return view(Operation.Kind.VIEW, client.view(), 0, Values.KEYS)
                .thenCompose(viewed -> writeAll(client.transaction()))
                .thenCompose(written -> get(1));
    }

    private CompletableFuture<Void> writeAll(ClientTransaction transaction) {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        return Futures.all(Stream.of(1, 3, 5)
                        .map(key -> write(operation, transaction, key, false))
                        .toList())
                .thenCompose(written -> commit(operation, transaction))
                .thenCompose(isCommitted -> isCommitted ? Futures.done() : writeAll(transaction));
    }

    /** Runs a transaction. Each attempt derives the same steps from the seed {@code plan}, but writes new values. */
    private CompletableFuture<Void> transact(ClientTransaction clientTransaction, long plan, boolean writes) {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        SplittableRandom steps = new SplittableRandom(plan);
        CompletableFuture<Void> done = Futures.done();
        for (int left = steps.nextInt(writes ? 0 : 2, 4); left > 0; left--) {
            int key = steps.nextInt(Values.KEYS);
            int draw = steps.nextInt(writes ? 7 : 4);
            done = done.thenCompose(before -> switch (draw) {
                case 0 -> scan(operation, clientTransaction.attempt(), key, Math.min(Values.KEYS, key + 3));
                case 1, 2, 3 ->
                    clientTransaction
                            .attempt()
                            .get(Values.key(key), cache)
                            .thenAccept(value -> operation.steps.add(Values.read(key, value)));
                default -> write(operation, clientTransaction, key, draw == 4);
            });
        }
        int last = steps.nextInt(Values.KEYS);
        if (writes && rangeScenario.hasCounters) {
            addToCounters(operation, clientTransaction.attempt(), steps);
        }
        return done.thenCompose(before -> writes ? write(operation, clientTransaction, last, false) : Futures.done())
                .thenCompose(before -> commit(operation, clientTransaction))
                .thenCompose(isCommitted -> isCommitted ? Futures.done() : transact(clientTransaction, plan, writes));
    }

    private CompletableFuture<Boolean> commit(Operation operation, ClientTransaction clientTransaction) {
        return clientTransaction.commit().thenApply(isCommitted -> {
            operation.timestamp = clientTransaction.timestamp();
            end(isCommitted ? Transaction.Status.COMMITTED : Transaction.Status.ABORTED);
            return isCommitted;
        });
    }

    private CompletableFuture<Void> write(
            Operation operation, ClientTransaction clientTransaction, int key, boolean deletes) {
        int element = rangeScenario.nextElement();
        if (!Values.isList(key)) {
            clientTransaction
                    .attempt()
                    .put(Values.key(key), deletes ? null : Values.of(element, rangeScenario.paddingBytes), cache);
            operation.steps.add(Step.write(key, deletes ? null : element));
            operation.written.add(key);
            return Futures.done();
        }
        return clientTransaction.attempt().get(Values.key(key), cache).thenAccept(list -> {
            clientTransaction
                    .attempt()
                    .put(Values.key(key), list.orElse(ByteString.EMPTY).concat(Values.of(element, 0)), cache);
            operation.steps.add(Values.read(key, list));
            operation.steps.add(Step.append(key, element));
            operation.written.add(key);
        });
    }

    /** Reads all keys in one transaction. That transaction must commit. */
    CompletableFuture<Boolean> readAll() {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        ClientTransaction clientTransaction = client.transaction();
        return scan(operation, clientTransaction.attempt(), 0, Values.KEYS)
                .thenCompose(read -> commit(operation, clientTransaction));
    }

    // ---- reads

    private CompletableFuture<Void> get(int key) {
        Operation operation = begin(Operation.Kind.GET);
        return client.get(Values.key(key)).thenAccept(page -> {
            operation.newest = page.newest();
            operation.steps.add(Values.read(key, page.value()));
            end(Transaction.Status.COMMITTED);
        });
    }

    private CompletableFuture<Void> cachedGet(Cache from, int key) {
        Operation operation = begin(Operation.Kind.CACHED_GET);
        return from.get(Values.key(key)).thenAccept(page -> {
            operation.timestamp = page.timestamp();
            operation.steps.add(Values.read(key, page.value()));
            end(Transaction.Status.COMMITTED);
        });
    }

    private CompletableFuture<Void> view(Operation.Kind kind, SnapshotRead snapshotRead) {
        int from = random.nextInt(Values.KEYS);
        return view(kind, snapshotRead, from, random.nextBoolean() ? from + 1 : Values.KEYS);
    }

    private CompletableFuture<Void> view(Operation.Kind kind, SnapshotRead snapshotRead, int from, int to) {
        Operation operation = begin(kind);
        return scan(operation, snapshotRead, from, to)
                .thenCompose(upper -> scan(operation, snapshotRead, random.nextInt(from + 1), from))
                .thenCompose(lower -> snapshotRead.end())
                .thenRun(() -> {
                    operation.timestamp = snapshotRead.timestamp();
                    operation.newest = kind == Operation.Kind.VIEW ? operation.newest : 0;
                    end(Transaction.Status.COMMITTED);
                });
    }

    /** Records a scan as a read of every key in its span, including absent keys, so that phantom keys are detected. */
    private CompletableFuture<Void> scan(Operation operation, Source source, int from, int to) {
        Map<Integer, ByteString> found = new HashMap<>();
        IntStream.range(from, to).forEach(key -> operation.countersRead.put(key, 0L));
        return scan(operation, source, new Span(Values.key(from), Values.key(to)), found)
                .thenRun(() -> IntStream.range(from, to)
                        .forEach(key -> operation.steps.add(Values.read(key, Optional.ofNullable(found.get(key))))));
    }

    private CompletableFuture<Void> scan(
            Operation operation, Source source, Span rest, Map<Integer, ByteString> found) {
        return rest.isEmpty()
                ? Futures.done()
                : source.read(rest, random.nextInt(1, Values.KEYS)).thenCompose(page -> {
                    for (Version version : page.versions()) {
                        int key = Values.number(version.getKey());
                        if (Values.isCounter(version.getKey())) {
                            operation.countersRead.put(
                                    key,
                                    version.getValue().asReadOnlyByteBuffer().getLong());
                        } else {
                            found.put(key, version.getValue());
                        }
                    }
                    operation.newest = Math.max(operation.newest, page.newest());
                    return scan(operation, source, rest.from(page.keys().end()), found);
                });
    }
}
