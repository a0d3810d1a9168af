package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Collects the journal operations of all groups of a host. The operations of one iteration of the event loop form one
 * batch, which reaches the storage thread with one handoff, needs one fsync, and returns to the loop as one event.
 * Owned by the event loop.
 */
public final class SharedWrites {

    /** One group's queue. */
    public final class Queue extends JournalQueue {
        private final Runnable written;
        // The next two fields locate the Part that holds this group's latest operations: the number of its batch, and
        // its index there. A reference to the Part is not stored, because each store would cost a garbage collector
        // write barrier.
        private long inBatch = -1;
        private int index;
        private long backlog;

        private Queue(JournalWriter writer, Runnable written) {
            super(writer);
            this.written = written;
        }

        private Part part() {
            if (inBatch != batches) {
                inBatch = batches;
                index = open.size();
                open.add(new Part(this));
            }
            return open.get(index);
        }

        @Override
        public void append(Record record, Ballot promised) {
            int bytes = bytes(record);
            Part part = part();
            part.tasks.add(writer.appending(record, promised));
            part.bytes += bytes;
            backlog += bytes;
            backlogBytes += bytes;
        }

        @Override
        public void sync(long ticket) {
            addSyncRequest();
        }

        @Override
        void addSyncRequest() {
            part().syncs = true;
        }

        @Override
        void addSlowTask(Task task) {
            part().tasks.add(task);
        }

        /** Makes the storage thread refresh the writer's view of the free space. */
        public void refreshSpace() {
            part().refreshesSpace = true;
        }

        /** Has no effect, because the host submits the operations of all groups with {@link SharedWrites#push}. */
        @Override
        public void flush() {}

        @Override
        public long backlogBytes() {
            return backlog;
        }

        @Override
        public long writingNanos() {
            return writingNanos.getAsLong();
        }

        /** Has no effect, because the storage thread belongs to the host. */
        @Override
        public void finish() {}
    }

    /** One group's operations in one batch. */
    private static final class Part {
        private final Queue queue;
        private final JournalWriter writer;
        private final List<JournalQueue.Task> tasks = new ArrayList<>(2);
        private long bytes;
        private boolean syncs;
        private boolean refreshesSpace;

        Part(Queue queue) {
            this.queue = queue;
            this.writer = queue.writer;
        }
    }

    private final class Batch implements JournalWrites, LoopEvent<Object> {
        private final List<Part> parts;

        Batch(List<Part> parts) {
            this.parts = parts;
        }

        @Override
        public void write() throws StorageException {
            for (Part part : parts) {
                for (JournalQueue.Task task : part.tasks) {
                    task.run();
                }
                if (part.syncs) {
                    part.writer.requestSync();
                }
            }
        }

        @Override
        public void sync(Supplier<DiskSpace> space) throws StorageException {
            for (Part part : parts) {
                part.writer.sync();
                if (part.refreshesSpace) {
                    part.writer.syncAll();
                    part.writer.idle();
                }
            }
            mailbox.add(this);
        }

        @Override
        public void deliverTo(Object loop) {
            for (Part part : parts) {
                backlogBytes -= part.bytes;
                part.queue.backlog -= part.bytes;
                part.queue.written.run();
            }
        }
    }

    private final BatchQueue<JournalWrites> storageThread;
    private final Mailbox<?> mailbox;
    private final LongSupplier writingNanos;

    private List<Part> open = new ArrayList<>();
    private long batches;
    private long backlogBytes;

    /**
     * Creates an instance without groups.
     *
     * @param storageThread the queue that the storage thread reads
     * @param writingNanos supplies the duration of the storage thread's current write
     */
    public SharedWrites(BatchQueue<JournalWrites> storageThread, Mailbox<?> mailbox, LongSupplier writingNanos) {
        this.storageThread = storageThread;
        this.mailbox = mailbox;
        this.writingNanos = writingNanos;
    }

    /**
     * Creates the queue of a group. Any thread may call this.
     *
     * @param written runs on the event loop after operations of the group have run, and any requested sync has ended
     */
    public Queue queue(JournalWriter writer, Runnable written) {
        return new Queue(writer, written);
    }

    /** Makes the next {@link #push} also submit the operations of a member that has its own {@link JournalJob}. */
    public void add(JournalJob job) {
        storageThread.add(job);
    }

    /** Passes all queued operations to the storage thread. */
    public void push() {
        if (!open.isEmpty()) {
            storageThread.add(new Batch(open));
            open = new ArrayList<>(open.size());
            batches++;
        }
        storageThread.push();
    }

    /** {@return the bytes that wait to be written, summed over all groups} */
    public long backlogBytes() {
        return backlogBytes;
    }

    /** Stops the storage thread after it has run the submitted operations. */
    public void finish() {
        push();
        storageThread.finish();
    }
}
