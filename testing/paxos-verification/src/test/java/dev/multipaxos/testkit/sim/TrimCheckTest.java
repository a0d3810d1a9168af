package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TrimCheckTest {
    private static final Ballot BALLOT = new Ballot(3, 2);
    private static final int GROUP = 7;
    private static final int FILLER = 8;

    private final SimulatedDisk disk = new SimulatedDisk("disk");
    private final List<AssertionError> found = new ArrayList<>();
    private final SplittableRandom ids = new SplittableRandom(1);
    private DurableStorage storage;

    private void start() throws StorageException {
        FileStorage files =
                FileStorage.on(disk, Runnable::run, ids::nextLong).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
        storage = new TrimCheck(files, disk, found::add);
        storage.open(1, Bytes.utf8("members"));
        storage.replay((group, kind, slotFrom, slotTo, body) -> {});
    }

    @BeforeEach
    void promiseInASealedSegment() throws StorageException {
        start();
        append(new Record.Promised(BALLOT), 0);
        for (int slot = 1; slot <= 4; slot++) {
            storage.append(FILLER, RecordCodec.STATE, slot, slot, 0, 0, Bytes.EMPTY, Bytes.wrap(new byte[3_000]));
        }
        storage.trim(FILLER, 4, 0, 0);
        assertThat(found).isEmpty();
    }

    @AfterEach
    void close() {
        storage.close();
    }

    private void append(Record record, long slot) throws StorageException {
        storage.append(
                GROUP,
                RecordCodec.kind(record),
                slot,
                slot,
                BALLOT.round(),
                BALLOT.node(),
                RecordCodec.head(record),
                Bytes.EMPTY);
    }

    @Test
    void a_trim_that_deletes_the_only_record_of_a_promise_is_a_violation() throws StorageException {
        storage.trim(GROUP, 0, storage.durablePosition(), 0);

        assertThat(found).singleElement().asString().contains("trimming", "the promise 3.2 of group 7");
    }

    @Test
    void a_vote_in_a_trimmed_slot_does_not_keep_the_promise() throws StorageException {
        append(new Record.Accepted(5, BALLOT, Value.NO_OP), 5);
        storage.trim(GROUP, 4, storage.durablePosition(), 0);
        assertThat(found).isEmpty();

        storage.trim(GROUP, 5, 0, 0);
        assertThat(found).hasSize(1);
    }

    @Test
    void a_copy_keeps_the_promise() throws StorageException {
        long from = storage.durablePosition();
        append(new Record.Promised(BALLOT), 0);
        storage.trim(GROUP, 0, from, 0);

        assertThat(found).isEmpty();
    }

    @Test
    void a_removed_group_needs_no_promise_even_if_a_restart_has_found_its_records() throws StorageException {
        storage.trimGroups(List.of(new GroupTrim(GROUP, GroupTrim.GONE, storage.durablePosition(), 0)), Long.MAX_VALUE);
        storage.close();
        start();
        storage.trimGroups(List.of(), 0);
        storage.trimGroups(List.of(), 0);

        assertThat(storage.trimmedUpTo(GROUP)).isZero();
        assertThat(found).isEmpty();
    }
}
