package dev.multipaxos.tools;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code paxos sql export-backup}. */
@Command(
        name = "export-backup",
        sortOptions = false,
        description = "Writes the database in a backup to a new SQLite file. It needs no running cluster.",
        footer = {"", "Example: paxos sql export-backup monday.paxos monday.sqlite"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class SqlExportBackupCommand implements Callable<Integer> {
    @Parameters(
            index = "0",
            paramLabel = "BACKUP",
            description = "A backup file, or a directory written by 'paxos backup --follow'.")
    private Path backup;

    @Parameters(index = "1", paramLabel = "FILE", description = "The SQLite file to create.")
    private Path file;

    @Option(names = "--keys", paramLabel = "FILE", description = "The key file of an encrypted backup.")
    private @Nullable Path keyFile;

    @Option(names = "--slot", paramLabel = "N", description = "The last slot to replay.")
    private @Nullable Long slot;

    @Option(names = "--time", paramLabel = "TIME", description = "The last time to replay: 2026-12-23T08:15:00Z.")
    private @Nullable Instant time;

    @Option(names = "--allow-incomplete", description = "If slots are missing, export the state before them.")
    private boolean allowIncomplete;

    @Spec
    private CommandSpec spec;

    /** Instantiated by picocli. */
    SqlExportBackupCommand() {}

    @Override
    public Integer call() throws IOException {
        if (slot != null && time != null) {
            throw new ParameterException(spec.commandLine(), "specify --slot or --time, not both");
        }
        try (Restoration restoration = open()) {
            SqlDatabase.exportBackup(allowIncomplete ? restoration.allowIncomplete() : restoration, file);
            if (!restoration.trouble().isEmpty()) {
                spec.commandLine().getErr().println("WARNING: " + restoration.trouble());
            }
            spec.commandLine()
                    .getOut()
                    .println(file + ": the database up to slot " + restoration.slot() + ", " + restoration.time());
        }
        return 0;
    }

    private Restoration open() throws IOException {
        BackupKeys keys = keyFile == null ? null : new FileBackupKeys(StorageKeys.file(keyFile), false);
        if (slot != null) {
            return keys == null
                    ? Restoration.ofBackup(backup, slot)
                    : Restoration.ofEncryptedBackup(backup, keys, slot);
        } else if (time != null) {
            return keys == null
                    ? Restoration.ofBackup(backup, time)
                    : Restoration.ofEncryptedBackup(backup, keys, time);
        }
        return keys == null ? Restoration.ofBackup(backup) : Restoration.ofEncryptedBackup(backup, keys);
    }
}
