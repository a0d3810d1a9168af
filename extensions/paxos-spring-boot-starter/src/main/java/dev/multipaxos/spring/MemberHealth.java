package dev.multipaxos.spring;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;

/** Reads the health of the application's nodes and hosts. Thread-safe. */
final class MemberHealth {
    private final ObjectProvider<PaxosNode<?, ?>> nodes;
    private final ObjectProvider<PaxosHost> hosts;

    MemberHealth(ObjectProvider<PaxosNode<?, ?>> nodes, ObjectProvider<PaxosHost> hosts) {
        this.nodes = nodes;
        this.hosts = hosts;
    }

    Stream<NodeHealth> current() {
        return Stream.concat(
                nodes.stream().map(node -> node.status().health()),
                hosts.stream().map(host -> host.status().health()));
    }

    /** Passes the code of an Actuator status, and the details that explain it, to a function. */
    <H> H report(BiFunction<String, Map<String, ?>, H> health) {
        List<NodeHealth> members = current().toList();
        String status = !members.stream().allMatch(NodeHealth::isLive)
                ? "DOWN"
                : members.stream().allMatch(NodeHealth::isReady) ? "UP" : "OUT_OF_SERVICE";
        List<Map<String, String>> problems = members.stream()
                .flatMap(member -> member.problems().stream())
                .map(problem ->
                        Map.of("reason", problem.reason().name(), "what", problem.what(), "advice", problem.advice()))
                .toList();
        return health.apply(status, problems.isEmpty() ? Map.of() : Map.of("problems", problems));
    }
}
