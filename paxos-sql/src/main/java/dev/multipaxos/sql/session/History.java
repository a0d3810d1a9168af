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

/**
 * The statements of a transaction so far, each with the digest of the outcome that its caller has seen. If a replay on
 * another state gives the same outcomes, the transaction can continue there.
 */
public final class History {
    private static final int BYTES_MAX = 4 << 20;
    private static final int DIGEST_BYTES = 16;

    private record Seen(Statement statement, MessageLite outcome) {}

    private final List<Seen> seen = new ArrayList<>();
    private long bytes;
    private boolean complete = true;

    /** Records a statement with its {@link Result} or {@link Failure}. */
    public void add(Statement statement, MessageLite outcome) {
        if (!complete || (outcome instanceof Failure failure && isInterruption(failure))) {
            return;
        }
        // Digests are rarely needed, so a small outcome is kept as it is.
        boolean small = outcome.getSerializedSize() < 256;
        seen.add(
                small
                        ? new Seen(statement, outcome)
                        : new Seen(
                                statement.toBuilder().setSeen(digest(outcome)).build(), Result.getDefaultInstance()));
        bytes += statement.getSerializedSize() + 64;
        if (bytes > BYTES_MAX) {
            discard();
        }
    }

    /** An interrupted query has no effect, and has shown its caller nothing. */
    private static boolean isInterruption(Failure failure) {
        return failure.getKind() == Failure.Kind.TIMEOUT || failure.getKind() == Failure.Kind.CANCELLED;
    }

    /** Records that the transaction cannot be replayed. */
    public void discard() {
        complete = false;
        seen.clear();
    }

    public boolean isComplete() {
        return complete;
    }

    /** {@return the statements, each with {@code seen} set} */
    public List<Statement> replay() {
        return seen.stream()
                .map(one -> one.statement().getSeen().isEmpty()
                        ? one.statement().toBuilder()
                                .setSeen(digest(one.outcome()))
                                .build()
                        : one.statement())
                .toList();
    }

    /** {@return the digest of a {@link Result} or {@link Failure}} */
    public static ByteString digest(MessageLite outcome) {
        MessageDigest digest = Cells.sha256();
        digest.update((byte) (outcome instanceof Failure ? 1 : 0));
        return ByteString.copyFrom(digest.digest(outcome.toByteArray()), 0, DIGEST_BYTES);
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
                        "the transaction was rolled back, because the member that ran it has failed or is no longer the"
                                + " leader, and the transaction is too large to be replayed. Run it again")
                .rolledBack();
    }
}
