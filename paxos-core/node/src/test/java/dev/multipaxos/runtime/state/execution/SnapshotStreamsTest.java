package dev.multipaxos.runtime.state.execution;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.EOFException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the streams through which a state machine writes and reads a snapshot. */
class SnapshotStreamsTest {
    private final HeapSnapshots store = new HeapSnapshots();

    @Test
    void a_failed_write_fails_the_snapshot_even_if_the_state_machine_swallows_the_exception() {
        StorageException full = new StorageException(StorageException.Code.IO_FAILED, "no space left", null);
        SnapshotOutput out = new SnapshotOutput(
                new SnapshotStore.Writer() {
                    private boolean hasFailed;

                    @Override
                    public void write(byte[] source, int offset, int length) throws StorageException {
                        if (!hasFailed) {
                            hasFailed = true;
                            throw full;
                        }
                    }

                    @Override
                    public long position() {
                        return 0;
                    }

                    @Override
                    public SnapshotStore.Id commit() {
                        throw new AssertionError("an incomplete snapshot must not be committed");
                    }

                    @Override
                    public void close() {}
                },
                () -> false);
        assertThatThrownBy(() -> out.write(new byte[100_000])).isSameAs(full);
        assertThatThrownBy(out::finish).isSameAs(full);
    }

    @Test
    void writing_a_cancelled_snapshot_fails() {
        try (SnapshotStore.Writer writer = store.create(1, 1)) {
            SnapshotOutput out = new SnapshotOutput(writer, () -> true);
            assertThatThrownBy(() -> out.write(new byte[100_000])).hasMessage("the node is stopping");
            assertThat(writer.position()).isZero();
        }
    }

    @Test
    void repeated_reads_past_the_end_of_a_snapshot_throw() throws IOException {
        SnapshotStore.Id id;
        try (SnapshotStore.Writer writer = store.create(1, 1)) {
            writer.write(new byte[] {7}, 0, 1);
            id = writer.commit();
        }
        try (SnapshotStore.Reader reader = requireNonNull(store.open(id))) {
            SnapshotInput in = new SnapshotInput(reader);
            assertThat(in.read()).isEqualTo(7);
            assertThat(in.read()).isEqualTo(-1);
            assertThatThrownBy(() -> {
                        int sum = 0;
                        for (int i = 0; i < 100_000; i++) {
                            sum += in.read();
                        }
                        throw new AssertionError("read() returned end of stream " + -sum + " times");
                    })
                    .isInstanceOf(EOFException.class);
        }
    }
}
