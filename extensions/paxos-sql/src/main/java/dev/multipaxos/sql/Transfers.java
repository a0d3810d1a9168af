package dev.multipaxos.sql;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.transfer.Exporter;
import dev.multipaxos.sql.transfer.Importer;
import dev.multipaxos.sql.transfer.ScriptRunner;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Runs scripts, imports and exports for members and clients. Failures are converted to the exceptions of the public
 * API.
 */
final class Transfers {
    private Transfers() {}

    static void runScript(Sessions sessions, Path script) throws IOException {
        try {
            ScriptRunner.run(sessions, script);
        } catch (SqlFailure e) {
            throw exception(e);
        }
    }

    static boolean importDatabase(Sessions sessions, Path file, boolean waitsForCluster) throws IOException {
        try {
            return waitsForCluster ? Importer.runWhenAvailable(sessions, file) : Importer.run(sessions, file);
        } catch (SqlFailure e) {
            throw exception(e);
        }
    }

    static void exportDatabase(Sessions sessions, Path file) throws IOException {
        try {
            Exporter.run(sessions, file);
        } catch (SqlFailure e) {
            throw exception(e);
        }
    }

    /** A denial says nothing about the SQL, so it is reported like any other denied command. */
    private static RuntimeException exception(SqlFailure failure) {
        return failure.kind() == Failure.Kind.DENIED
                ? new PaxosException.NotExecuted(failure.failure().getMessage())
                : Conversions.exception(failure.failure());
    }
}
