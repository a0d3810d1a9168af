package dev.multipaxos.sql.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The statements of a transaction so far, each with the digest of the outcome that its caller has seen. The statements
 * can be replayed on a later state of the database, for example on a new leader. If the replay gives the same outcomes,
 * the transaction can continue there. The rowid of an INSERT is part of the outcome only once the application has read
 * the rowid; see {@link LastRowid}.
 */
public final class History {
    private static final int BYTES_MAX = 4 << 20;
    private static final int ENTRY_BYTES = 64;
    private static final int DIGEST_BYTES = 16;

    private record Seen(
            Statement statement,
            MessageLite outcome,
            @Nullable LastRowid rowid) {
        Statement replay() {
            Statement.Builder replay = statement.toBuilder();
            if (replay.getSeen().isEmpty()) {
                replay.setSeen(digest(outcome));
            }
            if (rowid != null && rowid.isRead()) {
                replay.setSeenRowid(rowid.peek());
            }
            return replay.build();
        }
    }

    private final List<Seen> seen = new ArrayList<>();
    private long bytes;
    private boolean complete = true;

    /** Records a statement with its {@link Result} or {@link Failure}. */
    public void add(Statement statement, MessageLite outcome) {
        add(statement, outcome, null);
    }

    /** Records a statement with its outcome, and with its rowid if it has one. */
    void add(Statement statement, MessageLite outcome, @Nullable LastRowid rowid) {
        if (!complete || (outcome instanceof Failure failure && isInterruption(failure))) {
            return;
        }
        // Keep a small outcome as it is. Its digest is then computed only if there is a replay, which is rare.
        boolean small = outcome.getSerializedSize() < 256;
        seen.add(
                small
                        ? new Seen(statement, outcome, rowid)
                        : new Seen(
                                statement.toBuilder().setSeen(digest(outcome)).build(),
                                Result.getDefaultInstance(),
                                rowid));
        bytes += statement.getSerializedSize() + ENTRY_BYTES;
        if (bytes > BYTES_MAX) {
            discard();
        }
    }

    /**
     * {@return whether a statement timed out, was cancelled or found the member overloaded} The history omits such a
     * statement, because it has no effect and has returned nothing to its caller.
     */
    private static boolean isInterruption(Failure failure) {
        return failure.getKind() == Failure.Kind.TIMEOUT
                || failure.getKind() == Failure.Kind.CANCELLED
                || failure.getKind() == Failure.Kind.OVERLOADED;
    }

    /** {@return whether the history remains complete if these statements are added, each with a rowid} */
    public boolean hasRoomFor(List<Statement> statements) {
        long needed = 0;
        for (Statement statement : statements) {
            needed += statement.getSerializedSize() + 2L * ENTRY_BYTES;
        }
        return complete && bytes + needed <= BYTES_MAX;
    }

    /** Records that the transaction cannot be replayed. */
    public void discard() {
        complete = false;
        seen.clear();
    }

    public boolean isComplete() {
        return complete;
    }

    /** {@return the statements, each with the digest of its original outcome in the field {@code seen}} */
    public List<Statement> replay() {
        return seen.stream().map(Seen::replay).toList();
    }

    /** Updates the recorded rowids after a replay. The list has one rowid for each replayed statement. */
    void replayed(List<Long> rowids) {
        for (int i = 0; i < rowids.size(); i++) {
            LastRowid rowid = seen.get(i).rowid();
            if (rowid != null) {
                rowid.replayed(rowids.get(i));
            }
        }
    }

    /** {@return whether the result of a replayed statement is the one that its caller has seen} */
    public static boolean matches(Statement replayed, Result result) {
        return digest(result).equals(replayed.getSeen())
                && (!replayed.hasSeenRowid() || replayed.getSeenRowid() == result.getLastRowid());
    }

    /** {@return the digest of a {@link Failure}, or of a {@link Result} without its rowid} */
    public static ByteString digest(MessageLite outcome) {
        MessageDigest digest = Cells.sha256();
        digest.update((byte) (outcome instanceof Failure ? 1 : 0));
        MessageLite compared = outcome instanceof Result result && result.hasLastRowid()
                ? result.toBuilder().clearLastRowid().build()
                : outcome;
        return ByteString.copyFrom(digest.digest(compared.toByteArray()), 0, DIGEST_BYTES);
    }

    /** {@return the failure of a transaction whose replay gave another outcome for this statement} */
    public static SqlFailure conflict(Statement statement) {
        return new SqlFailure(
                        Failure.Kind.CONFLICT,
                        "the transaction was rolled back, because the result of one of its statements has changed since"
                                + " it ran (" + SqlText.shown(statement.getSql()) + "). Run the transaction again")
                .rolledBack();
    }

    /** {@return the failure of a transaction that was lost and cannot be replayed} */
    public static SqlFailure lost() {
        return new SqlFailure(
                        Failure.Kind.CONFLICT,
                        "the transaction was rolled back, because it has lost its snapshot or the write lock, for"
                                + " example in a failover, and is too large to be replayed. Run it again")
                .rolledBack();
    }
}
