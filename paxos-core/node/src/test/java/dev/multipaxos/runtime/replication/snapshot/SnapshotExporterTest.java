package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Lease;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the export of snapshots to operators. The test controls the clock. */
class SnapshotExporterTest {
    private static final long SECOND = 1_000_000_000;
    private static final Lease WITH_LOG = new Lease(1, true);

    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final SnapshotStore.Id id = store.put(7, new byte[5_000]);
    private final Throttle throttle = new Throttle(1_000, 0);
    private final BackupLeases leases = new BackupLeases();
    private final AtomicInteger releases = new AtomicInteger();
    private final List<SnapshotStore.Id> copied = new ArrayList<>();
    private final SnapshotExporter copies =
            new SnapshotExporter(1, store, throttle, 1_000, leases, releases::incrementAndGet, copied::add);

    private AdminRequest part(int maxBytes) {
        return part(id, 0, maxBytes);
    }

    private static AdminRequest part(SnapshotStore.Id of, long offset, int maxBytes) {
        return new AdminRequest(AdminRequest.builder(Task.SNAPSHOT_PART)
                .setSlot(of.slot())
                .setBytes(of.bytes())
                .setChecksum(of.checksum())
                .setOffset(offset)
                .setMaxBytes(maxBytes));
    }

    @Test
    void an_export_throttled_by_peer_transfers_stays_open_while_it_is_polled() {
        throttle.take(60_000); // A transfer to a peer uses a full minute of the permitted bandwidth.
        for (int second = 1; second < 60; second += 20) {
            assertThat(copies.handle(part(100), second * SECOND).status()).isEqualTo(Status.OVERLOADED);
            copies.step(second * SECOND);
        }
        assertThat(store.openReaders).isOne();
        assertThat(copies.handle(part(100), 61 * SECOND).body().length()).isEqualTo(100);

        copies.step(91 * SECOND);
        assertThat(store.openReaders).isZero();
        assertThat(copies.dueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    /** A longer pause would look like a stalled copy to an operator with a short timeout. */
    @Test
    void a_copy_that_is_alone_waits_at_most_half_a_second_for_its_next_chunk() {
        long offset = 0;
        for (long now = 0; offset < id.bytes(); now += SECOND / 2) {
            AdminResponse response = copies.handle(part(id, offset, 5_000), now);
            assertThat(response.status()).isEqualTo(Status.OK);
            offset += response.body().length();
        }
    }

    @Test
    void a_throttled_request_names_the_setting() {
        throttle.take(1_000);

        assertThat(copies.handle(part(100), 0).body().toUtf8()).contains("Retention.transferBytesPerSecond");
    }

    private void copy(Lease lease, long offset, int second) {
        AdminRequest part = part(id, offset, 100).withLease(lease);
        assertThat(copies.handle(part, second * SECOND).status()).isEqualTo(Status.OK);
        copies.step(second * SECOND);
    }

    private void renew(Lease lease, int second) {
        send(lease, false, second);
    }

    private void end(Lease lease, int second) {
        send(lease, true, second);
    }

    private void send(Lease lease, boolean ends, int second) {
        leases.handle(
                new AdminRequest(AdminRequest.builder(Task.STATUS).setLeaseEnds(ends)).withLease(lease),
                second * SECOND);
        copies.step(second * SECOND);
    }

    private void assertNothingIsKept() {
        assertThat(store.openReaders).isZero();
        assertThat(copies.lowestNeeded(0)).isEqualTo(Long.MAX_VALUE);
        assertThat(copies.dueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_lease_keeps_the_snapshot_and_its_log_for_as_long_as_it_is_renewed() {
        copy(WITH_LOG, 0, 0);
        for (int second = 20; second <= 3_600; second += 20) {
            renew(WITH_LOG, second);
        }
        assertThat(store.openReaders).isOne();
        assertThat(copies.lowestNeeded(0)).isEqualTo(8);
        assertThat(releases).hasValue(0);

        assertThat(copies.dueNanos()).isEqualTo(3_630 * SECOND);
        copies.step(3_630 * SECOND); // The backup has died.

        assertNothingIsKept();
        assertThat(releases).hasPositiveValue();
    }

    @Test
    void the_end_of_a_lease_releases_everything_at_once() {
        copy(WITH_LOG, 0, 0);

        end(WITH_LOG, 1);

        assertNothingIsKept();
        assertThat(copied).containsExactly(id);
        assertThat(releases).hasPositiveValue();
    }

    @Test
    void a_lease_releases_what_has_been_copied() {
        copy(WITH_LOG, 4_900, 0);
        renew(WITH_LOG, 20);
        renew(WITH_LOG, 40);
        assertThat(store.openReaders).isZero();
        assertThat(copies.lowestNeeded(0)).isEqualTo(8);

        copies.onLogCopied(WITH_LOG, 50);

        assertThat(copies.lowestNeeded(0)).isEqualTo(50);
        assertThat(copies.lowestNeeded(51))
                .as("beyond the limit of the journal")
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void the_end_of_one_lease_leaves_the_snapshot_to_the_other_copies() {
        Lease other = new Lease(2, false);
        copy(WITH_LOG, 0, 0);
        copy(other, 0, 1);
        end(WITH_LOG, 2);
        assertThat(store.openReaders).isOne();
        assertThat(copies.lowestNeeded(0)).as("the other backup needs no log").isEqualTo(Long.MAX_VALUE);

        copy(Lease.NONE, 0, 3);
        end(other, 4);
        assertThat(store.openReaders).isOne();

        copies.step(33 * SECOND);
        assertNothingIsKept();
    }

    @Test
    void a_request_for_zero_bytes_returns_one_byte_instead_of_failing() {
        assertThat(copies.handle(part(0), 0).body().length()).isOne();
    }

    @Test
    void finished_or_unused_exports_do_not_delay_the_next_export() {
        assertThat(copies.handle(part(100), 0).status()).isEqualTo(Status.OK); // This export stays active.
        for (int slot = 10; slot < 30; slot++) {
            SnapshotStore.Id next = store.put(slot, new byte[8]);
            assertThat(copies.handle(new AdminRequest(Task.SNAPSHOT, 0, slot), slot * SECOND)
                            .status())
                    .isEqualTo(Status.OK);
            if (slot >= 20) {
                AdminRequest whole = part(next, 0, 100);
                assertThat(copies.handle(whole, slot * SECOND).status()).isEqualTo(Status.OK);
            }
        }
        assertThat(store.openReaders).isEqualTo(4);
        assertThat(copies.handle(part(100), 30 * SECOND).status()).isEqualTo(Status.OK);
    }

    @Test
    void an_export_is_rate_limited() {
        assertThat(copies.handle(part(1_000), 0).body().length()).isEqualTo(500);
        assertThat(copies.handle(part(1_000), SECOND / 4).status()).isEqualTo(Status.OVERLOADED);
        assertThat(copies.handle(part(1_000), SECOND / 2).status()).isEqualTo(Status.OK);
    }
}
