package dev.multipaxos.testkit.sim;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Counts the executed jobs, and reports each to the history. A response starts with the job's index in the history. */
class JobMachine implements OrderedStateMachine<Job, Bytes>, AdmittingStateMachine<Job, Bytes> {

    static final int LARGE_RESPONSE_BYTES = 256 << 10;

    private final JobHistory history;
    int count;

    JobMachine(JobHistory history) {
        this.history = history;
    }

    @Override
    public Job admit(Sender sender, Job job) {
        history.admits();
        if (job.kind() == Job.Kind.FORBIDDEN) {
            throw new PaxosException.NotExecuted("the job is forbidden");
        }
        return job.admitted();
    }

    @Override
    public Bytes apply(Context at, Job job) {
        history.executed(count, at.slot(), job);
        return Bytes.wrap(ByteBuffer.allocate(job.kind() == Job.Kind.LARGE ? LARGE_RESPONSE_BYTES : Integer.BYTES)
                .putInt(count++)
                .array());
    }

    @Override
    public Snapshot snapshot() {
        int captured = count;
        return out -> new DataOutputStream(out).writeInt(captured);
    }

    @Override
    public void restore(InputStream in) {
        try {
            count = new DataInputStream(in).readInt();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The committed content of a database, which survives every crash. */
    static final class Database {
        private final Map<Bytes, Bytes> entries = new LinkedHashMap<>();
        private long slot;
        private int count;
    }

    /** The same state machine with its own store. */
    static final class Stored extends JobMachine implements DurableStateMachine<Job, Bytes> {
        private final Database database;
        private final int slotsPerCommit;
        private final List<Entry> uncommitted = new ArrayList<>();

        Stored(JobHistory history, Database database, int slotsPerCommit) {
            super(history);
            this.database = database;
            this.slotsPerCommit = slotsPerCommit;
        }

        @Override
        public long open(Consumer<Entry> entries) {
            database.entries.forEach((key, value) -> entries.accept(new Entry(key, value)));
            count = database.count;
            return database.slot;
        }

        @Override
        public void executed(long slot, List<Entry> changed) {
            uncommitted.addAll(changed);
            if (slot - database.slot >= slotsPerCommit) {
                commit(slot);
            }
        }

        private void commit(long slot) {
            uncommitted.forEach(entry -> database.entries.compute(entry.key(), (key, old) -> entry.value()));
            uncommitted.clear();
            database.slot = slot;
            database.count = count;
        }

        @Override
        public long durableSlot() {
            return database.slot;
        }

        @Override
        public void install(long slot, List<Entry> entries, InputStream in) {
            restore(in);
            database.entries.clear();
            uncommitted.clear();
            uncommitted.addAll(entries);
            commit(slot);
        }
    }
}
