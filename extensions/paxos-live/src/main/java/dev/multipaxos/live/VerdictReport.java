package dev.multipaxos.live;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.status.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Presents the verdict on the statuses that the members' pages have sent. Thread-safe. */
final class VerdictReport {

    private volatile String cluster = ""; // The page keeps the name when no member responds any more.

    /** {@return the verdict, and the state and address of each member} */
    Map<String, Object> fields(List<OtherPages.MemberPageResponse> responses) {
        List<NodeStatus> nodes = new ArrayList<>();
        List<HostStatus> hosts = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (OtherPages.MemberPageResponse response : responses) {
            try {
                if (!response.problem().isEmpty()) {
                    failures.add(response.page() + ": " + response.problem());
                } else if (StatusText.isHost(response.body())) {
                    hosts.add(StatusText.readHost(response.body()));
                } else {
                    nodes.add(StatusText.read(response.body()));
                }
            } catch (IllegalArgumentException e) {
                failures.add(response.page() + ": not a live page");
            }
        }
        Verdict verdict = hosts.isEmpty() ? Verdict.ofNodes(nodes) : Verdict.ofHosts(hosts);
        if (!verdict.cluster().isEmpty()) {
            cluster = verdict.cluster();
        }
        Map<Integer, String> addresses = new TreeMap<>();
        nodes.forEach(node -> addresses.putAll(node.membership().addresses()));
        hosts.forEach(host -> addresses.putAll(host.catalog().membership().addresses()));
        return Map.of(
                "headline", verdict.headline(Verdict.subject(cluster)),
                "condition", verdict.condition().name(),
                "explanation", verdict.explanation(),
                "failures", failures,
                "states", verdict.states(),
                "addresses", addresses);
    }

    /** {@return the address of the node or host that a status describes; empty if it has none} */
    static String ownAddress(NodeStatus status) {
        return status.membership().addresses().getOrDefault(status.node(), "");
    }
}
