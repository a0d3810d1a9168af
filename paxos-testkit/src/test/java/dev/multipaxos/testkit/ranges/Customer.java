package dev.multipaxos.testkit.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.client.Cache;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.client.Sight;
import dev.multipaxos.ranges.client.Source;
import dev.multipaxos.ranges.client.Work;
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
final class Customer {

    final Mortal process;

    private final Scene scene;
    private final Judge judge;
    private final SplittableRandom random;
    private final int id;
    private final RangeClient client;
    private final @Nullable Cache cache;
    private @Nullable Operation open;

    Customer(Scene scene, int id) {
        this.scene = scene;
        this.judge = scene.judge;
        this.random = scene.world.random();
        this.id = id;
        this.process = new Mortal(scene.world);
        boolean hasClock = scene.boundMicros > 0 && random.nextBoolean();
        this.client = new RangeClient(
                new Caller(process, hasClock ? scene.world.clock(scene.boundMicros, 0) : null, scene.deadline));
        this.cache = random.nextInt(3) == 0 ? new Cache(client, scene.age, 1 << 20) : null;
    }

    /** Runs operations while the condition is true. A failed operation does not prevent the next one. */
    CompletableFuture<Void> run(BooleanSupplier goesOn) {
        return !goesOn.getAsBoolean()
                ? Futures.done()
                : process.sleep(random.nextLong(scene.paceNanos))
                        .thenCompose(slept -> any())
                        .exceptionally(this::onFailure)
                        .thenCompose(ended -> run(goesOn));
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
                : view(Operation.Kind.STALE_VIEW, client.view(scene.age));
    }

    private @Nullable Void onFailure(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (!(cause instanceof PaxosException || cause instanceof RangesException)) {
            judge.fail("a client fails: " + cause, cause);
        }
        boolean isUnknown = cause instanceof PaxosException known && known.mayHaveBeenApplied();
        end(isUnknown ? Transaction.Status.UNKNOWN : Transaction.Status.ABORTED);
        return null;
    }

    private Operation begin(Operation.Kind kind) {
        process.committing = null;
        open = judge.begin(kind, id);
        return open;
    }

    /** Ends the pending operation, if there is one. */
    void end(Transaction.Status status) {
        if (open != null) {
            open.committing = process.committing;
            judge.end(open, status);
            open = null;
        }
    }

    // ---- transactions

    /** Runs a transaction. Each attempt derives the same steps from the seed {@code plan}, but writes new values. */
    private CompletableFuture<Void> transact(Work work, long plan, boolean writes) {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        SplittableRandom steps = new SplittableRandom(plan);
        CompletableFuture<Void> done = Futures.done();
        for (int left = steps.nextInt(writes ? 0 : 2, 4); left > 0; left--) {
            int key = steps.nextInt(Values.KEYS);
            int draw = steps.nextInt(writes ? 7 : 4);
            done = done.thenCompose(before -> switch (draw) {
                case 0 -> scan(operation, work, key, Math.min(Values.KEYS, key + 3));
                case 1, 2, 3 ->
                    work.get(Values.key(key), cache).thenAccept(value -> operation.steps.add(Values.read(key, value)));
                default -> write(operation, work, key, draw == 4);
            });
        }
        int last = steps.nextInt(Values.KEYS);
        return done.thenCompose(before -> writes ? write(operation, work, last, false) : Futures.done())
                .thenCompose(before -> commit(operation, work))
                .thenCompose(isCommitted -> isCommitted ? Futures.done() : transact(work, plan, writes));
    }

    private CompletableFuture<Boolean> commit(Operation operation, Work work) {
        return work.commit().thenApply(isCommitted -> {
            operation.timestamp = work.timestamp();
            end(isCommitted ? Transaction.Status.COMMITTED : Transaction.Status.ABORTED);
            return isCommitted;
        });
    }

    private CompletableFuture<Void> write(Operation operation, Work work, int key, boolean deletes) {
        int element = scene.nextElement();
        if (!Values.isList(key)) {
            work.put(Values.key(key), deletes ? null : Values.of(element, scene.paddingBytes), cache);
            operation.steps.add(Step.write(key, deletes ? null : element));
            operation.written.add(key);
            return Futures.done();
        }
        return work.get(Values.key(key), cache).thenAccept(list -> {
            work.put(Values.key(key), list.orElse(ByteString.EMPTY).concat(Values.of(element, 0)), cache);
            operation.steps.add(Values.read(key, list));
            operation.steps.add(Step.append(key, element));
            operation.written.add(key);
        });
    }

    /** Reads all keys in a transaction, which must commit. */
    CompletableFuture<Boolean> readAll() {
        Operation operation = begin(Operation.Kind.TRANSACTION);
        Work work = client.transaction();
        return scan(operation, work, 0, Values.KEYS).thenCompose(read -> commit(operation, work));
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

    private CompletableFuture<Void> view(Operation.Kind kind, Sight sight) {
        Operation operation = begin(kind);
        int from = random.nextInt(Values.KEYS);
        return scan(operation, sight, from, random.nextBoolean() ? from + 1 : Values.KEYS)
                .thenCompose(upper -> scan(operation, sight, random.nextInt(from + 1), from))
                .thenCompose(lower -> sight.end())
                .thenRun(() -> {
                    operation.timestamp = sight.timestamp();
                    operation.newest = kind == Operation.Kind.VIEW ? operation.newest : 0;
                    end(Transaction.Status.COMMITTED);
                });
    }

    /** A scan counts as a read of each key in its span, so that phantom keys are detected. */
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
