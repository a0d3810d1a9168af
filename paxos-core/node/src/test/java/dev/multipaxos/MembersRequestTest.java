package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that an invalid membership change is rejected on the caller's side. If such a request were sent, the receiving
 * member would close the connection.
 */
class MembersRequestTest {

    private final Members members = Members.by(request -> {
        throw new AssertionError("unexpected request: " + request);
    });

    private static void refused(Runnable call, String why) {
        assertThatThrownBy(call::run)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    @Test
    void an_id_must_be_positive() {
        refused(() -> members.add(0), "node id 0 must be positive");
        refused(() -> members.remove(-4), "node id -4 must be positive");
        refused(() -> members.replace(3, -1), "node id -1 must be positive");
    }

    @Test
    void a_change_with_more_than_64_nodes_is_rejected() {
        Set<Integer> many = IntStream.rangeClosed(1, 65).boxed().collect(Collectors.toSet());
        refused(() -> members.change(Set.of(), many), "at most 64 members, so a change cannot list 65 nodes");
        refused(() -> members.change(many, Set.of()), "at most 64 members, so a change cannot list 65 nodes");
    }

    @Test
    void quorums_must_be_positive() {
        refused(() -> members.withQuorums(0, 2), "quorums of 0 and 2 members must be positive");
        refused(() -> members.withQuorums(2, -1), "quorums of 2 and -1 members must be positive");
    }

    @Test
    void an_empty_or_contradictory_change_or_a_zero_deadline_is_rejected() {
        refused(() -> members.change(Set.of(), Set.of()), "must add or remove at least one node");
        refused(() -> members.replace(3, 3), "node 3 cannot be both removed and added");
        refused(() -> members.withDeadline(Duration.ZERO).add(4), "the deadline must be positive");
    }
}
