package dev.multipaxos.runtime.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.client.ClientMessage.Operate;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Task;
import org.junit.jupiter.api.Test;

/** Tests the export of snapshots to operators. The test controls the clock. */
class SnapshotExporterTest {
    private static final long SECOND = 1_000_000_000;

    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final SnapshotStore.Id id = store.put(7, new byte[5_000]);
    private final Throttle throttle = new Throttle(1_000, 0);
    private final SnapshotExporter copies = new SnapshotExporter(1, store, throttle, 1_000);

    private Operate part(int maxBytes) {
        return new Operate(1, Task.SNAPSHOT_PART, 0, id.slot(), id.bytes(), id.checksum(), 0, maxBytes);
    }

    @Test
    void an_export_throttled_by_peer_transfers_stays_open_while_it_is_polled() {
        throttle.take(60_000); // A transfer to a peer uses a full minute of the permitted bandwidth.
        for (int second = 1; second < 60; second += 20) {
            assertThat(copies.answer(part(100), second * SECOND).status()).isEqualTo(Status.OVERLOADED);
            copies.step(second * SECOND);
        }
        assertThat(store.openReaders).isOne();
        assertThat(copies.answer(part(100), 61 * SECOND).body().length()).isEqualTo(100);

        copies.step(91 * SECOND);
        assertThat(store.openReaders).isZero();
        assertThat(copies.dueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_request_for_zero_bytes_returns_one_byte_instead_of_failing() {
        assertThat(copies.answer(part(0), 0).body().length()).isOne();
    }

    @Test
    void finished_or_unused_exports_do_not_delay_the_next_export() {
        assertThat(copies.answer(part(100), 0).status()).isEqualTo(Status.OK); // This export stays active.
        for (int slot = 10; slot < 30; slot++) {
            SnapshotStore.Id next = store.put(slot, new byte[8]);
            assertThat(copies.answer(new Operate(Task.SNAPSHOT, 0, slot), slot * SECOND)
                            .status())
                    .isEqualTo(Status.OK);
            if (slot >= 20) {
                Operate whole = new Operate(1, Task.SNAPSHOT_PART, 0, slot, next.bytes(), next.checksum(), 0, 100);
                assertThat(copies.answer(whole, slot * SECOND).status()).isEqualTo(Status.OK);
            }
        }
        assertThat(store.openReaders).isEqualTo(4);
        assertThat(copies.answer(part(100), 30 * SECOND).status()).isEqualTo(Status.OK);
    }

    @Test
    void an_export_is_rate_limited() {
        assertThat(copies.answer(part(1_000), 0).status()).isEqualTo(Status.OK);
        assertThat(copies.answer(part(1_000), SECOND / 2).status()).isEqualTo(Status.OVERLOADED);
        assertThat(copies.answer(part(1_000), SECOND).status()).isEqualTo(Status.OK);
    }
}
