package dev.multipaxos.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RoomTest {
    @Test
    void the_budget_is_full_at_either_limit_and_a_rejected_request_uses_none_of_it() {
        Room room = new Room(3, 100);
        assertThat(room.enter(2, 60)).isTrue();
        assertThat(room.enter(2, 1)).isFalse();
        assertThat(room.enter(1, 41)).isFalse();
        assertThat(room.enter(1, 40)).isTrue();
        assertThat(room.count()).isEqualTo(3);
        assertThat(room.bytes()).isEqualTo(100);
    }
}
