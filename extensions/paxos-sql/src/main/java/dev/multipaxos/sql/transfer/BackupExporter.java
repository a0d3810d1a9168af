package dev.multipaxos.sql.transfer;

import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.IsolatedTransport;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * Exports the database that a backup contains. This class restores the backup into a temporary cluster of one member,
 * so the log is replayed exactly as a member would replay it, whatever its format.
 */
public final class BackupExporter {
    private static final Membership MEMBERS = Membership.of("1=" + IsolatedTransport.ADDRESS);
    private static final Duration REPLAY_DEADLINE = Duration.ofDays(1);

    private BackupExporter() {}

    public static void run(Restoration backup, Path file, Consumer<PaxosNode.Builder<?, ?>> settings)
            throws IOException {
        // The directory holds decrypted data. Only the owner has access to it.
        Path directory = OwnerOnly.createTempDirectory(TargetFile.checkNew(file), ".export-");
        try {
            backup.withAlpha(Limits.defaults().alpha())
                    .restore(1, MEMBERS, "export", FileStorage.at(directory.resolve("log")));
            try (SqlDatabase member = SqlDatabase.builder(directory)
                    .member(1, MEMBERS)
                    // Claim the highest application version, because the member's version must not be lower than that
                    // of the backup. This is harmless, because the version does not affect SQL commands.
                    .node(node -> node.version(Integer.MAX_VALUE))
                    .node(settings)
                    .node(node -> node.storage(FileStorage.at(directory.resolve("log")))
                            .transport(new IsolatedTransport()))
                    .start()) {
                member.node()
                        .read(Consistency.LINEARIZABLE, () -> true, REPLAY_DEADLINE)
                        .join();
                member.exportDatabase(file);
            }
        } catch (PaxosException | CompletionException e) {
            Throwable cause = Completions.unwrap(e);
            throw new IOException(
                    "the backup cannot be replayed. Check that it is the backup of a SQL database. If the cluster"
                            + " had its own limits and group, pass them to SqlDatabase.exportBackup: "
                            + cause.getMessage(),
                    cause);
        } finally {
            Directories.delete(directory);
        }
    }
}
