package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.OneLineLog;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Closes the storage of a node or host whose storage thread has ended. */
public final class StorageShutdown {
    private static final OneLineLog LOG = NodeLog.of(StorageShutdown.class);

    private StorageShutdown() {}

    /**
     * Records the last checksums of responses and the end of the journal, unless a failure has stopped the member. Then
     * closes the storage.
     *
     * @param writers the writers of the groups that ran until the end
     */
    public static void close(DurableStorage storage, List<JournalWriter> writers, @Nullable StopReason why) {
        boolean wasInterrupted = InterruptFlag.clear(); // An interrupt would close the files.
        try {
            if (why != null && why.cause() == null) {
                boolean hasAppended = false;
                for (JournalWriter writer : writers) {
                    hasAppended |= writer.finishResponses();
                }
                if (hasAppended) {
                    storage.sync();
                }
                storage.recordEnd();
            }
        } catch (StorageException e) {
            LOG.warn("could not record the end of the journal, so the next start proceeds as after a crash", e);
        } finally {
            storage.close();
            InterruptFlag.restore(wasInterrupted);
        }
    }
}
