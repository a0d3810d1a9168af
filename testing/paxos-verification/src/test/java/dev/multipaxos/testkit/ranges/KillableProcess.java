package dev.multipaxos.testkit.ranges;

import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated process that sends requests to groups until the process is killed. Requests that it sent before it was
 * killed may still arrive afterwards.
 */
public final class KillableProcess implements Groups {

    private final World world;
    private int callsLeft = Integer.MAX_VALUE;

    /**
     * The last command that this process sent to commit a transaction. Null if the process has sent no such command
     * since this field was last reset.
     */
    @Nullable
    Request committing;

    public KillableProcess(World world) {
        this.world = world;
    }

    /** Kills the process after it has sent the given number of further requests. */
    public void dieAfter(int calls) {
        callsLeft = Math.min(callsLeft, calls);
    }

    public boolean isDead() {
        return callsLeft == 0;
    }

    /** Starts a call if the process is alive, and delivers the result only if the process is still alive. */
    public <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> call) {
        CompletableFuture<T> delivered = new CompletableFuture<>();
        if (!isDead()) {
            callsLeft--;
            var unused = call.get()
                    .handle((result, failure) -> !isDead()
                            && (failure == null
                                    ? delivered.complete(result)
                                    : delivered.completeExceptionally(failure)));
        }
        return delivered;
    }

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        return call(() -> {
            committing = command.hasCommit() || command.hasDecide() ? command : committing;
            return world.propose(group, command);
        });
    }

    @Override
    public CompletableFuture<Response> read(int group, Reach reach, Request query) {
        return call(() -> world.read(group, reach, query));
    }

    @Override
    public CompletableFuture<Void> sleep(long nanos) {
        CompletableFuture<Void> slept = new CompletableFuture<>();
        world.later(nanos, () -> {
            if (!isDead()) {
                slept.complete(null);
            }
        });
        return slept;
    }

    @Override
    public long nanoTime() {
        return world.nanoTime();
    }

    @Override
    public long random() {
        return world.random().nextLong();
    }
}
