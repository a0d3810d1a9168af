package dev.multipaxos.runtime.state.store;

import dev.multipaxos.StoreReporter;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Lets the stores of a node or a host {@linkplain StoreReporter#checkStoreFiles check their files}, one check at a
 * time. The checks run in the background, because a store's volume must not hold up the journal. Thread-safe.
 */
public final class StoreFileCheck {
    private static final OneLineLog LOG = NodeLog.of(StoreFileCheck.class);
    private static final long INTERVAL_NANOS = 1_000_000_000;

    /** A store that has not answered for this long counts as damaged, and no further status waits for it. */
    private static final long CHECK_NANOS_MAX = 2_000_000_000;

    private final Supplier<Collection<List<StoreReporter>>> reporters;
    private final Executor background;
    private final LongSupplier nanoTime;
    private volatile List<String> losses = List.of();

    // These fields are guarded by this.
    private final List<Runnable> waiting = new ArrayList<>(); // They wait for a check that has not begun.
    private boolean isChecking;
    private long beganNanos; // when the check of the latest store began
    private boolean hasLoggedHang;

    public StoreFileCheck(
            Supplier<Collection<List<StoreReporter>>> reporters, Executor background, LongSupplier nanoTime) {
        this.reporters = reporters;
        this.background = background;
        this.nanoTime = nanoTime;
        this.beganNanos = nanoTime.getAsLong();
    }

    /**
     * {@return whether the last check has found lost files, or hangs} This also starts the next check if that is due,
     * so the periodic health check keeps the result current.
     */
    public boolean pollDamaged() {
        if (isDue()) {
            checkThen(() -> {});
        }
        return !losses.isEmpty() || hangs();
    }

    private synchronized boolean hangs() {
        boolean hangs = isChecking && nanoTime.getAsLong() - beganNanos >= CHECK_NANOS_MAX;
        if (hangs && !hasLoggedHang) {
            LOG.warn("the check of a store's files hangs, so they count as lost until it ends. Check the volume");
        }
        hasLoggedHang = hangs;
        return hangs;
    }

    private synchronized boolean isDue() {
        return !isChecking && nanoTime.getAsLong() - beganNanos >= INTERVAL_NANOS;
    }

    /** Runs an action, on any thread, after a check that begins after this call. */
    public void checkThen(Runnable action) {
        if (enqueue(action)) {
            startIfAwaited();
        } else {
            action.run();
        }
    }

    private synchronized boolean enqueue(Runnable action) {
        return !hangs() && waiting.add(action);
    }

    private void startIfAwaited() {
        List<Runnable> actions;
        synchronized (this) {
            if (isChecking || waiting.isEmpty()) {
                return;
            }
            isChecking = true;
            beganNanos = nanoTime.getAsLong();
            actions = List.copyOf(waiting);
            waiting.clear();
        }
        background.execute(() -> {
            try {
                check();
            } finally {
                synchronized (this) {
                    isChecking = false;
                }
                startIfAwaited();
                actions.forEach(Runnable::run);
            }
        });
    }

    private void check() {
        List<String> found = reporters.get().stream()
                .flatMap(List::stream)
                .map(this::lossOf)
                .filter(loss -> !loss.isEmpty())
                .sorted()
                .toList();
        if (found.isEmpty() && !losses.isEmpty()) {
            LOG.info("no store lacks files any more");
        } else if (!found.equals(losses)) {
            LOG.error("{}{}", found.get(0), found.size() == 1 ? "" : " (" + (found.size() - 1) + " more losses)");
        }
        losses = found;
    }

    private String lossOf(StoreReporter reporter) {
        synchronized (this) {
            beganNanos = nanoTime.getAsLong();
        }
        try {
            return reporter.checkStoreFiles().strip();
        } catch (RuntimeException e) {
            return "the files of a store cannot be checked: " + e;
        }
    }
}
