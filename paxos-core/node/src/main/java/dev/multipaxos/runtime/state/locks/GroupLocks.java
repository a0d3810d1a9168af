package dev.multipaxos.runtime.state.locks;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.locks.LockMetadata;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.wire.locks.LockUpdate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The lock table that every group has ({@code docs/decisions/0089}). It is part of the library's replicated state, so
 * the application's state machine knows nothing of it. The apply thread changes the state, and any thread may read it.
 */
public final class GroupLocks {
    /** Waits for the execution of a command if {@code name} is null, and otherwise for that lock's next holder. */
    private record Waiter(@Nullable String name, Consumer<LockReply> listener) {}

    private final boolean isDurable;
    private final Map<Long, Waiter> waiters = new TreeMap<>();
    private final Map<String, Set<Long>> holderWaiters = new TreeMap<>(); // The ids of the waiters, by lock.
    private LongSupplier clock = () -> 0;
    // Both are null until locks are used, because a host may have thousands of groups.
    private volatile @Nullable MemoryRecords records;
    private @Nullable LockRules rules;
    // The restored cluster with this id has been running for at least ageNanos. These fields are only a hint, because
    // earlier library versions drop them.
    private long agedClusterId;
    private long ageNanos;
    private boolean isAgeChanged; // Only the apply thread uses this field.

    /** Creates an empty table. If {@code isDurable}, it tracks its changes for the state machine's own store. */
    public GroupLocks(boolean isDurable) {
        this.isDurable = isDurable;
    }

    /** Sets the monotonic clock on which claims time out. Called after the journal is replayed. */
    public synchronized void useClock(LongSupplier nanos) {
        clock = nanos;
        rules = null;
    }

    /** Registers a listener for the reply to the update with this id. The listener runs on the apply thread. */
    public synchronized void awaitReply(long id, Consumer<LockReply> listener) {
        waiters.put(id, new Waiter(null, listener));
    }

    /** Registers a listener for the next change of a lock's holder. A change through a snapshot is not reported. */
    public synchronized void awaitHolder(long id, String name, Consumer<LockReply> listener) {
        waiters.put(id, new Waiter(name, listener));
        holderWaiters.computeIfAbsent(name, none -> new TreeSet<>()).add(id);
    }

    /** Unregisters a listener. */
    public synchronized void forget(long id) {
        remove(id);
    }

    private @Nullable Waiter remove(long id) {
        Waiter waiter = waiters.remove(id);
        if (waiter != null && waiter.name() != null) {
            Set<Long> ids = Objects.requireNonNull(holderWaiters.get(waiter.name()));
            ids.remove(id);
            if (ids.isEmpty()) {
                holderWaiters.remove(waiter.name());
            }
        }
        return waiter;
    }

    /**
     * Executes an update.
     *
     * @param isEnabled whether all members support locks. If not, the table stays empty, as on the other members
     * @return the reply, which is the same on all members; null if the table was not used
     */
    public @Nullable LockReply execute(long logTimeMillis, long id, LockUpdate update, boolean isEnabled) {
        Kind kind = update.request().kind();
        List<Consumer<LockReply>> listeners = new ArrayList<>();
        LockReply reply = null;
        synchronized (this) {
            if (kind == Kind.UPTIME) {
                ageNanos = Math.max(ageNanos(update.cluster()), update.request().number());
                agedClusterId = update.cluster();
                isAgeChanged = true;
            } else if (isEnabled) {
                reply = apply(logTimeMillis, update, listeners);
            } else if (kind == Kind.JOIN || kind == Kind.RAISE) {
                return null; // The proposer repeats the command.
            }
            Waiter proposer = remove(id);
            if (proposer != null) {
                listeners.add(proposer.listener());
            }
        }
        for (Consumer<LockReply> listener : listeners) {
            listener.accept(reply == null ? LockReply.of(0) : reply);
        }
        return reply;
    }

    private LockReply apply(long logTimeMillis, LockUpdate update, List<Consumer<LockReply>> listeners) {
        String name = update.request().name();
        long token = query(LockRequest.of(Kind.HOLDER, name)).token();
        LockReply reply = GroupLockRules.apply(rules(), records(), logTimeMillis, update);
        if (query(LockRequest.of(Kind.HOLDER, name)).token() != token) {
            for (long id : List.copyOf(holderWaiters.getOrDefault(name, Set.of()))) {
                listeners.add(Objects.requireNonNull(remove(id)).listener());
            }
        }
        return reply;
    }

    /** Executes a query on the state of this member. */
    public synchronized LockReply query(LockRequest request) {
        return rules().query(request, new LockRecords(records()));
    }

    /** {@return for how long the restored cluster with this id is known to have been running} */
    public synchronized long ageNanos(long cluster) {
        return cluster == agedClusterId ? ageNanos : 0;
    }

    private LockRules rules() {
        if (rules == null) {
            rules = new LockRules(clock);
        }
        return rules;
    }

    private MemoryRecords records() {
        MemoryRecords table = records;
        if (table == null) {
            table = new MemoryRecords(isDurable);
            records = table;
        }
        return table;
    }

    // ---- snapshots, and the state machine's own store; called by the thread that executes the log

    /** {@return the records for a snapshot} */
    public synchronized List<Bytes> capture() {
        return records == null ? List.of() : records().capture();
    }

    /** {@return the group's metadata, extended by that of the locks} A snapshot passes the number of its records. */
    public synchronized Bytes appendTo(Bytes metadata, int recordCount) {
        return new LockMetadata(agedClusterId, ageNanos, recordCount).appendTo(metadata);
    }

    /** {@return whether the result of {@link #appendTo} has changed since the last call} */
    public boolean takeMetadataChanged() {
        boolean was = isAgeChanged;
        isAgeChanged = false;
        return was;
    }

    /** Replaces the state. All records then count as changed. */
    public synchronized void restore(Bytes metadata, List<Bytes> saved) throws WireException {
        LockMetadata stored = LockMetadata.decode(metadata);
        agedClusterId = stored.cluster();
        ageNanos = stored.ageNanos();
        records = null;
        for (Bytes record : saved) {
            records().load(record);
        }
    }

    /** Loads the records from the entries of a store, and returns the remaining entries. */
    public synchronized List<Entry> load(List<Entry> entries) throws WireException {
        List<Entry> others = new ArrayList<>(entries.size());
        for (Entry entry : entries) {
            Bytes value = entry.value();
            if (value != null && MemoryRecords.isRecord(entry)) {
                records().load(value);
                records().markStored();
            } else {
                others.add(entry);
            }
        }
        return others;
    }

    /** {@return the given entries, and those of the records that have changed since the last call} */
    public List<Entry> with(List<Entry> others) {
        MemoryRecords table = records; // No lock is needed, because only this thread changes the records.
        return table == null ? others : table.withChanges(others);
    }
}
