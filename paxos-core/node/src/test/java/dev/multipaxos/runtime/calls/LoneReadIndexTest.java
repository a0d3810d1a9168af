package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LoneReadIndexTest {
    private final LoneReadIndex index = new LoneReadIndex();

    @Test
    void the_first_index_holds_from_its_execution_until_the_leader_has_company() {
        index.setAlone(true, 1);
        assertThat(index.isReachedBy(100)).isFalse();

        index.onConfirmed(1, 10);
        index.setAlone(true, 2);
        index.onConfirmed(2, 20);
        assertThat(index.isReachedBy(9)).isFalse();
        assertThat(index.isReachedBy(10)).isTrue();

        index.setAlone(false, 3);
        index.onConfirmed(3, 30);
        assertThat(index.isReachedBy(100)).isFalse();
    }

    @Test
    void an_index_that_was_requested_before_the_leader_was_alone_does_not_hold() {
        index.setAlone(true, 1);
        index.setAlone(false, 2);
        index.setAlone(true, 3);
        index.onConfirmed(1, 10);
        index.onConfirmed(2, 10);
        assertThat(index.isReachedBy(100)).isFalse();

        index.onConfirmed(3, 20);
        assertThat(index.isReachedBy(20)).isTrue();
    }
}
