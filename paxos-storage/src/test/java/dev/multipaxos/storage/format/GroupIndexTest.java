package dev.multipaxos.storage.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.DurableStorage.GroupTrim;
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
        index.hold(0, 9, 9, 100);
        index.add(1, 200, 3, 12);
        index.hold(1, 12, 12, 300);

        assertThat(index.dropBefore(1, 1)).isTrue();

        assertThat(index.count).isEqualTo(1);
        assertThat(index.block)
                .as("numbered from 0 again, so that it cannot overflow")
                .startsWith(0);
        assertThat(index.bytes).startsWith(200);
        assertThat(index.slotFrom).startsWith(3);
        assertThat(index.slotTo).startsWith(12);
    }

    @Test
    void a_block_with_scattered_slots_has_few_entries_and_keeps_all_of_them_in_a_trim() {
        GroupIndex index = new GroupIndex();
        for (int block = 0; block < 100; block++) {
            index.add(block, 100, block + 1, block + 1);
        }
        for (long slot = 1_000; slot <= 50_000; slot += 1_000) {
            index.add(100, 100, slot, slot);
        }
        index.hold(1, 50_000, 50_000, 300);

        assertThat(index.dropBefore(100, 1)).isTrue();

        assertThat(index.count).isEqualTo(8);
        assertThat(index.slotFrom[0]).isEqualTo(1_000);
        assertThat(index.slotTo[7]).isEqualTo(50_000);
    }

    /** Corruption may be attributed to a group up to a position after the group's deletion. */
    @Test
    void a_deleted_group_needs_no_segment() {
        GroupIndex index = new GroupIndex();
        index.hold(1, 0, 0, 5_000);

        assertThat(index.firstNeeded(new TrimPoint(7, 4_000), 9)).isOne();
        assertThat(index.firstNeeded(new TrimPoint(GroupTrim.GONE, 4_000), 9)).isEqualTo(9);
    }
}
