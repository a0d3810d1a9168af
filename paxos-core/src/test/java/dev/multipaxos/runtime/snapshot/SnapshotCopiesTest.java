package dev.multipaxos.runtime.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.ClientMessage.Operate;
import dev.multipaxos.wire.ClientMessage.Status;
import dev.multipaxos.wire.ClientMessage.Task;
import org.junit.jupiter.api.Test;

/** Operators copy a snapshot away, with a clock of the test's own. */
class SnapshotCopiesTest {
    private static final long SECOND = 1_000_000_000;

    private final SnapshotsInMemory store = new SnapshotsInMemory();
    private final SnapshotStore.Id id = store.put(7, new byte[5_000]);
    private final Throttle throttle = new Throttle(1_000, 0);
    private final SnapshotCopies copies = new SnapshotCopies(1, store, throttle, 1_000);

    private Operate part(int maxBytes) {
        return new Operate(1, Task.SNAPSHOT_PART, 0, id.slot(), id.bytes(), id.checksum(), 0, maxBytes);
    }

    @Test
    void a_copy_that_members_do_not_let_through_stays_as_long_as_it_is_asked_for() {
        throttle.take(60_000); // a member gets its snapshot, which takes a minute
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
    void whoever_wants_no_bytes_gets_one_and_ends_no_thread() {
        assertThat(copies.answer(part(0), 0).body().length()).isOne();
    }

    @Test
    void snapshots_whose_copies_finished_or_never_began_do_not_delay_the_next_copy() {
        assertThat(copies.answer(part(100), 0).status()).isEqualTo(Status.OK); // this copy stays active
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
    void a_copy_is_held_to_the_rate() {
        assertThat(copies.answer(part(1_000), 0).status()).isEqualTo(Status.OK);
        assertThat(copies.answer(part(1_000), SECOND / 2).status()).isEqualTo(Status.OVERLOADED);
        assertThat(copies.answer(part(1_000), SECOND).status()).isEqualTo(Status.OK);
    }
}
