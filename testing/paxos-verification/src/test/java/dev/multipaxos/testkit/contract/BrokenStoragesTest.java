package dev.multipaxos.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayDeque;
import java.util.Deque;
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
    void a_storage_that_opens_for_another_node_is_caught() {
        assertThat(Contract.failuresOf(OpensForAnyNode.class))
                .containsOnlyKeys("open_rejects_another_node_or_founding_record_without_side_effects");
    }
}
