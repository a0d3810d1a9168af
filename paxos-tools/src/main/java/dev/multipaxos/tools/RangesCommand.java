package dev.multipaxos.tools;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.RangesBackup;
import dev.multipaxos.ranges.backup.BackupReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code paxos ranges} and its subcommands. */
@Command(
        name = "ranges",
        description = "Backs up and restores the tables of range servers at one timestamp.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {RangesCommand.Backup.class, RangesCommand.Verify.class, RangesCommand.Restore.class},
        footer = {"", "Example: paxos ranges backup --at h1:7101,h2:7101 --to /backup/monday.ranges"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
final class RangesCommand {

    private static final String MAGIC = "PXRANGES";

    /** Instantiated by picocli. */
    RangesCommand() {}

    @Command(
            name = "backup",
            sortOptions = false,
            description = "Writes a consistent snapshot of all tables to a file, without blocking writers. The backup"
                    + " contains every write that was acknowledged before it began.",
            footer = {"", "Example: paxos ranges backup --at h1:7101,h2:7101 --to /backup/monday.ranges"})
    static final class Backup implements Callable<Integer> {
        @Mixin
        private Connection connection;

        @Mixin
        private Output output;

        @Option(names = "--to", required = true, paramLabel = "FILE", description = "the backup file to create")
        private String to;

        @Mixin
        private BackupEncryption encryption;

        @Override
        public Integer call() throws IOException {
            Setting setting = Setting.ofOption("--to", to);
            if (to.equals("-")) {
                throw setting.wrong("is not a file: a backup of ranges cannot be written to standard output");
            }
            Path file = setting.path();
            BackupCommand.checkNewFile(file);
            BackupKeys keys = encryption.choice();
            ShutdownInterrupt interrupt = new ShutdownInterrupt();
            try (Ranges ranges = connect(connection.cluster(), "ranges backup")) {
                return print(output, file, "written", ranges.backup(file, keys, progress(output)));
            } catch (UncheckedIOException e) {
                throw new CommandFailed(
                        CommandFailed.FAILED,
                        file + " was not written: " + CommandFailed.of(e).getMessage());
            } finally {
                interrupt.end();
            }
        }
    }

    @Command(
            name = "verify",
            description = "Checks that a backup of ranges is complete and undamaged. No cluster is needed.",
            footer = {"", "Example: paxos ranges verify /backup/monday.ranges"})
    static final class Verify implements Callable<Integer> {
        @Mixin
        private Output output;

        @Mixin
        private Decryption decryption;

        @Parameters(paramLabel = "BACKUP", description = "the backup file")
        private String backup;

        @Override
        public Integer call() throws IOException {
            Path file = Setting.ofOption("BACKUP", backup).existingFile();
            BackupKeys keys = decryption.keys();
            RangesBackup verified = RangesBackup.verify(file, keys);
            if (keys == null && !keyId(file).isEmpty()) {
                output.progress("only the checksums were checked: specify --keys to decrypt and authenticate the file");
            }
            return print(output, file, "verified", verified);
        }
    }

    @Command(
            name = "restore",
            sortOptions = false,
            description = "Writes a backup to a running, empty cluster with any number of hosts. If the restore is"
                    + " interrupted, repeat the command. Start the applications only after it has succeeded.",
            footer = {"", "Example: paxos ranges restore /backup/monday.ranges --at new1:7101,new2:7101"})
    static final class Restore implements Callable<Integer> {
        @Mixin
        private Connection connection;

        @Mixin
        private Output output;

        @Mixin
        private Decryption decryption;

        @Parameters(paramLabel = "BACKUP", description = "the backup file")
        private String backup;

        @Override
        public Integer call() throws IOException {
            Path file = Setting.ofOption("BACKUP", backup).existingFile();
            BackupKeys keys = decryption.keys();
            try (Ranges ranges = connect(connection.cluster(), "ranges restore")) {
                return print(output, file, "restored", ranges.restore(file, keys, progress(output)));
            }
        }
    }

    /** The options for reading an encrypted backup. */
    static final class Decryption {
        @Option(names = "--keys", paramLabel = "FILE", description = "the key file, for an encrypted backup")
        private @Nullable String keyFile;

        @Option(names = "--require-encryption", description = "with --keys: refuse a backup that is not encrypted")
        private boolean requireEncryption;

        @Nullable
        BackupKeys keys() {
            return FileBackupKeys.ofFile(keyFile, requireEncryption);
        }
    }

    /**
     * Fails with advice if the file is a backup of ranges, which {@code paxos ranges backup} writes. Without this
     * check, the commands for ordinary backups would report such a file as damaged.
     */
    static void rejectRangesBackup(Path file, String command) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            return;
        }
        try (InputStream in = Files.newInputStream(file)) {
            if (new String(in.readNBytes(MAGIC.length()), StandardCharsets.US_ASCII).equals(MAGIC)) {
                throw new CommandFailed(
                        CommandFailed.USAGE, file + " is a backup of ranges: use 'paxos ranges " + command + "'");
            }
        }
    }

    private static Ranges connect(Cluster cluster, String command) throws IOException {
        cluster.onTarget(target -> {
            target.requireHosts(command);
            target.requireNoGroup(command);
            return true;
        });
        Ranges.Builder builder = Ranges.builder()
                .servers(cluster.addresses().toArray(String[]::new))
                .deadline(cluster.timeout());
        cluster.protection().configure(builder::tls, builder::insecure);
        return builder.start();
    }

    private static Consumer<RangesBackup.Progress> progress(Output output) {
        ProgressLine line = new ProgressLine(output);
        return progress -> line.accept(describe(progress));
    }

    static String describe(RangesBackup.Progress progress) {
        String share = progress.percent() + "%";
        String size = (progress.bytes() >> 20) + " MiB";
        return switch (progress.stage()) {
            case VERIFYING -> "verifying the file: " + share + ", " + size;
            case SPLITTING -> "creating the ranges: " + share;
            case COPYING -> "copying the data: " + share + ", " + size;
        };
    }

    /** {@return the id of the key that a file is encrypted with; empty if there is none, or the file is a pipe} */
    private static String keyId(Path file) throws IOException {
        return Files.isRegularFile(file)
                ? BackupReader.header(file).getEncryption().getKeyId()
                : "";
    }

    private static int print(Output output, Path file, String action, RangesBackup backup) throws IOException {
        String keyId = keyId(file);
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeStringProperty("file", file.toString());
                json.writeStringProperty("timestamp", backup.timestamp().toString());
                json.writeNumberProperty("keys", backup.keys());
                json.writeNumberProperty("bytes", backup.bytes());
                json.writeNumberProperty("ranges", backup.ranges());
                json.writeStringProperty("key", keyId);
                json.writeEndObject();
            });
        } else {
            output.line(file + " was " + action + ": " + backup.keys() + " keys, " + backup.bytes() + " bytes, as of "
                    + backup.timestamp() + (keyId.isEmpty() ? "" : ", encrypted with key '" + keyId + "'"));
        }
        return 0;
    }
}
