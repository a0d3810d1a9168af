package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.LeaderTerm;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Counter;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that leader work and subscriptions on a host follow their group. */
@Timeout(300)
class WorkOnHostsTest {
    private final List<LeaderTerm<Long, Long>> terms = new CopyOnWriteArrayList<>();
    private final Set<Long> seen = ConcurrentHashMap.newKeySet();

    /** Waits until the leader work can propose a command, and the subscription has received that command. */
    private void awaitWork(long command) {
        await(() -> terms.stream()
                        .anyMatch(term -> term.propose(command)
                                .handle((sum, failure) -> failure == null)
                                .join())
                && seen.contains(command));
    }

    @Test
    @Tag("slow")
    void work_follows_its_group_until_the_group_is_removed(@TempDir Path directory) {
        try (Hosts hosts = new Hosts(directory)) {
            hosts.start(1, 2, 3);
            // The work is registered before the host has joined, and before the group exists.
            hosts.start(4);
            PaxosGroup<Counter, Long, Long> group = hosts.counter(4, "jobs");
            Watch leading = group.whileLeading(terms::add);
            Watch subscription = group.changeFeed()
                    .subscribe("index", changes -> changes.forEach(change -> seen.add(change.command())));
            await(() -> hosts.get(4).status().health().isReady());
            hosts.get(4).create(Hosts.COUNTER, "jobs", 3).join();
            int other = List.of(1, 2, 3).stream()
                    .filter(id -> runs(hosts, id))
                    .findFirst()
                    .orElseThrow();
            if (!runs(hosts, 4)) {
                group.move(other, 4).join();
            }
            group.prefer(4).join();
            awaitWork(1);

            int spare = List.of(1, 2, 3).stream()
                    .filter(id -> !runs(hosts, id))
                    .findFirst()
                    .orElseThrow();
            group.move(4, spare).join();
            await(() -> terms.stream().allMatch(term -> term.ended().isDone()));
            hosts.counter(spare, "jobs").propose(2L).join();
            group.move(spare, 4).join();
            group.prefer(4).join();
            awaitWork(3);
            assertThat(seen).contains(2L);

            await(() -> rebuild(group));
            group.prefer(4).join();
            awaitWork(4);

            hosts.get(4).remove("jobs").join();
            assertThatThrownBy(leading.ended()::join).hasCauseInstanceOf(PaxosException.NotHere.class);
            assertThatThrownBy(subscription.ended()::join).hasCauseInstanceOf(PaxosException.NotHere.class);
            assertThat(hosts.get(4).status().health().toString())
                    .contains("the subscription of cursor \"index\" in group \"jobs\" has stopped permanently")
                    .contains("WorkOnHostsTest\" in group \"jobs\" has stopped permanently");
            assertThat(hosts.get(4).status().withoutGroupNames().health().toString())
                    .doesNotContain("jobs");
            leading.close();
            subscription.close();
            assertThat(hosts.get(4).status().health().has(NodeHealth.Reason.WORK_FAILED))
                    .isFalse();
        }
    }

    /** Rebuilds the replica of host 4. Returns false if the host refuses because a peer seems to be unreachable. */
    private static boolean rebuild(PaxosGroup<?, ?, ?> group) {
        try {
            group.move(4, 4).join();
            return true;
        } catch (CompletionException e) {
            assertThat(e).hasMessageContaining("refuses to delete its replica");
            return false;
        }
    }

    /** Asks the catalog of host 4, which knows the result of every change that the test has made. */
    private static boolean runs(Hosts hosts, int id) {
        return hosts.counter(4, "jobs")
                .propose(0L)
                .handle((sum, failure) -> failure instanceof PaxosException.NotHere elsewhere
                        ? elsewhere.hosts()
                        : hosts.counter(4, "jobs").status().orElseThrow().hosts())
                .join()
                .contains(id);
    }
}
