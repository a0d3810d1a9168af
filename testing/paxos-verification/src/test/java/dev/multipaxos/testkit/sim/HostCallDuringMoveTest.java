package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.calls.Callbacks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a call that is made on a host while the group moves to that host. */
@Timeout(120)
class HostCallDuringMoveTest {

    private final SteppedHosts world = new SteppedHosts(1);

    /**
     * The host finds that it has no replica, and leaves it to a callback thread to reject the call. Before that thread
     * runs, the catalog assigns a replica to the host.
     */
    @Test
    void a_call_waits_for_a_replica_that_was_assigned_just_before_the_rejection() {
        world.bootstrap(4);
        world.create(Ledger.Kind.SMALL, "a");
        List<Integer> hosts = requireNonNull(world.catalog().group("a")).hosts();
        SteppedHost source = world.host(hosts.get(0));
        SteppedHost target = world.host(1 + 2 + 3 + 4 - hosts.get(0) - hosts.get(1) - hosts.get(2));
        Callbacks callbacks = target.runtime().callbacks();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        callbacks.begin(work -> new Thread(() -> {
            resumed.join();
            work.run();
        }));

        CompletableFuture<String> call = target.calls()
                .whenOpen(
                        target.type(Ledger.Kind.SMALL),
                        "a",
                        SteppedHosts.TIMEOUT,
                        (open, left) -> CompletableFuture.completedFuture("served"));
        world.pass(world.elections(1));
        CompletableFuture<Integer> move = source.calls().move("a", source.id, target.id);
        // Advance in steps shorter than a tick, to stop after the assignment and before the replica opens.
        while (requireNonNull(target.runtime().catalog().group("a")).on(target.id) == null) {
            assertThat(move).isNotDone();
            world.pass(Duration.ofNanos(10_000));
        }
        assertThat(target.open("a")).isNull();

        resumed.complete(true);
        CompletableFuture.runAsync(() -> {}, callbacks::execute).join();
        world.await(move);
        assertThat(call.join()).isEqualTo("served");
    }
}
