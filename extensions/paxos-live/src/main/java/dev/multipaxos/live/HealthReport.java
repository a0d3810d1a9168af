package dev.multipaxos.live;

import dev.multipaxos.NodeHealth;
import java.util.Map;
import java.util.function.Predicate;

/** Presents the health of a node or a host to probes and to browsers. */
final class HealthReport {

    private HealthReport() {}

    /** {@return the response to a probe: status 200 if it passes, otherwise 503} */
    static PageServer.Reply probe(NodeHealth health, Predicate<NodeHealth> passes) {
        return PageServer.Reply.text(passes.test(health) ? 200 : 503, health.toString());
    }

    static Map<String, Object> fields(NodeHealth health) {
        return Map.of(
                "live",
                health.isLive(),
                "ready",
                health.isReady(),
                "problems",
                health.problems().stream()
                        .map(problem ->
                                Map.of("reason", problem.reason(), "what", problem.what(), "advice", problem.advice()))
                        .toList());
    }
}
