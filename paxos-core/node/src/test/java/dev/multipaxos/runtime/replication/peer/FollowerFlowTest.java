package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FollowerFlowTest {
    private final FollowerFlow follower = new FollowerFlow(2, new LinkState(50, 250, 0), 250, 0);

    private void serve(long fromSlot) {
        follower.onRequest(0);
        follower.onResponse(fromSlot, 2_000);
        follower.onResponse(fromSlot + 5, 2_000);
    }

    /** Regression test for seed 166384933109272: a member waited forever for responses that it could not use. */
    @Test
    void a_member_that_gains_nothing_from_the_responses_is_no_longer_told_to_wait() {
        serve(76);
        serve(76);
        assertThat(follower.isWorthWaiting()).isTrue();

        for (int i = 0; i < 20; i++) {
            serve(76);
        }
        assertThat(follower.isWorthWaiting()).isFalse();

        serve(86);
        assertThat(follower.isWorthWaiting()).isTrue();
    }
}
