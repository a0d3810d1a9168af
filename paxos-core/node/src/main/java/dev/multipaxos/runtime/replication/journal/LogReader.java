package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.LogPage;
import dev.multipaxos.wire.peer.LogRequest;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads chosen values from the journal when a lagging member needs values that are no longer in memory. Slots that were
 * truncated or lost to corruption are never served from the journal; {@link Transfers} sends a snapshot for them
 * instead. The request queue is short. When the queue is full, a new request is dropped, and the member retries.
 */
public final class LogReader implements Job {

    /** Sends snapshots to members that cannot catch up from the journal. The methods do not block. */
    public interface Transfers {
        /** Reports that the journal does not contain the slot that a member requested. */
        void onMissing(int to, long fromSlot);

        /** Reports that a member was served from the journal, starting at this slot. */
        void onServed(int to, long fromSlot);
    }

    /**
     * A read request. If {@code copy} is null, the request comes from a peer. Otherwise it comes from an operator, and
     * {@code copy} receives the result.
     */
    private record Wanted(
            int to,
            long fromSlot,
            long toSlot,
            int maxBytes,
            @Nullable Consumer<List<Value>> copy) implements Read {}

    /** A request for a {@link LogPage}. */
    private record Inspection(JournalWriter journal, LogRequest request, Consumer<LogPage> receiver) implements Read {}

    private sealed interface Read {}

    /** The result of a read. */
    private record Found(Input.LogRead input) implements LoopEvent<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onLogRead(input);
        }
    }

    /**
     * Collects the last record of each chosen slot. That record holds the chosen value, unless a record of the slot was
     * lost.
     */
    private static final class Latest implements DurableStorage.RecordVisitor {
        private final Map<Long, Value> values = new TreeMap<>();
        private SlotRanges lost;
        private long lostUpTo = -1; // the highest slot with lost records found so far

        Latest(SlotRanges lost) {
            this.lost = lost;
        }

        @Override
        public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) throws WireException {
            Record record = RecordCodec.decode(kind, body);
            if (record instanceof Record.Accepted vote) {
                values.put(vote.slot(), vote.value());
            } else if (record instanceof Record.Chosen choice) {
                values.put(choice.slot(), choice.value());
            }
        }

        @Override
        public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
            if (slotTo != 0) {
                boolean known = lost.containsAll(Math.max(1, slotFrom), slotTo); // already found and handled at startup
                lostUpTo = known ? lostUpTo : Math.max(lostUpTo, slotTo);
                lost = lost.with(Math.max(1, slotFrom), slotTo);
            }
        }

        @Nullable
        Value value(long slot) {
            return lost.containsAll(slot, slot) ? null : values.get(slot);
        }
    }

    private static final int QUEUE_MAX = 64;

    private final DurableStorage storage;
    private final int group;
    private final SlotRanges lost;
    private final long silentAtStartUpTo;
    private final Mailbox<? extends JournalEvents> mailbox;
    private final Transfers transfers;
    private long lostUpTo; // the highest slot known to have lost records; owned by this job's thread
    private final ArrayDeque<Read> queue = new ArrayDeque<>(); // guarded by itself
    private boolean finished; // guarded by queue
    private volatile long silentUpTo;

    /**
     * Creates a reader.
     *
     * @param lost the slots with lost records; the surviving records of these slots may have been superseded
     * @param silentUpTo the last slot of an installed snapshot; slots up to it are not served (see {@link #installed})
     */
    public LogReader(
            DurableStorage storage,
            int group,
            SlotRanges lost,
            long silentUpTo,
            Mailbox<? extends JournalEvents> mailbox,
            Transfers transfers) {
        this.storage = storage;
        this.group = group;
        this.lost = lost;
        this.silentUpTo = silentUpTo;
        this.silentAtStartUpTo = silentUpTo;
        this.mailbox = mailbox;
        this.transfers = transfers;
    }

    /** Queues a read for a peer, or drops the request if the queue is full. Any thread. */
    public void read(int to, long fromSlot, long toSlot, int maxBytes) {
        add(new Wanted(to, fromSlot, toSlot, maxBytes, null));
    }

    /**
     * Queues a read of chosen values for a non-member. Drops the request if the queue is full or already holds it. Any
     * thread.
     *
     * @param copy receives the values from {@code fromSlot} on, or an empty list if the journal does not reach back
     *     that far; called on this job's thread
     * @return false if the request was dropped
     */
    public boolean copy(long fromSlot, long toSlot, int maxBytes, Consumer<List<Value>> copy) {
        return add(new Wanted(0, fromSlot, toSlot, maxBytes, copy));
    }

    /**
     * Queues a read for the change feed. Any thread.
     *
     * @param receiver is called on this job's thread
     * @return false if the request was dropped
     */
    public boolean inspect(JournalWriter journal, LogRequest request, Consumer<LogPage> receiver) {
        return add(new Inspection(journal, request, receiver));
    }

    private boolean add(Read wanted) {
        synchronized (queue) {
            boolean isNew = queue.size() < QUEUE_MAX && !queue.contains(wanted);
            if (isNew) {
                queue.add(wanted);
                queue.notifyAll();
            }
            return isNew;
        }
    }

    /**
     * Stops serving the slots covered by an installed snapshot, because in those slots the journal may hold votes for
     * values that were never chosen. Must be called before any of these slots is requested. Any thread.
     */
    public void installed(long slot) {
        silentUpTo = Math.max(silentUpTo, slot);
    }

    /** Stops the thread after the current read. Any thread. */
    public void finish() {
        synchronized (queue) {
            finished = true;
            queue.clear();
            queue.notifyAll();
        }
    }

    @Override
    public boolean step() throws StorageException, InterruptedException {
        synchronized (queue) {
            while (queue.isEmpty() && !finished) {
                queue.wait();
            }
        }
        return serveNext();
    }

    /** {@return whether a request is queued} */
    public boolean hasWork() {
        synchronized (queue) {
            return !queue.isEmpty();
        }
    }

    /** Serves the oldest request. Returns false if there is none. */
    public boolean serveNext() throws StorageException {
        Read wanted;
        synchronized (queue) {
            wanted = queue.poll();
        }
        if (wanted instanceof Wanted values) {
            serve(values);
        } else if (wanted instanceof Inspection inspection) {
            LogPageCollector collector = new LogPageCollector(inspection.journal(), lost, silentAtStartUpTo);
            LogPage page = collector.read(storage, group, inspection.request());
            if (collector.newlyLostUpTo() > lostUpTo) {
                // The report makes the member check its whole retained log, which must not cause further reports.
                lostUpTo =
                        Math.max(collector.newlyLostUpTo(), inspection.journal().durablyChosenUpTo());
                mailbox.add(new CorruptionReporter.JournalDamaged(storage.durablePosition()));
            }
            inspection.receiver().accept(page);
        }
        return wanted != null;
    }

    private void serve(Wanted wanted) throws StorageException {
        Latest latest = new Latest(lost);
        long readTo = wanted.fromSlot() <= silentUpTo
                ? 0
                : storage.read(group, wanted.fromSlot(), wanted.toSlot(), wanted.maxBytes(), latest);
        if (latest.lostUpTo > lostUpTo) { // report once, not for every request
            lostUpTo = latest.lostUpTo;
            mailbox.add(new CorruptionReporter.JournalDamaged(storage.durablePosition()));
        }
        List<Value> values = new ArrayList<>();
        long payload = 0;
        for (long slot = wanted.fromSlot(); slot <= Math.min(readTo, wanted.toSlot()); slot++) {
            Value value = latest.value(slot);
            if (value == null || (!values.isEmpty() && payload + value.bytes() > wanted.maxBytes())) {
                break;
            }
            payload += value.bytes();
            values.add(value);
        }
        Consumer<List<Value>> copy = wanted.copy();
        if (copy != null) {
            copy.accept(values);
        } else if (values.isEmpty()) {
            transfers.onMissing(wanted.to(), wanted.fromSlot());
        } else {
            transfers.onServed(wanted.to(), wanted.fromSlot());
            Found found = new Found(new Input.LogRead(wanted.to(), wanted.fromSlot(), values));
            if (mailbox.add(Mailbox.Part.LOG, found, (int) payload)) { // if dropped, the member retries
                mailbox.wake();
            }
        }
    }
}
