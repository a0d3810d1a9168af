package dev.multipaxos.runtime.replication.snapshot;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.state.execution.CapturedState;
import dev.multipaxos.runtime.state.session.SessionTable;
import dev.multipaxos.runtime.state.store.WrittenOnceSnapshot;
import dev.multipaxos.wire.FeatureLevels;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AbandonedSnapshotsTest {
    private final HeapSnapshots store = new HeapSnapshots();
    private final SnapshotJob job = new SnapshotJob(
            1,
            HeapSnapshots.FOUNDING,
            store,
            new Mailbox<SnapshotEvents>(1 << 20),
            TimeSource.SYSTEM,
            new Meters(1, TimeSource.SYSTEM));
    private final List<Long> released = new ArrayList<>();

    private CapturedState state(long slot) {
        return new CapturedState(
                slot,
                new SessionTable(0, List.of()),
                FeatureLevels.NONE,
                null,
                1,
                Bytes.EMPTY,
                List.of(),
                new WrittenOnceSnapshot(out -> {
                    try {
                        out.write(1);
                    } finally {
                        released.add(slot);
                    }
                }));
    }

    @Test
    void each_snapshot_is_released_once_whether_it_is_captured_before_or_after_the_stop() throws IOException {
        job.write(state(1));
        job.writeNext();
        job.write(state(2));
        job.finish();
        assertThat(released).as("the event loop runs no application code").containsExactly(1L);

        job.ended();
        job.write(state(3));

        assertThat(released).containsExactly(1L, 2L, 3L);
        assertThat(requireNonNull(store.latest(HeapSnapshots.FOUNDING.group())).slot())
                .isEqualTo(1);
    }
}
