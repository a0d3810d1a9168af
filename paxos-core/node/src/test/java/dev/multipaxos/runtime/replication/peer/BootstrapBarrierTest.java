package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosException.StorageRefused.Reason;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.Hello.Cause;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BootstrapBarrierTest {

    private static final long STORAGE = 0xa1;
    private static final ControlMessage.PinReply KNOWN = new ControlMessage.PinReply(STORAGE);
    private static final long ASK_NANOS = 50;

    private final List<Integer> asked = new ArrayList<>();

    /**
     * Creates the bootstrap barrier of node 1 in a cluster with the given number of initial members. The barrier keeps
     * the node from voting until its storage is confirmed. The storage is confirmed once enough of the other initial
     * members have recorded the id of the node's data directory.
     */
    private BootstrapBarrier wait(int founders, boolean confirmed) {
        List<InitialMember> members = IntStream.rangeClosed(1, founders)
                .mapToObj(node -> new InitialMember(node, "host:" + node))
                .toList();
        int majority = founders / 2 + 1;
        BootstrapConfig founding =
                new BootstrapConfig(1, 1_024, 1 << 20, 4 << 20, "majority", majority, majority, members);
        NodeIdentity identity = NodeIdentity.of(1, founding, BootstrapConfigCodec.encode(founding), STORAGE, 1, 1);
        return new BootstrapBarrier(identity, asked::add, confirmed, ASK_NANOS, 0);
    }

    private static Hello.Refusal refusal(Cause cause) {
        return new Hello.Refusal(1, "refused by node 2", new Hello.Exclusion(cause, 9, 1, STORAGE, 1));
    }

    @Test
    void a_majority_of_the_other_initial_members_must_acknowledge_the_storage() {
        int[] needed = {0, 0, 1, 2, 2, 3, 3, 4};
        for (int founders = 1; founders <= 7; founders++) {
            BootstrapBarrier wait = wait(founders, false);
            int said = 0;
            while (!wait.isDone()) {
                said++;
                if (wait.agrees(said + 1, KNOWN)) {
                    assertThat(wait.isDone()).as("before the record is durable").isFalse();
                    assertThat(wait.awaited()).as("a crash would undo the wait").isNotEmpty();
                    wait.confirmed();
                }
            }
            assertThat(said).as("with %d initial members", founders).isEqualTo(needed[founders]);
            assertThat(wait.awaited()).isEmpty();
            assertThat(wait.record()).isEqualTo(new BootstrapConfirmedRecord(STORAGE));
        }
    }

    @Test
    void an_acknowledgement_counts_once_per_initial_member_and_only_for_this_storage() {
        BootstrapBarrier wait = wait(3, false);
        assertThat(wait.agrees(2, new ControlMessage.PinReply(0xff))).isFalse();
        assertThat(wait.awaited()).containsExactly(2, 3);
        assertThat(wait.agrees(2, KNOWN)).isFalse();
        assertThat(wait.agrees(2, KNOWN)).isFalse();
        assertThat(wait.agrees(1, KNOWN)).as("the node's own acknowledgement").isFalse();
        assertThat(wait.agrees(9, KNOWN)).as("node 9 is not an initial member").isFalse();
        assertThat(wait.awaited()).containsExactly(3);
        assertThat(wait.agrees(3, KNOWN)).isTrue();
        assertThat(wait.agrees(3, KNOWN)).as("the record is written once").isFalse();
    }

    @Test
    void the_request_is_repeated_to_members_that_have_not_responded_until_a_majority_has() {
        BootstrapBarrier wait = wait(4, false);
        wait.sendRequests(ASK_NANOS - 1);
        assertThat(asked).isEmpty();
        wait.sendRequests(ASK_NANOS);
        wait.sendRequests(ASK_NANOS + 1);
        assertThat(asked).containsExactly(2, 3, 4);
        wait.agrees(3, KNOWN);
        wait.sendRequests(2 * ASK_NANOS);
        assertThat(asked).containsExactly(2, 3, 4, 2, 4);
        wait.agrees(4, KNOWN);
        wait.sendRequests(3 * ASK_NANOS);
        wait.confirmed();
        wait.sendRequests(4 * ASK_NANOS);
        assertThat(asked).hasSize(5);
    }

    @Test
    void a_member_is_asked_at_once_only_while_its_acknowledgement_is_needed() {
        BootstrapBarrier wait = wait(4, false);
        wait.request(2);
        wait.agrees(2, KNOWN);
        wait.request(2);
        wait.request(9);
        wait.agrees(3, KNOWN);
        wait.request(4);
        assertThat(asked).containsExactly(2);
    }

    @Test
    void a_confirmed_storage_sends_no_requests() {
        BootstrapBarrier wait = wait(3, true);
        wait.request(2);
        wait.sendRequests(10 * ASK_NANOS);
        assertThat(asked).isEmpty();
        assertThat(wait.isDone()).isTrue();
        assertThat(wait.awaited()).isEmpty();
    }

    @Test
    void a_refusal_for_a_different_storage_id_stops_the_node_only_if_the_local_storage_id_is_unconfirmed() {
        StorageRefused refused = Objects.requireNonNull(wait(3, false).judge(refusal(Cause.ANOTHER_STORAGE)));
        assertThat(refused.reason()).isEqualTo(Reason.LOST_MEMORY);
        assertThat(refused)
                .hasMessageContaining("node 1 has lost its data, or was started twice")
                .hasMessageContaining("refused by node 2");
        assertThat(wait(3, true).judge(refusal(Cause.ANOTHER_STORAGE))).isNull();
    }

    @Test
    void a_stale_data_directory_stops_the_node_whether_or_not_it_was_confirmed() {
        for (boolean confirmed : new boolean[] {false, true}) {
            StorageRefused refused = Objects.requireNonNull(wait(3, confirmed).judge(refusal(Cause.OLD_COPY)));
            assertThat(refused.reason()).isEqualTo(Reason.OLD_COPY);
            assertThat(refused)
                    .hasMessageContaining("old copy")
                    .hasMessageContaining("Start the node with the original");
        }
    }

    @Test
    void a_joined_node_whose_id_is_taken_stops_and_the_error_advises_a_new_id() {
        BootstrapConfig founding = HeapSnapshots.FOUNDING;
        NodeIdentity joined = NodeIdentity.of(4, founding, BootstrapConfigCodec.encode(founding), STORAGE, 1, 1);
        BootstrapBarrier wait = new BootstrapBarrier(joined, asked::add, true, ASK_NANOS, 0);
        assertThat(wait.judge(refusal(Cause.ANOTHER_STORAGE)))
                .hasMessageContaining("node id 4 belongs to a member on another machine")
                .hasMessageContaining("a new id");
    }
}
