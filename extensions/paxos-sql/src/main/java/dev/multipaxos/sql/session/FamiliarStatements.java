package dev.multipaxos.sql.session;

import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.ResponseCounts;
import dev.multipaxos.util.RetryGuard;
import java.util.List;

/**
 * Remembers the statements that members have answered, and so tells a {@link RetryGuard} which requests are familiar.
 * Statements that differ only in arguments, digits and string literals are of one kind. A statement is familiar only if
 * one of its kind and at least about its size has been answered, because a huge value can be fatal. Thread-safe.
 */
final class FamiliarStatements {
    private static final int SMALL_BYTES = 256;

    private final ResponseCounts kinds = new ResponseCounts();

    /** {@return the guard for all attempts of a request with these statements} */
    RetryGuard guard(List<Statement> statements) {
        return new RetryGuard(() ->
                statements.stream().allMatch(statement -> kinds.count(kind(statement) + sizeClass(statement)) > 0));
    }

    void addAll(List<Statement> statements) {
        for (Statement statement : statements) {
            long kind = kind(statement);
            for (int size = sizeClass(statement); size >= 0; size--) {
                kinds.add(kind + size);
            }
        }
    }

    /** {@return 0 for a small statement, and one more for each doubling of the size} */
    private static int sizeClass(Statement statement) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(statement.getSerializedSize() / SMALL_BYTES);
    }

    private static long kind(Statement statement) {
        long hash = SqlText.fingerprint(statement.getSql());
        // Describing a statement does not run it.
        return Integer.SIZE * (statement.getDescribeOnly() ? ~hash : hash); // leaves room for the size class
    }
}
