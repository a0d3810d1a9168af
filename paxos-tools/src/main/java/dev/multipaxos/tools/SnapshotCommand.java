package dev.multipaxos.tools;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.GroupListing;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.PeerText;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code paxos snapshot}. */
@Command(
        name = "snapshot",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Makes members take a snapshot, one member at a time, and waits until each snapshot is durable. A host takes a snapshot of each of its groups, unless --group selects one.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} snapshot 2 --at db1:7001,db2:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init", "FieldMayBeFinal"}) // picocli sets the fields
final class SnapshotCommand implements Callable<Integer> {

    /** The number of groups of one host that are asked for a snapshot at the same time. */
    private static final int GROUPS_AT_ONCE = 256;

    @Parameters(
            arity = "0..*",
            paramLabel = "MEMBER",
            split = ",",
            description = "the ids of the members; for hosts, the default is all")
    private List<Integer> members = List.of();

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    SnapshotCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.onTarget(target -> {
            if (members.isEmpty() && !target.isHosts()) {
                throw new CommandFailed(
                        CommandFailed.USAGE, "specify the ids of the members, for example 'snapshot 1,2'");
            }
            ClusterSurvey survey = target.operator()
                    .survey(cluster.addresses(), id -> members.isEmpty() || members.contains(target.id(id)));
            List<ClusterSurvey.Entry> selected = members.isEmpty()
                    ? survey.members().stream()
                            .filter(member -> !isWitness(member))
                            .toList()
                    : members.stream()
                            .map(id -> Surveys.member(survey, target, id))
                            .toList();
            selected.forEach(Surveys::reached); // Check all members before taking any snapshot.
            for (ClusterSurvey.Entry member : selected) {
                if (target.isHosts() && isWitness(member)) {
                    throw new CommandFailed(
                            CommandFailed.FAILED,
                            target.name(member.id())
                                    + " is a witness, which has no state to take a snapshot of. It fetches the snapshots of the leaders when it needs them");
                }
            }
            boolean isComplete = true;
            for (ClusterSurvey.Entry member : selected) {
                long slot = take(target, member.id(), member.reachedAt());
                if (target.isWholeHostCluster()) {
                    isComplete &= takeForAllGroups(target.operator(), member.id(), member.reachedAt(), slot);
                } else {
                    printResult(target, member.id(), slot);
                }
            }
            return isComplete ? 0 : CommandFailed.FAILED;
        });
    }

    private static boolean isWitness(ClusterSurvey.Entry member) {
        NodeStatus status = member.status();
        return status != null && status.membership().isWitness();
    }

    private static long take(Target target, int member, String address) {
        try {
            return target.operator().snapshot(address).join();
        } catch (CompletionException e) {
            throw new CommandFailed(
                    CommandFailed.FAILED,
                    target.name(member) + " failed to take a snapshot" + target.ofGroup() + ": "
                            + Waits.reason(address, e));
        }
    }

    /** Takes a snapshot of each group on a host, and continues after a failure. {@return whether all succeeded} */
    private boolean takeForAllGroups(Operator operator, int host, String address, long catalogSlot) throws IOException {
        GroupListing listing = operator.listGroups(address).join();
        // A group whose log is empty has nothing to put in a snapshot.
        List<String> names = listing.groups().stream()
                .filter(group -> group.replica() != null
                        && (group.replica().chosenUpTo() > 0 || group.replica().failure() != null))
                .map(GroupInfo::name)
                .toList();
        Map<String, String> failures = new ConcurrentSkipListMap<>();
        Semaphore window = new Semaphore(GROUPS_AT_ONCE);
        for (String name : names) {
            window.acquireUninterruptibly();
            CompletableFuture<?> unused = operator.group(name).snapshot(address).whenComplete((slot, failure) -> {
                if (failure != null) {
                    failures.put(name, Waits.reason(address, failure));
                }
                window.release();
            });
        }
        window.acquireUninterruptibly(GROUPS_AT_ONCE);
        int taken = names.size() - failures.size();
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberProperty("member", host);
                json.writeNumberProperty("slot", catalogSlot);
                json.writeNumberProperty("groups", taken);
                json.writeArrayPropertyStart("failed");
                for (Map.Entry<String, String> failure : failures.entrySet()) {
                    json.writeStartObject();
                    json.writeStringProperty("group", failure.getKey());
                    json.writeStringProperty("reason", failure.getValue());
                    json.writeEndObject();
                }
                json.writeEndArray();
                json.writeBooleanProperty("complete", listing.complete() && failures.isEmpty());
                json.writeEndObject();
            });
        } else {
            output.line("host " + host + " has snapshots of the catalog and of " + taken
                    + (taken == 1 ? " group" : " groups"));
            failures.forEach((name, why) -> output.line("   no snapshot of " + PeerText.quoted(name) + ": " + why));
            if (!listing.complete()) {
                output.line("   the groups that this client may not operate were skipped");
            }
        }
        return listing.complete() && failures.isEmpty();
    }

    private void printResult(Target target, int member, long slot) throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberProperty("member", target.id(member));
                json.writeNumberProperty("slot", slot);
                json.writeEndObject();
            });
        } else {
            output.line(target.name(member) + " has a snapshot" + target.ofGroup() + " up to slot " + slot);
        }
    }
}
