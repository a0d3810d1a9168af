package dev.multipaxos.sql.machine;

import dev.multipaxos.sql.store.Readers.Reader;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a {@code LOCAL} read begins while the apply thread has the database. Such a read must see every write
 * that this member has acknowledged, and a result can leave that thread before its slot is committed. The read
 * therefore normally begins there, between slots. But while that thread applies a batch, all acknowledged writes are
 * committed, and reads <i>bypass</i> it. Thread-safe.
 */
final class LocalReads {

    /** A read that is queued for the apply thread. It begins only once, even if a bypass comes first. */
    private static final class QueuedRead implements Supplier<Reader> {
        private final Supplier<Reader> begin;
        private @Nullable Reader reader;

        QueuedRead(Supplier<Reader> begin) {
            this.begin = begin;
        }

        @Override
        public synchronized Reader get() {
            if (reader == null) {
                reader = begin.get();
            }
            return reader;
        }
    }

    private final Set<Runnable> waiting = new HashSet<>(); // begins each queued read
    private boolean bypassing;

    /**
     * Begins a read as soon as it would see all acknowledged writes.
     *
     * @param applyThread runs a function on the apply thread, between two slots
     */
    CompletableFuture<Reader> begin(
            Supplier<Reader> begin, Function<Supplier<Reader>, CompletableFuture<Reader>> applyThread) {
        if (isBypassing()) {
            return CompletableFuture.completedFuture(begin.get());
        }
        QueuedRead read = new QueuedRead(begin);
        CompletableFuture<Reader> queued = applyThread.apply(read);
        CompletableFuture<Reader> result = queued.copy(); // Like the node's future, it refuses a wait that deadlocks.
        Runnable beginNow = () -> {
            try {
                result.complete(read.get());
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        };
        if (!addWaiting(beginNow)) {
            beginNow.run();
        }
        CompletableFuture<?> unused = queued.whenComplete((reader, failure) -> removeWaiting(beginNow));
        return result;
    }

    private synchronized boolean isBypassing() {
        return bypassing;
    }

    private synchronized boolean addWaiting(Runnable read) {
        return !bypassing && waiting.add(read);
    }

    private synchronized void removeWaiting(Runnable read) {
        waiting.remove(read);
    }

    /** Lets reads begin at once, including those that are queued. All acknowledged writes must be committed. */
    void beginBypass() {
        List<Runnable> released;
        synchronized (this) {
            bypassing = true;
            released = waiting.isEmpty() ? List.of() : List.copyOf(waiting);
            waiting.clear();
        }
        released.forEach(Runnable::run);
    }

    synchronized void endBypass() {
        bypassing = false;
        notifyAll();
    }

    /** Waits until reads no longer bypass the apply thread, or until an interrupt. */
    synchronized void awaitEndOfBypass() {
        try {
            while (bypassing) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
