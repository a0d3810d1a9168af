package dev.multipaxos.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Checks that the contract (the test suite for storage implementations) detects broken implementations. Each broken
 * implementation has one bug.
 */
class BrokenStoragesTest {

    /** Runs the contract on an in-memory storage implementation that has a bug. */
    abstract static class Broken extends DurableStorageContract {
        private final Function<MemoryStorage, DurableStorage> broken;

        Broken(Function<MemoryStorage, DurableStorage> broken) {
            this.broken = broken;
        }

        @Override
        protected StoragePlace newPlace() {
            return new StoragePlace() {
                private MemoryStorage disk = new MemoryStorage();
                private DurableStorage storage = broken.apply(disk);

                @Override
                public DurableStorage storage() {
                    return storage;
                }

                @Override
                public void crash() {
                    disk = disk.crash();
                    storage = broken.apply(disk);
                }

                @Override
                public void breakDevice() {
                    disk.fail("the device is gone");
                }
            };
        }
    }

    static class NotBroken extends Broken {
        NotBroken() {
            super(ForwardingStorage::new);
        }
    }

    static class ForgetsTheTail extends Broken {
        ForgetsTheTail() {
            super(disk -> new ForwardingStorage(disk) {
                private final Deque<Appended> held = new ArrayDeque<>();

                record Appended(int group, int kind, long from, long to, Bytes head, Bytes body) {}

                @Override
                public void append(
                        int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
                        throws StorageException {
                    if (!held.isEmpty()) {
                        Appended next = held.remove();
                        super.append(next.group, next.kind, next.from, next.to, round, node, next.head, next.body);
                    }
                    held.add(new Appended(group, kind, from, to, head, body));
                }
            });
        }
    }

    static class LosesTheHead extends Broken {
        LosesTheHead() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public void append(
                        int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
                        throws StorageException {
                    super.append(group, kind, from, to, round, node, Bytes.EMPTY, body);
                }
            });
        }
    }

    static class TakesTheWholeArray extends Broken {
        TakesTheWholeArray() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public void append(
                        int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
                        throws StorageException {
                    super.append(group, kind, from, to, round, node, head, Bytes.wrap(body.array()));
                }
            });
        }
    }

    static class WritesIntoTheCallersArray extends Broken {
        WritesIntoTheCallersArray() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public void append(
                        int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
                        throws StorageException {
                    super.append(group, kind, from, to, round, node, head, body);
                    if (body.length() > 0) {
                        body.array()[body.offset()]++;
                    }
                }
            });
        }
    }

    static class TriesAgainAfterAFailure extends Broken {
        TriesAgainAfterAFailure() {
            super(disk -> new ForwardingStorage(disk) {
                private boolean failed;

                @Override
                public void append(
                        int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
                        throws StorageException {
                    if (!failed) {
                        super.append(group, kind, from, to, round, node, head, body);
                    }
                }

                @Override
                public void sync() throws StorageException {
                    if (!failed) {
                        failed = true;
                        super.sync();
                        failed = false;
                    }
                }
            });
        }
    }

    static class ReportsMoreThanItRead extends Broken {
        ReportsMoreThanItRead() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
                        throws StorageException {
                    return Math.max(super.read(group, slotFrom, slotTo, maxBytes, visitor), slotTo);
                }
            });
        }
    }

    static class ReadsTheWrongWay extends Broken {
        ReadsTheWrongWay() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
                        throws StorageException {
                    Deque<StoredRecord> found = new ArrayDeque<>();
                    long readTo = super.read(
                            group,
                            slotFrom,
                            slotTo,
                            maxBytes,
                            (g, k, from, to, body) -> found.push(new StoredRecord(g, k, from, to, body)));
                    for (StoredRecord record : found) {
                        try {
                            visitor.record(
                                    record.group(), record.kind(), record.slotFrom(), record.slotTo(), record.body());
                        } catch (java.io.IOException e) {
                            throw new AssertionError(e);
                        }
                    }
                    return readTo;
                }
            });
        }
    }

    static class OpensForAnyNode extends Broken {
        OpensForAnyNode() {
            super(disk -> new ForwardingStorage(disk) {
                private int owner;

                @Override
                public Identity open(int node, Bytes foundingRecord) throws StorageException {
                    owner = owner == 0 ? node : owner;
                    return super.open(owner, foundingRecord);
                }
            });
        }
    }

    static class CountsRecords extends Broken {
        CountsRecords() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public long durablePosition() {
                    return records(disk).size();
                }
            });
        }
    }

    /** Reports the end of its last record, like {@code SELECT max(position)}, which is wrong only without records. */
    static class RecomputesThePosition extends Broken {
        RecomputesThePosition() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public long durablePosition() {
                    return records(disk).isEmpty() ? 0 : super.durablePosition();
                }
            });
        }
    }

    /** Hides each record whose first slot has been trimmed. */
    static class TrimsBySlotFrom extends Broken {
        TrimsBySlotFrom() {
            super(disk -> new ForwardingStorage(disk) {
                @Override
                public void replay(RecordVisitor visitor) throws StorageException {
                    super.replay((group, kind, from, to, body) -> {
                        if (from == to || from > trimmedUpTo(group)) {
                            visitor.record(group, kind, from, to, body);
                        }
                    });
                }
            });
        }
    }

    private static List<StoredRecord> records(MemoryStorage disk) {
        try {
            return StorageBench.replay(disk);
        } catch (StorageException e) {
            throw new AssertionError(e);
        }
    }

    /** Runs the contract on a storage without fsync. Its unsynced records stand for the operating system's cache. */
    abstract static class WithoutFsync extends DurableStorageContract {
        private final BooleanSupplier cacheSurvives;

        WithoutFsync(BooleanSupplier cacheSurvives) {
            this.cacheSurvives = cacheSurvives;
        }

        @Override
        protected StoragePlace newPlace() {
            return new StoragePlace() {
                private MemoryStorage disk = new MemoryStorage();

                @Override
                public DurableStorage storage() {
                    return new ForwardingStorage(disk) {
                        @Override
                        public void sync() {}
                    };
                }

                @Override
                public void crash() throws StorageException {
                    if (cacheSurvives.getAsBoolean()) {
                        disk.sync();
                    }
                    disk = disk.crash();
                }
            };
        }
    }

    static class WithoutFsyncWhenTheProcessEnds extends WithoutFsync {
        WithoutFsyncWhenTheProcessEnds() {
            super(() -> true);
        }
    }

    static class WithoutFsyncWhenThePowerFails extends WithoutFsync {
        WithoutFsyncWhenThePowerFails() {
            super(new SplittableRandom(1)::nextBoolean);
        }
    }

    static class WithoutCrashes extends DurableStorageContract {
        @Override
        protected StoragePlace newPlace() {
            return MemoryStorage::new;
        }
    }

    @Test
    void the_unmodified_storage_passes_the_contract() {
        assertThat(Contract.failuresOf(NotBroken.class)).isEmpty();
    }

    @Test
    void a_storage_that_forgets_the_last_record_when_it_syncs_is_caught() {
        assertThat(Contract.failuresOf(ForgetsTheTail.class))
                .containsKey("a_crash_keeps_synced_records_and_loses_only_a_suffix")
                .containsEntry(
                        "close_keeps_synced_records_and_loses_only_a_suffix",
                        "sync: makes all appended records durable; records lost: 1");
    }

    @Test
    void a_storage_that_drops_the_head_or_ignores_the_bounds_of_the_body_is_caught() {
        String test = "replay_concatenates_heads_and_bodies_of_any_size";
        assertThat(Contract.failuresOf(LosesTheHead.class)).containsKey(test);
        assertThat(Contract.failuresOf(TakesTheWholeArray.class)).containsKey(test);
    }

    @Test
    void a_storage_that_writes_into_the_callers_array_is_caught() {
        assertThat(Contract.failuresOf(WritesIntoTheCallersArray.class))
                .containsKey("the_storage_does_not_modify_the_callers_buffers");
    }

    @Test
    void a_storage_that_keeps_working_after_a_failure_is_caught() {
        assertThat(Contract.failuresOf(TriesAgainAfterAFailure.class))
                .containsOnlyKeys("after_a_failure_every_write_throws_the_same_error_and_no_record_becomes_durable");
    }

    @Test
    void a_storage_that_reports_more_slots_than_it_has_read_is_caught() {
        assertThat(Contract.failuresOf(ReportsMoreThanItRead.class)).containsKey("read_reports_an_empty_result");
    }

    @Test
    void a_storage_that_reads_the_newest_record_first_is_caught() {
        assertThat(Contract.failuresOf(ReadsTheWrongWay.class))
                .containsKey("the_latest_record_of_a_slot_is_visited_last");
    }

    @Test
    void a_storage_that_counts_its_position_in_records_is_caught() {
        assertThat(Contract.failureOf(CountsRecords.class, "the_durable_position_counts_bytes"))
                .startsWith("durablePosition: is measured in bytes");
    }

    @Test
    void a_storage_that_recomputes_its_position_from_its_records_is_caught() {
        assertThat(Contract.failureOf(
                        RecomputesThePosition.class,
                        "the_durable_position_survives_a_trim_of_all_records_and_a_restart"))
                .startsWith("durablePosition: never decreases, so it cannot be computed from the records");
    }

    @Test
    void a_storage_that_trims_by_the_first_slot_of_a_record_is_caught() {
        assertThat(Contract.failureOf(
                        TrimsBySlotFrom.class, "trim_keeps_a_record_whose_last_slot_is_after_the_trim_point"))
                .startsWith("trim: keeps a record whose slotTo is above upTo");
    }

    private static final String CRASH = "a_crash_keeps_synced_records_and_loses_only_a_suffix";
    private static final String FSYNC = "fsync_is_tested_by_crashes_that_lose_a_random_part_of_the_unsynced_data";

    @Test
    void a_storage_without_fsync_is_caught_if_a_crash_loses_the_cache() {
        assertThat(Contract.failureOf(WithoutFsyncWhenThePowerFails.class, CRASH))
                .startsWith("sync: makes all appended records durable");
        assertThat(Contract.abortOf(WithoutFsyncWhenThePowerFails.class, FSYNC)).isEmpty();
    }

    @Test
    void the_report_says_that_fsync_is_not_proved_if_no_crash_loses_the_cache() {
        assertThat(Contract.abortOf(WithoutFsyncWhenTheProcessEnds.class, CRASH))
                .as("the crash test passes")
                .isEmpty();
        assertThat(Contract.abortOf(WithoutFsyncWhenTheProcessEnds.class, FSYNC).orElseThrow())
                .contains("fsync is not proved: every crash kept the same records");
        assertThat(Contract.abortOf(WithoutCrashes.class, FSYNC).orElseThrow())
                .contains("fsync is not proved: this location cannot simulate a power loss");
    }

    @Test
    void a_storage_that_opens_for_another_node_is_caught() {
        assertThat(Contract.failuresOf(OpensForAnyNode.class))
                .containsOnlyKeys("open_rejects_another_node_or_founding_record_without_side_effects");
    }
}
