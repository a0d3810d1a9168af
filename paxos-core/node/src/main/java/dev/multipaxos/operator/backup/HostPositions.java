package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupPosition;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Asks all hosts of a cluster where the logs of their replicas end, and can make the hosts pause their proposals for a
 * consistent backup. A host that is down or hung delays a poll only briefly. Owned by one thread.
 */
final class HostPositions {
    private static final long SURVEY_NANOS = 10_000_000_000L;

    /** The position of a replica on a host; see {@link GroupPosition}. */
    record Replica(int host, String address, boolean isWitness, long chosenUpTo, int idleQuorum) {}

    private final ClusterProbe probe;
    private final Map<Integer, CompletableFuture<List<GroupPosition>>> pending = new HashMap<>();
    private final Map<Integer, List<GroupPosition>> latest =
            new TreeMap<>(); // Only for hosts whose last poll succeeded.
    private final Map<Integer, String> failures = new TreeMap<>();
    private Map<Integer, String> addresses = Map.of();
    private final Set<Integer> witnesses = new HashSet<>();
    private long surveyedNanos;

    /** Discovers the hosts, and throws {@link PaxosException.Unavailable} if none responds. */
    HostPositions(ClusterProbe probe) throws IOException {
        this.probe = probe;
        survey();
    }

    private void survey() throws IOException {
        Map<Integer, String> found = new TreeMap<>();
        Set<Integer> listed = new HashSet<>();
        for (ClusterSurvey.Entry host : probe.survey(id -> false, false).members()) {
            listed.add(host.id());
            if (!host.reachedAt().isEmpty()) {
                found.put(host.id(), host.reachedAt());
            }
            if (host.isWitness()) {
                witnesses.add(host.id());
            }
        }
        addresses = found;
        latest.keySet().retainAll(found.keySet());
        pending.keySet().retainAll(found.keySet());
        failures.keySet().retainAll(listed);
        witnesses.retainAll(listed);
        surveyedNanos = System.nanoTime();
    }

    /** Makes the next poll look for hosts that have joined or left. */
    void rediscover() {
        surveyedNanos = System.nanoTime() - SURVEY_NANOS;
    }

    /** {@return the replicas that are running, by group id} */
    Map<Integer, List<Replica>> poll() throws IOException {
        if (System.nanoTime() - surveyedNanos >= SURVEY_NANOS) {
            surveyedNanos = System.nanoTime();
            try {
                survey();
            } catch (PaxosException.Unavailable e) {
                latest.clear(); // The polls below report the reason for each host.
            }
        }
        collect();
        Map<Integer, CompletableFuture<List<GroupPosition>>> polls = new HashMap<>();
        addresses.forEach((host, address) -> {
            if (!pending.containsKey(host)) {
                // Check which cluster the host belongs to, unless its last poll succeeded. The handshake alone cannot
                // distinguish this cluster from one that was bootstrapped later with the same configuration.
                CompletableFuture<?> identified =
                        latest.containsKey(host) ? CompletableFuture.completedFuture(true) : probe.identify(address);
                polls.put(host, identified.thenCompose(same -> pages(address, 0)));
            }
        });
        pending.putAll(polls);
        awaitBriefly(polls.values());
        collect();
        Map<Integer, List<Replica>> replicas = new HashMap<>();
        latest.forEach((host, positions) -> {
            // A response to an earlier poll gives a replica's position, but does not prove that it is still idle.
            boolean isFresh = polls.containsKey(host) && !pending.containsKey(host);
            String address = Objects.requireNonNull(addresses.get(host));
            for (GroupPosition one : positions) {
                replicas.computeIfAbsent(one.group(), id -> new ArrayList<>())
                        .add(new Replica(
                                host,
                                address,
                                witnesses.contains(host),
                                one.chosenUpTo(),
                                isFresh ? one.idleQuorum() : 0));
            }
        });
        return replicas;
    }

    private void awaitBriefly(Collection<? extends CompletableFuture<?>> responses) throws IOException {
        Waits.awaitAtMost(CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new)), probe.graceNanos());
    }

    private void collect() throws IOException {
        for (int host : List.copyOf(pending.keySet())) {
            CompletableFuture<List<GroupPosition>> response = Objects.requireNonNull(pending.get(host));
            if (response.isDone()) {
                pending.remove(host);
                try {
                    latest.put(host, Waits.await(response));
                    failures.remove(host);
                } catch (PaxosException.Unavailable e) {
                    latest.remove(host);
                    failures.put(host, String.valueOf(e.getMessage()));
                }
            }
        }
    }

    private CompletableFuture<List<GroupPosition>> pages(String address, int after) {
        return send(address, HostTask.POSITIONS, after).thenCompose(response -> {
            List<GroupPosition> page;
            try {
                page = GroupPosition.decode(response.body());
            } catch (WireException e) {
                throw new PaxosException.Unavailable(address + ": its response cannot be read: " + e.getMessage());
            }
            return response.slot() <= after
                    ? CompletableFuture.completedFuture(page)
                    : pages(address, (int) response.slot())
                            .thenApply(rest ->
                                    Stream.concat(page.stream(), rest.stream()).toList());
        });
    }

    private CompletableFuture<AdminResponse> send(String address, HostTask task, int number) {
        return probe.requests()
                .sendToHost(address, id -> new HostRequest(id, task, "", 0, number), 0)
                .thenApply(response -> AdminClient.requireOk(address, response));
    }

    List<Integer> ids() {
        return List.copyOf(addresses.keySet());
    }

    /** {@return why a host has reported no replica of a group} */
    String absence(int host) {
        if (latest.containsKey(host)) {
            return witnesses.contains(host) ? "host " + host + " is a witness" : "it is not running on host " + host;
        }
        return failures.getOrDefault(host, "host " + host + " does not respond");
    }

    /**
     * Asks the responding hosts to propose no commands for {@code millis} milliseconds; 0 ends the pause. Failures are
     * ignored, because the caller does not rely on the pause. The caller checks for itself that the groups have not
     * changed.
     */
    void pause(int millis) throws IOException {
        awaitBriefly(latest.keySet().stream()
                .map(host -> send(Objects.requireNonNull(addresses.get(host)), HostTask.PAUSE, millis))
                .toList());
    }
}
