package dev.multipaxos.tools;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.RefusalTexts;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Finds the nodes that a survey omits because they are not members: learners, and nodes that are waiting for their
 * cluster. The requests run during the survey, so that a silent address does not cost a second timeout.
 */
final class NonMembers {

    private static final long GRACE_MILLIS = 500;

    /** A node that is not a member. The status of a node without an id has only the reason why it waits. */
    record Node(String address, NodeStatus status) {}

    private final Map<String, CompletableFuture<Optional<Node>>> requests = new LinkedHashMap<>();

    /** Requests the status at each address. */
    NonMembers(Operator operator, List<String> addresses) {
        for (String address : addresses) {
            requests.put(
                    address,
                    CompletableFuture.completedFuture(address)
                            .thenCompose(operator::status) // The survey reports a malformed address.
                            .thenApply(status -> Optional.of(new Node(address, status)))
                            .exceptionally(failure -> waiting(address, Waits.reason(address, failure))));
        }
    }

    private static Optional<Node> waiting(String address, String failure) {
        String reason = RefusalTexts.reasonForWaiting(failure);
        return reason == null
                ? Optional.empty()
                : Optional.of(new Node(
                        address, NodeStatus.builder().node(0).joining(reason).build()));
    }

    /** {@return the nodes at the given addresses, and at those of absent members, that are not among the members} */
    List<Node> besides(List<ClusterSurvey.Entry> members) {
        Stream<Optional<Node>> replacements = members.stream()
                .filter(member -> !requests.containsKey(member.reachedAt()))
                .map(member -> waiting(member.reachedAt(), member.failure()));
        requests.values()
                .forEach(request -> request.completeOnTimeout(Optional.empty(), GRACE_MILLIS, TimeUnit.MILLISECONDS));
        return Stream.concat(requests.values().stream().map(CompletableFuture::join), replacements)
                .flatMap(Optional::stream)
                .filter(node -> members.stream()
                        .noneMatch(member -> member.id() == node.status().node()))
                .toList();
    }
}
