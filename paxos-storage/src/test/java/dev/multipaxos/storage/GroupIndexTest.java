package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Where the slots of one group are. */
class GroupIndexTest {

    /** A new leader proposes old slots again, so a later block may begin with a lower slot. */
    @Test
    void the_blocks_that_a_trim_leaves_keep_their_own_slots() {
        GroupIndex index = new GroupIndex();
        index.add(0, 100, 7, 9);
        index.hold(0, 9, 100);
        index.add(1, 200, 3, 12);
        index.hold(1, 12, 300);

        assertThat(index.dropBefore(1, 1)).isTrue();

        assertThat(index.count).isEqualTo(1);
        assertThat(index.block).startsWith(1);
        assertThat(index.bytes).startsWith(200);
        assertThat(index.slotFrom).startsWith(3);
        assertThat(index.slotTo).startsWith(12);
    }
}
