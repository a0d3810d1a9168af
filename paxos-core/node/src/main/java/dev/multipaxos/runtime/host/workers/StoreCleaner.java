package dev.multipaxos.runtime.host.workers;

import dev.multipaxos.GroupType;
import dev.multipaxos.StoreFactory;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.event.Level;

/**
 * Deletes the stores of groups that have left the host, for the types that have a {@link StoreFactory} or save
 * directories.
 */
public final class StoreCleaner implements PooledGroup {
    private static final OneLineLog LOG = NodeLog.of(StoreCleaner.class);

    private final WorkerPool pool;
    private final List<StoreFactory<?>> factories = new ArrayList<>();
    private final Set<Integer> foundAtStart = new TreeSet<>();

    /** Attaches the factories to the host's data directory. The instance is immutable afterwards. */
    public StoreCleaner(List<GroupType<?, ?, ?>> types, long storageId, WorkerPool pool) {
        this.pool = pool;
        for (GroupType<?, ?, ?> type : types) {
            if (type.factory() instanceof StoreFactory<?> factory) {
                factories.add(factory);
                try {
                    foundAtStart.addAll(factory.attach(storageId));
                } catch (IOException e) {
                    throw new UncheckedIOException("the stores of " + type + " cannot be used: " + e.getMessage(), e);
                } finally {
                    InterruptFlag.clear();
                }
            }
        }
    }

    /** {@return the numbers of the stores that existed when the host started} */
    public Set<Integer> foundAtStart() {
        return Collections.unmodifiableSet(foundAtStart);
    }

    /**
     * Deletes a closed store in the background. The factories of all types are asked to delete it. That is safe because
     * a host never reuses a store number, not even for another type.
     */
    public void delete(int store) {
        factories.forEach(
                factory -> pool.task(this, () -> factory.delete(store)).scheduleNow());
    }

    /** Deletes closed directories in the background, and then runs an action, even after a failure. */
    public void delete(WorkerPool.Work deletion, Runnable then) {
        pool.task(this, () -> {
                    try {
                        deletion.run();
                    } catch (IOException | RuntimeException e) {
                        LOG.warn(
                                "the directories of a group that has left could not be deleted; delete them yourself",
                                e);
                    } finally {
                        then.run();
                    }
                })
                .scheduleNow();
    }

    @Override
    public void failed(Throwable cause) {
        LOG.warn("the store of a group that has left could not be deleted; the next start tries again", cause);
    }

    @Override
    public void requestTurn() {} // A deletion has no result for the event loop.

    @Override
    public WorkerPool snapshotPool() {
        return pool;
    }

    @Override
    public String prefix() {
        return "";
    }

    @Override
    public Level level(Level wanted) {
        return wanted;
    }
}
