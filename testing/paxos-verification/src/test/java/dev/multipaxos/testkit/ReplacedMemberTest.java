package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Adds and removes members, and then searches a remaining member's objects for maps that still have the first of them
 * as a key. Some state is dropped only with the next change, so the later members are not checked.
 */
@Tag("slow")
class ReplacedMemberTest {
    private static final int FIRST = 771;
    private static final List<Integer> PASSING = List.of(FIRST, 772, 773);

    /** The number of these accounts and rounds has a fixed limit instead. */
    private static final Set<String> BOUNDED = Set.of("Forwarder.senders", "Round.digests");

    private final Set<Integer> disconnected = ConcurrentHashMap.newKeySet();

    private Transport recorded(Transport transport) {
        return new ForwardingTransport(transport) {
            @Override
            public void disconnect(int node) {
                disconnected.add(node);
                super.disconnect(node);
            }
        };
    }

    @Test
    void a_node_forgets_a_removed_member() throws Exception {
        try (Cluster cluster = new Cluster(2)) {
            cluster.customizer = (id, builder) -> builder.transport(recorded(cluster.network.transport(id)));
            var node = cluster.start(1);
            cluster.customizer = (id, builder) -> {};
            Cluster.awaitBootstrapped(node, cluster.start(2));
            for (int id : PASSING) {
                var other = cluster.join(id, cluster.address(1));
                node.members().add(id).future().join();
                other.propose(1L).join();
                node.members().remove(id).future().join();
                other.close();
                Cluster.await(() -> disconnected.contains(id));
            }

            awaitForgotten(node, Set.of());
        }
    }

    @Test
    void a_host_keeps_only_the_catalog_entry_of_a_retired_host() throws Exception {
        LocalNetwork network = new LocalNetwork(1);
        Membership founders = Membership.of("1=local:1", "2=local:2");
        try (PaxosHost host =
                        host(recorded(network.transport(1))).member(1, founders).start();
                PaxosHost second =
                        host(network.transport(2)).member(2, founders).start()) {
            var group = second.create(Hosts.COUNTER, "a", 2).join();
            for (int id : PASSING) {
                try (PaxosHost other = host(network.transport(id))
                        .join(new Member(id, "local:" + id), "local:1")
                        .start()) {
                    Cluster.await(() -> host.status().hosts().contains(id)
                            && other.status().health().isReady());
                    group.setReplicas(3).join();
                    other.group(Hosts.COUNTER, "a").propose(1L).join();
                    group.setReplicas(2).join();
                    host.retire(id).join();
                }
                Cluster.await(() -> disconnected.contains(id));
            }

            awaitForgotten(host, Set.of("Catalog.hosts"));
        }
    }

    private static PaxosHost.Builder host(Transport transport) {
        return PaxosHost.builder()
                .storage(new MemoryStorage())
                .transport(transport)
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .types(Hosts.COUNTER);
    }

    /** Waits, because some maps are cleaned periodically. */
    private static void awaitForgotten(Object root, Set<String> allowed) throws IllegalAccessException {
        Set<String> found = new TreeSet<>();
        try {
            Await.until("the removal from all maps", () -> {
                try {
                    found.clear();
                    found.addAll(search(root));
                    found.removeAll(BOUNDED);
                    return allowed.containsAll(found);
                } catch (ConcurrentModificationException e) { // The member is running.
                    return false;
                }
            });
        } finally {
            assertThat(found).isSubsetOf(allowed);
        }
    }

    private static Set<String> search(Object root) throws IllegalAccessException {
        Set<String> found = new TreeSet<>();
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> left = new ArrayDeque<>(List.of(root));
        while (!left.isEmpty()) {
            Object next = left.pop();
            if (!seen.add(next)) {
                continue;
            } else if (next instanceof Map<?, ?> map) {
                left.push(map.values());
            } else if (next instanceof Collection<?> all) {
                all.stream().filter(Objects::nonNull).forEach(left::push);
            }
            for (Class<?> type = next.getClass(); isOfLibrary(type); type = type.getSuperclass()) {
                for (Field field : type.getDeclaredFields()) {
                    field.setAccessible(true);
                    Object value = Modifier.isStatic(field.getModifiers()) ? null : field.get(next);
                    if (value instanceof Map<?, ?> map && map.keySet().stream().anyMatch(ReplacedMemberTest::isFirst)) {
                        found.add(type.getSimpleName() + "." + field.getName());
                    }
                    if (value != null) {
                        left.push(value);
                    }
                }
            }
        }
        return found;
    }

    private static boolean isOfLibrary(Class<?> type) {
        return type.getName().matches("dev\\.multipaxos\\.(?!testkit|fixtures).*");
    }

    private static boolean isFirst(Object key) {
        return key instanceof Collection<?> ids
                ? ids.stream().anyMatch(ReplacedMemberTest::isFirst)
                : key instanceof Integer id && Placement.hostOf(id) == FIRST;
    }
}
