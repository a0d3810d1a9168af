package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Keeps a few commands outstanding for each of many groups, all proposed on one host. */
final class BusyGroups {
    private static final int OUTSTANDING = 3;

    private final SteppedHosts world;
    private final int host;
    private final Map<String, Long> acknowledged = new HashMap<>();
    private final List<Throwable> failures = new ArrayList<>();
    private int pending;
    private boolean isStopped;

    BusyGroups(SteppedHosts world, int host, List<String> names) {
        this.world = world;
        this.host = host;
        for (String name : names) {
            acknowledged.put(name, 0L);
            for (int i = 0; i < OUTSTANDING; i++) {
                propose(name);
            }
        }
    }

    private void propose(String name) {
        if (isStopped || !world.host(host).isUp()) {
            return;
        }
        pending++;
        CompletableFuture<Long> unused = world.propose(host, name).whenComplete((count, failure) -> {
            pending--;
            if (failure == null) {
                acknowledged.merge(name, 1L, Long::sum);
                world.later(20_000, () -> propose(name));
            } else {
                failures.add(failure);
            }
        });
    }

    long acknowledged(String name) {
        return acknowledged.getOrDefault(name, 0L);
    }

    /** Runs the simulation until each of these groups has acknowledged more commands. */
    void awaitProgress(List<String> names, int commands, Duration within) {
        Map<String, Long> before = Map.copyOf(acknowledged);
        world.await(
                "each group acknowledges " + commands + " commands",
                within,
                () -> names.stream().allMatch(name -> acknowledged(name) >= before.getOrDefault(name, 0L) + commands));
    }

    /** Proposes no further commands. */
    void abandon() {
        isStopped = true;
    }

    /** Waits for the outstanding commands, and checks that none has failed. */
    void finish() {
        abandon();
        world.await("the outstanding commands end", SteppedHosts.TIMEOUT, () -> pending == 0);
        assertThat(failures).isEmpty();
    }
}
