package dev.multipaxos.testkit.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.client.Cache;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.ClientTransaction;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.client.SnapshotRead;
import dev.multipaxos.ranges.client.Source;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.testkit.history.Step;
import dev.multipaxos.testkit.history.Transaction;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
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
            return transact(client.transaction(), random.nextLong(), true);
        } else if (draw < 6) {
            return transact(client.transaction(), random.nextLong(), false);
        } else if (draw < 7) {
            return get(random.nextInt(Values.KEYS));
        }
        return draw < 9
                ? view(Operation.Kind.VIEW, client.view())
                : view(Operation.Kind.STALE_VIEW, client.view(rangeScenario.age));
    }

    private @Nullable Void onFailure(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (!(cause instanceof PaxosException || cause instanceof RangesException)) {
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

    /** Runs a transaction. Each attempt derives the same steps from the seed {@code plan}, but writes new values. */
    private CompletableFuture<Void> transact(ClientTransaction clientTransaction, long plan, boolean writes) {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        SplittableRandom steps = new SplittableRandom(plan);
        CompletableFuture<Void> done = Futures.done();
        for (int left = steps.nextInt(writes ? 0 : 2, 4); left > 0; left--) {
            int key = steps.nextInt(Values.KEYS);
            int draw = steps.nextInt(writes ? 7 : 4);
            done = done.thenCompose(before -> switch (draw) {
                case 0 -> scan(operation, clientTransaction, key, Math.min(Values.KEYS, key + 3));
                case 1, 2, 3 ->
                    clientTransaction
                            .get(Values.key(key), cache)
                            .thenAccept(value -> operation.steps.add(Values.read(key, value)));
                default -> write(operation, clientTransaction, key, draw == 4);
            });
        }
        int last = steps.nextInt(Values.KEYS);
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
            clientTransaction.put(
                    Values.key(key), deletes ? null : Values.of(element, rangeScenario.paddingBytes), cache);
            operation.steps.add(Step.write(key, deletes ? null : element));
            operation.written.add(key);
            return Futures.done();
        }
        return clientTransaction.get(Values.key(key), cache).thenAccept(list -> {
            clientTransaction.put(Values.key(key), list.orElse(ByteString.EMPTY).concat(Values.of(element, 0)), cache);
            operation.steps.add(Values.read(key, list));
            operation.steps.add(Step.append(key, element));
            operation.written.add(key);
        });
    }

    /** Reads all keys in one transaction. That transaction must commit. */
    CompletableFuture<Boolean> readAll() {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        ClientTransaction clientTransaction = client.transaction();
        return scan(operation, clientTransaction, 0, Values.KEYS)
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
        Operation operation = begin(kind);
        int from = random.nextInt(Values.KEYS);
        return scan(operation, snapshotRead, from, random.nextBoolean() ? from + 1 : Values.KEYS)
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
        return scan(operation, source, new Span(Values.key(from), Values.key(to)), found)
                .thenRun(() -> IntStream.range(from, to)
                        .forEach(key -> operation.steps.add(Values.read(key, Optional.ofNullable(found.get(key))))));
    }

    private CompletableFuture<Void> scan(
            Operation operation, Source source, Span rest, Map<Integer, ByteString> found) {
        return rest.isEmpty()
                ? Futures.done()
                : source.read(rest, random.nextInt(1, Values.KEYS)).thenCompose(page -> {
                    page.versions().forEach(version -> found.put(Values.number(version.getKey()), version.getValue()));
                    operation.newest = Math.max(operation.newest, page.newest());
                    return scan(operation, source, rest.from(page.keys().end()), found);
                });
    }
}
