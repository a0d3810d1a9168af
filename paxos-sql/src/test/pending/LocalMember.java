package dev.multipaxos.sql;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.SqlStateMachine.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member's database, running without a Paxos node. The test keeps the log and decides when each member applies the
 * log's commands.
 */
final class LocalMember implements AutoCloseable {

    /** The log time of every slot. This instant lies far in the past. */
    static final Instant LOG_TIME = Instant.EPOCH;

    record At(long slot, Instant logTime) implements StateMachine.Context {}

    private final List<List<Request>> log;
    private final SqlStateMachine machine;
    private final List<Entry> entries = new ArrayList<>();
    private final boolean lost;
    private long slot;

    /** Opens the database in a directory. All members share the log, which has a list of commands for each slot. */
    LocalMember(Path directory, List<List<Request>> log, CrashPoints crashPoints) throws IOException {
        this.log = log;
        machine = new SqlStateMachine(directory, Long.MAX_VALUE, crashPoints); // The test triggers checkpoints.
        long held = machine.open(entries::add);
        lost = held == DurableStateMachine.LOST;
        slot = Math.max(0, held);
    }

    LocalMember(Path directory, List<List<Request>> log) throws IOException {
        this(directory, log, CrashPoints.NONE);
    }

    long slot() {
        return slot;
    }

    boolean isLost() {
        return lost;
    }

    List<Entry> entries() {
        return entries;
    }

    SqlStateMachine machine() {
        return machine;
    }

    /** Applies the log up to a slot and returns the results of that slot. */
    List<Answer> executeUpTo(long last) {
        List<Answer> answers = List.of();
        while (slot < last) {
            long next = slot + 1;
            answers = log.get((int) slot).stream()
                    .map(command -> machine.apply(new At(next, LOG_TIME), command))
                    .toList();
            machine.executed(next, entriesAt(next));
            slot = next;
        }
        return answers;
    }

    private static List<Entry> entriesAt(long slot) {
        return List.of(new Entry(Bytes.utf8("last"), Bytes.utf8("slot " + slot)));
    }

    List<Answer> catchUp() {
        return executeUpTo(log.size());
    }

    <T extends @Nullable Object> Rehearsed<T> rehearse(SqlTransaction<T, ?> transaction) {
        return machine.rehearse(false, transaction);
    }

    /**
     * Runs a transaction on this member and applies the rest of the log. Returns an empty result if the transaction
     * made no writes.
     */
    Answer transact(SqlTransaction<?, ?> transaction) {
        Rehearsed<?> rehearsed = rehearse(transaction);
        if (rehearsed.thrown() instanceof RuntimeException known) {
            throw known;
        } else if (rehearsed.thrown() != null) {
            throw new AssertionError(rehearsed.thrown());
        } else if (rehearsed.commit() == null) {
            return Answer.getDefaultInstance();
        }
        log.add(List.of(Request.newBuilder().setCommit(rehearsed.commit()).build()));
        return catchUp().get(0);
    }

    Answer migrate(String id, String... scripts) {
        Migrate migration = machine.rehearse(
                id,
                StatementPolicy.inMigration(scripts).stream().map(SqlText::text).toList());
        log.add(List.of(Request.newBuilder().setMigrate(migration).build()));
        return catchUp().get(0);
    }

    /** Returns a snapshot of the whole database. */
    byte[] dump() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        machine.snapshot().writeTo(out);
        return out.toByteArray();
    }

    void install(LocalMember from) throws IOException {
        machine.install(from.slot, entriesAt(from.slot), new ByteArrayInputStream(from.dump()));
        slot = from.slot;
    }

    List<SqlRow> query(String sql, @Nullable Object... arguments) {
        Rehearsed<List<SqlRow>> found = machine.rehearse(true, run -> run.query(sql, arguments));
        List<SqlRow> rows = found.result();
        if (rows == null) {
            throw new AssertionError(found.thrown());
        }
        return rows;
    }

    @Override
    public void close() {
        machine.close();
    }
}
