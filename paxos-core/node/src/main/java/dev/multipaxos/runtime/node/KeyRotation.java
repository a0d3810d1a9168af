package dev.multipaxos.runtime.node;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finishes one key rotation, so that no file is encrypted with an old key any more. This runs on a dedicated thread,
 * because reading keys and copying snapshots may block.
 *
 * <p>Each round starts a new journal segment, takes a snapshot, trims the journal and copies the snapshots that are
 * still encrypted with an old key. Another round is needed if an old segment contains a slot that had not been executed
 * yet.
 */
final class KeyRotation {
    private static final OneLineLog LOG = OneLineLog.of(KeyRotation.class);

    private static final long POLL_MILLIS = 20;

    /**
     * The pause after the first round. The pause doubles after each round, up to a limit, because each round may write
     * a whole snapshot.
     */
    private static final long FIRST_PAUSE_MILLIS = 1_000;

    private static final long PAUSE_MILLIS_MAX = 60_000;

    private final int node;
    private final DurableStorage storage;
    private final boolean isWitness;
    private final Supplier<CompletableFuture<?>> trimJournal;
    private final Supplier<@Nullable StopReason> ending;
    private final CompletableFuture<EncryptionStatus> result = new CompletableFuture<>();

    KeyRotation(
            int node,
            DurableStorage storage,
            boolean isWitness,
            Supplier<CompletableFuture<?>> trimJournal,
            Supplier<@Nullable StopReason> ending) {
        this.node = node;
        this.storage = storage;
        this.isWitness = isWitness;
        this.trimJournal = trimJournal;
        this.ending = ending;
    }

    /**
     * Starts the thread.
     *
     * @return the result, which is completed on a callback thread
     */
    CompletableFuture<EncryptionStatus> start(ThreadFactory threads, Callbacks callbacks, long timeoutNanos) {
        Thread thread = threads.newThread(this::run);
        thread.setDaemon(true); // a key service that does not respond must not keep the process alive
        thread.start();
        return Delays.orTimeout(result, timeoutNanos, TimeUnit.NANOSECONDS)
                .handleAsync(
                        (status, failure) -> {
                            if (failure != null) {
                                throw new CompletionException(explain(failure));
                            }
                            return status;
                        },
                        callbacks::execute);
    }

    private void run() {
        try {
            checkRunning();
            if (storage.encryption().oldKeyFiles() < 0) {
                throw new PaxosException.Unavailable("node " + node + " cannot finish the key rotation, because its"
                        + " storage lacks DurableStorage.encryption. Keep the old keys. A wrapper gets that method by"
                        + " extending ForwardingStorage");
            }
            storage.reloadKeys();
            for (long pause = FIRST_PAUSE_MILLIS; !isDone(); pause = Math.min(2 * pause, PAUSE_MILLIS_MAX)) {
                rewrite();
                for (long waited = 0; waited < pause && !isDone(); waited += POLL_MILLIS) {
                    Thread.sleep(POLL_MILLIS);
                }
            }
        } catch (CompletionException e) {
            result.completeExceptionally(e.getCause());
        } catch (StorageException | InterruptedException | RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    private void rewrite() throws StorageException {
        if (storage.space().isFull()) {
            throw new PaxosException.Unavailable("node " + node
                    + " cannot finish the key rotation, because its disk is full. Free up disk space first");
        }
        trimJournal.get().join();
        storage.reencryptSnapshots();
    }

    private boolean isDone() throws StorageException {
        checkRunning();
        EncryptionStatus before = storage.encryption();
        if (before.isRotationFinished() && !before.problem().isEmpty()) {
            storage.reloadKeys(); // The reported problem may be a missing old key, which is no longer needed.
        }
        EncryptionStatus status = storage.encryption();
        if (status.isRotationFinished() && result.complete(status)) {
            LOG.info("node {} has finished the key rotation: {}", node, status);
        }
        return result.isDone();
    }

    private void checkRunning() {
        StopReason why = ending.get();
        if (why != null) {
            throw why.exception(false);
        }
    }

    private Throwable explain(Throwable failure) {
        StopReason why = ending.get();
        if (why != null) {
            return why.exception(false);
        } else if (failure instanceof StorageException) {
            return new PaxosException.Unavailable(
                    "node " + node + " cannot finish the key rotation: " + failure.getMessage());
        } else if (failure instanceof TimeoutException) {
            return new PaxosException.Unavailable("node " + node + " did not finish the key rotation in time: "
                    + storage.encryption() + ". Keep the old keys. "
                    + (isWitness
                            ? "A witness needs a recent snapshot from the leader: take a snapshot on the"
                                    + " leader, and try again"
                            : "Try again with a longer deadline; if the cluster is idle, propose a command first")
                    + ". A custom storage needs DurableStorage.rollJournal and reencryptSnapshots");
        }
        return failure;
    }
}
