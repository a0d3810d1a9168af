package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Lost;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.format.JournalFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests which segments are retained when several groups are trimmed together, or when one group is trimmed repeatedly.
 * To <i>copy</i> a group means to append a new copy of each record that the group still needs.
 */
class TrimGroupsTest extends SmallSegments {
    private long start(int segment) throws IOException {
        return JournalFiles.header(disk, JournalFiles.segment(disk, segment)).logicalStart();
    }

    private List<Long> slots(int group) throws StorageException {
        List<Long> slots = new ArrayList<>();
        storage.read(group, 1, slot, Long.MAX_VALUE, (of, kind, from, to, body) -> slots.add(from));
        return slots;
    }

    private void copiedFrom(long position) throws StorageException {
        storage.trimGroups(List.of(new GroupTrim(1, 0, 0, position)), 0);
    }

    @Test
    void a_copied_group_retains_no_segment_that_ends_at_or_before_the_copy() throws Exception {
        write(1, 9);
        long third = start(2);
        long fourth = start(3);
        copiedFrom(third - 1);
        assertThat(slots(1)).startsWith(3L);
        copiedFrom(fourth);
        assertThat(slots(1)).containsExactly(7L, 8L, 9L);
    }

    @Test
    void copying_one_group_frees_no_segment_that_another_group_needs() throws Exception {
        write(1, 2);
        write(2, 1);
        write(1, 4);
        long end = storage.durablePosition();
        storage.trimGroups(List.of(new GroupTrim(1, 0, 0, end), new GroupTrim(3, 0, 0, end)), 0);
        assertThat(slots(2)).containsExactly(3L);
        assertThat(slots(1)).containsExactly(4L, 5L, 6L, 7L);
    }

    /** Writes a record without a slot, declares the group's earlier records obsolete, and deletes none of them. */
    private Stored restate(int group) throws StorageException {
        long from = storage.durablePosition();
        Stored copy = Stored.of(group, 0, 100);
        copy.appendTo(storage);
        storage.trim(group, slot, from, Long.MAX_VALUE);
        return copy;
    }

    /** The lost copy of the promise lay among slots that are trimmed, so those slots alone would not keep the gap. */
    @Test
    void the_evidence_of_a_lost_promise_stays_until_its_group_has_restated_it() throws Exception {
        write(1, 1);
        restate(1);
        write(2, 4);
        disk.remove(JournalFiles.segment(disk, 0));
        Lost lost = new Lost(1, 1, 1, 5, Fixture.NODE);
        assertThat(restartToleratingCorruption().lost).contains(lost);

        trim(2, slot);
        assertThat(restartToleratingCorruption().lost).contains(lost);

        restate(1);
        storage.trimGroups(List.of(), 0);
        assertThat(restartToleratingCorruption().lost).isEmpty();
    }

    @Test
    void an_older_copy_stays_while_the_copy_that_replaced_it_is_lost() throws Exception {
        Stored older = restate(1);
        write(2, 3);
        restate(1);
        write(2, 4);
        disk.remove(JournalFiles.segment(disk, 1));
        assertThat(restartToleratingCorruption().found).containsOnlyOnce(older);

        trim(2, slot);
        assertThat(restartToleratingCorruption().found).containsOnlyOnce(older);

        long end = storage.durablePosition();
        storage.trimGroups(List.of(new GroupTrim(1, slot, end, 0)), 0);
        assertThat(restartToleratingCorruption().found).doesNotContain(older);
    }

    /** Group 1 is removed. Group 2 is only trimmed, so it keeps its trim point even if none of its records remain. */
    @Test
    void the_trim_point_of_a_removed_group_is_forgotten_after_its_last_record_is_deleted() throws Exception {
        write(1, 1);
        write(2, 1);
        write(3, 3);
        long end = storage.durablePosition();
        storage.trimGroups(List.of(new GroupTrim(1, GroupTrim.GONE, end, 0)), 0);
        storage.trimGroups(List.of(new GroupTrim(2, 2, end, 0)), 0);
        assertThat(storage.trimmedUpTo(1)).isEqualTo(GroupTrim.GONE);
        storage.trimGroups(List.of(), 0);
        assertThat(storage.trimmedUpTo(1)).isZero();
        assertThat(storage.trimmedUpTo(2)).isEqualTo(2);
    }

    /** A trim can ask to retain a number of bytes at the end of the journal, even if they are obsolete. */
    @Test
    void a_multi_group_trim_retains_exactly_the_requested_bytes_and_overrides_earlier_requests() throws Exception {
        write(1, 5);
        long behindTheFirst = storage.durablePosition() - start(1);
        storage.trim(1, 5, storage.durablePosition(), Long.MAX_VALUE);
        storage.trimGroups(List.of(), behindTheFirst + 1);
        assertThat(slots(1)).startsWith(1L);
        storage.trimGroups(List.of(), behindTheFirst);
        assertThat(slots(1)).startsWith(3L);
    }

    @Test
    void a_record_without_a_slot_retains_its_segment_after_earlier_segments_are_deleted() throws Exception {
        write(1, 3);
        Stored promise = new Stored(1, 3, 0, 0, Bytes.utf8("a promise"));
        promise.appendTo(storage);
        write(1, 4);
        storage.trim(1, 2, 0, 0);
        storage.trim(1, 7, 0, 0);
        assertThat(restart()).contains(promise);
    }

    @Test
    void a_trim_of_group_0_is_refused() {
        assertThatIllegalArgumentException().isThrownBy(() -> trim(0, 1));
    }
}
