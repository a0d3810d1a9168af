package dev.multipaxos.sql.text;

import com.google.protobuf.ByteString;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The scripts of a migration, prepared to run as one transaction. The scripts' own BEGIN and COMMIT statements are
 * dropped. SQLite cannot switch foreign key enforcement on or off inside a transaction, so one setting applies to all
 * statements.
 *
 * @param statements the statements to execute
 * @param foreignKeysOff whether the scripts make any change while foreign keys are off
 * @param digest identifies the scripts, regardless of comments, spacing and the case of keywords
 */
public record MigrationScript(List<String> statements, boolean foreignKeysOff, ByteString digest) {

    /**
     * Parses scripts.
     *
     * @throws SqlFailure if a statement is not supported
     */
    public static MigrationScript of(List<String> scripts) {
        List<String> statements = new ArrayList<>();
        MessageDigest digest = Cells.sha256();
        boolean off = false;
        boolean inTransaction = false;
        boolean changesWhileOff = false;
        SqlText needsForeignKeys = null;
        for (String script : scripts) {
            for (SqlText statement : SqlText.statementsOfFile(script)) {
                add(digest, statement);
                ParsedStatement parsed = ParsedStatement.of(statement);
                Kind kind = parsed.kind();
                if (kind == Kind.ROLLBACK) {
                    throw ParsedStatement.refused(
                            statement,
                            "the script ends a transaction with ROLLBACK. If it is the"
                                    + " output of .dump, the dump is incomplete");
                } else if (kind == Kind.BEGIN || kind == Kind.COMMIT) {
                    inTransaction = kind == Kind.BEGIN;
                } else if (kind == Kind.SETTING && parsed.name().equals(Pragmas.FOREIGN_KEYS)) {
                    off = (inTransaction || parsed.value().isEmpty())
                            ? off
                            : parsed.value().equals("0");
                } else {
                    statements.add(statement.text());
                    changesWhileOff |= off && kind.writes();
                    if (!off && (kind.changesRows() || kind == Kind.DROP_TABLE)) {
                        needsForeignKeys = statement;
                    }
                }
            }
        }
        if (inTransaction) {
            throw SqlFailure.refused("the migration has a BEGIN without a COMMIT: check that its script is complete");
        } else if (changesWhileOff && needsForeignKeys != null) {
            throw ParsedStatement.refused(
                    needsForeignKeys,
                    "a migration is one transaction, so it cannot run some"
                            + " statements with foreign keys off and this one with foreign keys on: split it into two"
                            + " migrations");
        }
        return new MigrationScript(statements, changesWhileOff, ByteString.copyFrom(digest.digest()));
    }

    /** {@return the {@link #digest} of scripts, without checking their statements} */
    public static ByteString digestOf(List<String> scripts) {
        return digestOf(scripts, SqlText::statementsOfFile);
    }

    /** {@return the digest of scripts in which only a line feed ends a comment, as some stored migrations were read} */
    public static ByteString earlierDigestOf(List<String> scripts) {
        return digestOf(scripts, SqlText::statements);
    }

    private static ByteString digestOf(List<String> scripts, Function<String, List<SqlText>> split) {
        MessageDigest digest = Cells.sha256();
        scripts.forEach(script -> split.apply(script).forEach(statement -> add(digest, statement)));
        return ByteString.copyFrom(digest.digest());
    }

    private static void add(MessageDigest digest, SqlText statement) {
        digest.update(statement.normal().getBytes(StandardCharsets.UTF_8));
        digest.update((byte) 0);
    }
}
