package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.state.store.StoreFileCheck;
import dev.multipaxos.spi.DurableStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Lets the storage check its files before the member reports its status, so that no member is declared safe to stop
 * with a file that has just vanished. The check runs on the storage thread, and its findings reach the event loop
 * before the waiting actions run. The list of waiting actions is owned by the event loop.
 */
public final class FileChecks {
    /** A status does not wait for a write that has already taken this long, because it must report a hanging disk. */
    private static final long WRITING_NANOS_MAX = 100_000_000;

    private static final int WAITING_MAX = 64;

    private final DurableStorage storage;
    private final VolumeMarker marker;
    private final JournalQueue journal;
    private final Mailbox<?> mailbox;
    private final List<Runnable> waiting = new ArrayList<>();
    private volatile Executor afterStores = Runnable::run;

    public FileChecks(DurableStorage storage, VolumeMarker marker, JournalQueue journal, Mailbox<?> mailbox) {
        this.storage = storage;
        this.marker = marker;
        this.journal = journal;
        this.mailbox = mailbox;
    }

    /** Makes each check begin with the files of the stores. */
    public void include(StoreFileCheck stores) {
        afterStores = stores::checkThen;
    }

    /** Runs an action on the event loop after a check, or at once if the member has stopped. Any thread. */
    public void checkThen(Runnable action) {
        checkThen(journal::writingNanos, action);
    }

    /** Works like {@link #checkThen(Runnable)}, for a storage thread that other groups use too. */
    public void checkThen(LongSupplier writingNanos, Runnable action) {
        afterStores.execute(() -> {
            if (writingNanos.getAsLong() > WRITING_NANOS_MAX || !mailbox.add(loop -> enqueue(action))) {
                action.run();
            }
        });
    }

    private void enqueue(Runnable action) {
        if (waiting.size() == WAITING_MAX) {
            action.run();
            return;
        }
        waiting.add(action);
        journal.submitOffLoop(() -> {
            boolean hasMarker = marker.exists();
            storage.checkFiles();
            journal.writer().pollSpace(); // Frequent checks keep the journal from becoming idle, which also polls.
            mailbox.add(loop -> {
                marker.report(hasMarker);
                waiting.remove(0).run();
            });
        });
    }
}
