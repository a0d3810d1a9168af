package dev.multipaxos.storage.format;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the index that locates the slots of one group. */
class GroupIndexTest {

    /**
     * The index divides the journal into blocks. A later block may have lower slots, because a new leader proposes old
     * slots again.
     */
    @Test
    void blocks_that_remain_after_a_trim_keep_their_slot_ranges() {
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
