package dev.multipaxos.tools;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.runtime.status.Verdict;
import java.io.IOException;
import java.util.ArrayList;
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
record HostSurvey(ClusterSurvey catalog, SortedMap<Integer, HostStatus> statuses) {

    static HostSurvey of(Operator operator, List<String> addresses) throws IOException {
        ClusterSurvey catalog = operator.survey(addresses, id -> true);
        Map<Integer, CompletableFuture<HostStatus>> requests = new TreeMap<>();
        catalog.responding().forEach(host -> requests.put(host.id(), operator.hostStatus(host.reachedAt())));
        return of(catalog, requests);
    }

    /** Waits for the statuses of the hosts, which replace the earlier ones in the survey of the catalog. */
    static HostSurvey of(ClusterSurvey catalog, Map<Integer, CompletableFuture<HostStatus>> requests) {
        List<Entry> hosts = new ArrayList<>(catalog.members());
        SortedMap<Integer, HostStatus> statuses = new TreeMap<>();
        requests.forEach((id, request) -> {
            Entry host = Surveys.member(catalog, id);
            NodeStatus status = null;
            String failure = "";
            try {
                statuses.put(id, request.join());
                status = request.join().catalog();
            } catch (CompletionException e) {
                failure = Waits.reason(host.reachedAt(), e);
            }
            hosts.set(
                    hosts.indexOf(host),
                    new Entry(id, host.address(), host.reachedAt(), host.isWitness(), status, failure));
        });
        return new HostSurvey(new ClusterSurvey(hosts, catalog.leader(), catalog.settled()), statuses);
    }

    /** {@return whether the catalog is healthy, every host is ready, and no host reports a problem with its groups} */
    boolean isHealthy() {
        return Surveys.isHealthy(catalog)
                && !Verdict.ofHosts(statuses.values()).reportsFailure()
                && statuses.values().stream()
                        .allMatch(status -> status.health().isReady()
                                && status.affected().isEmpty()
                                && status.unreachable().isEmpty());
    }
}
