package dev.multipaxos.tools;

import dev.multipaxos.StopSafety;
import dev.multipaxos.operator.ClusterSurvey;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.IntPredicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JsonGenerator;

/** {@code paxos safe-to-stop}. */
@Command(
        name = "safe-to-stop",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Checks whether the cluster keeps serving if one more member is stopped, or if the given"
                        + " members are stopped together. For hosts, every group must keep a quorum. Exit code 0: safe. 1: not safe. 3: no member responds.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} safe-to-stop 2 --at db1:7001,db2:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init", "FieldMayBeFinal"}) // picocli sets the fields
final class SafeToStopCommand implements Callable<Integer> {

    @Parameters(
            arity = "0..*",
            paramLabel = "MEMBER",
            split = ",",
            description =
                    "the ids of the members to stop; if omitted, the command checks that any one member can be stopped")
    private List<Integer> members = List.of();

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    SafeToStopCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.onTarget(target -> {
            target.requireNoGroup("safe-to-stop");
            if (target.isHosts()) {
                HostSurvey hosts = HostSurvey.of(target.operator(), cluster.addresses());
                return report(
                        hosts.catalog(),
                        running -> StopSafety.ofHosts(hosts.statuses().values().stream()
                                .filter(status -> running.test(status.host()))
                                .toList()));
            }
            ClusterSurvey nodes = target.operator().survey(cluster.addresses(), id -> true);
            return report(nodes, ruleOfNodes(nodes));
        });
    }

    /**
     * Evaluates which members are safe to stop. A member's status is used only if {@code running} is true for its id.
     */
    interface Rule {
        StopSafety evaluate(IntPredicate running);
    }

    static Rule ruleOfNodes(ClusterSurvey nodes) {
        return running -> StopSafety.of(Surveys.statuses(nodes).stream()
                .filter(status -> running.test(status.node()))
                .toList());
    }

    private int report(ClusterSurvey survey, Rule rule) throws IOException {
        Set<Integer> stopped = new TreeSet<>(members);
        stopped.forEach(id -> Surveys.member(survey, id)); // This fails if an id does not belong to a member.
        StopSafety now = rule.evaluate(id -> true);
        Map<Integer, String> unavailable = new TreeMap<>(now.unavailable());
        for (ClusterSurvey.Entry member : survey.members()) {
            if (member.status() == null) {
                unavailable.put(member.id(), "it " + CommandFailed.whyNoStatus(member.failure()));
            }
        }
        Map<Integer, String> unsafe = unsafe(survey, rule, stopped);
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeBooleanProperty("safe", unsafe.isEmpty());
                write(json, "unsafe", unsafe);
                write(json, "unavailable", unavailable);
                json.writeEndObject();
            });
        } else {
            output.line((unsafe.isEmpty() ? "safe to stop " : "NOT SAFE to stop ")
                    + (stopped.isEmpty() ? "one more of the members " + Surveys.ids(survey) : stopped));
            unsafe.forEach((id, why) -> output.line("   " + id + " must not be stopped: " + why));
            unavailable.forEach((id, why) -> output.line("   " + id + " is unavailable: " + why));
        }
        return unsafe.isEmpty() ? 0 : CommandFailed.FAILED;
    }

    /**
     * {@return the members that must not be stopped, with the reasons} Each member is evaluated on the assumption that
     * all other members in {@code stopped} have already stopped.
     */
    static Map<Integer, String> unsafe(ClusterSurvey survey, Rule rule, Set<Integer> stopped) {
        Map<Integer, String> unsafe = new TreeMap<>();
        for (int id : stopped.isEmpty() ? Surveys.ids(survey) : stopped) {
            StopSafety safety = rule.evaluate(other -> other == id || !stopped.contains(other));
            if (!safety.isSafeToStop(id)) {
                unsafe.put(id, safety.unsafe().getOrDefault(id, "no member's status confirms the current membership"));
            }
        }
        return unsafe;
    }

    private static void write(JsonGenerator json, String name, Map<Integer, String> reasons) {
        json.writeArrayPropertyStart(name);
        for (Map.Entry<Integer, String> each : reasons.entrySet()) {
            json.writeStartObject();
            json.writeNumberProperty("id", each.getKey());
            json.writeStringProperty("reason", each.getValue());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
