package dev.multipaxos.tools;

import dev.multipaxos.HostStatus;
import dev.multipaxos.operator.Operator;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The status of each host.
 *
 * @param catalog the status of each host as a member of the catalog
 * @param statuses the status of each responding host, by id
 */
record HostSurvey(ClusterStatusProbe catalog, SortedMap<Integer, HostStatus> statuses) {

    static HostSurvey of(Operator operator, List<String> addresses) throws IOException {
        ClusterStatusProbe catalog = ClusterStatusProbe.of(operator.survey(addresses, id -> true));
        Map<Integer, CompletableFuture<HostStatus>> requests = new TreeMap<>();
        catalog.results().forEach((id, result) -> {
            if (result.status() != null) {
                requests.put(id, operator.hostStatus(result.address()));
            }
        });
        SortedMap<Integer, ClusterStatusProbe.Result> results = new TreeMap<>(catalog.results());
        SortedMap<Integer, HostStatus> statuses = new TreeMap<>();
        requests.forEach((id, request) -> {
            String address = catalog.result(id).address();
            try {
                statuses.put(id, request.join());
            } catch (CompletionException e) {
                results.put(id, new ClusterStatusProbe.Result(address, null, Cluster.failureReason(address, e)));
            }
        });
        return new HostSurvey(new ClusterStatusProbe(catalog.list(), results), statuses);
    }

    /** {@return whether the catalog is healthy, every host is ready, and no host reports a problem with its groups} */
    boolean isHealthy() {
        return catalog.isHealthy()
                && statuses.values().stream()
                        .allMatch(status -> status.health().isReady()
                                && status.affected().isEmpty()
                                && status.unreachable().isEmpty());
    }
}
