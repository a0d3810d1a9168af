package dev.multipaxos.tools;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupResult;
import dev.multipaxos.wire.PeerText;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code paxos backup}. */
@Command(
        name = "backup",
        sortOptions = false,
        description = "Backs up the state of a running cluster from a healthy member. The backup"
                + " contains every command that was acknowledged before the backup began. If that"
                + " cannot be confirmed, the backup fails.",
        footer = {
            "",
            "Example: paxos backup --at db1:7001,db2:7001 --to /backup/monday.paxos",
            "         paxos backup --at db1:7001,db2:7001 --to /backup/db --follow",
            "         paxos backup --at h1:7101,h2:7101 --group alice --to /backup/alice.paxos"
        })
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
final class BackupCommand implements Callable<Integer> {

    private static final String STREAM = "-";

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    @Option(
            names = "--to",
            required = true,
            paramLabel = "FILE",
            description = "the backup file, or - for standard output; with --follow, a directory")
    private String to;

    @Option(
            names = "--follow",
            description = "keep copying the log until the command is stopped, so that any slot or point in time"
                    + " can be restored")
    private boolean follow;

    @Option(
            names = "--every",
            paramLabel = "TIME",
            defaultValue = "24h",
            description = "with --follow: the interval between full backups (${DEFAULT-VALUE})")
    private String every;

    @Option(
            names = "--report-every",
            paramLabel = "TIME",
            defaultValue = "1m",
            description = "with --follow: how often the lag is printed (${DEFAULT-VALUE})")
    private String reportEvery;

    @Mixin
    private BackupEncryption encryption;

    @Option(
            names = "--allow-stale",
            description = "if no quorum confirms the backup within the timeout, copy from the most up-to-date"
                    + " member; acknowledged commands may be missing")
    private boolean allowStale;

    @Option(
            names = "--consistent",
            negatable = true,
            description = "for hosts: pause all groups for as long as it takes to capture one moment, or never pause"
                    + " them. By default a backup tries with brief pauses, and --follow does not pause")
    private @Nullable Boolean consistent;

    /** Instantiated by picocli. */
    BackupCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        BackupOptions options = options();
        if (follow) {
            follow(cluster, options);
        } else if (to.equals(STREAM)) {
            // System.out would not report a write error, such as a full disk.
            try (OutputStream out = new FileOutputStream(FileDescriptor.out)) {
                BackupResult result =
                        cluster.onTarget(target -> target.operator().backUp(cluster.addresses(), out, options));
                warn(result);
                output.progress(
                        isOfHosts(result) ? content(result) : "slot " + result.slot() + ", from " + result.member());
            }
        } else {
            Path file = path();
            checkNewFile(file);
            BackupResult result = write(cluster, file, options);
            warn(result);
            printResult(file, result);
        }
        return 0;
    }

    /** Checks that the option {@code --to} names a new file in an existing directory. */
    static void checkNewFile(Path file) {
        if (Files.exists(file)) {
            throw new CommandFailed(
                    CommandFailed.USAGE, "--to: " + file + " already exists: specify another file, or remove it");
        }
        Path parent = file.toAbsolutePath().getParent();
        if (parent == null || !Files.isDirectory(parent)) {
            throw new CommandFailed(CommandFailed.USAGE, "--to: the directory " + parent + " does not exist");
        }
    }

    /**
     * Writes the file. Ctrl-C or SIGTERM interrupts the thread that copies the backup, so that the thread deletes the
     * unfinished file.
     */
    private static BackupResult write(Cluster cluster, Path file, BackupOptions options) {
        ShutdownInterrupt interrupt = new ShutdownInterrupt();
        try {
            return cluster.onTarget(target -> target.operator().backUp(cluster.addresses(), file, options));
        } catch (IOException e) {
            throw new CommandFailed(CommandFailed.FAILED, file + " was not written: " + CommandFailed.text(e));
        } finally {
            interrupt.end();
        }
    }

    private BackupOptions options() {
        BackupOptions options =
                BackupOptions.defaults().withStaleAllowed(allowStale).withProgress(new ProgressLine(output));
        options = consistent == null ? options : options.withConsistentGroups(consistent);
        BackupKeys keys = encryption.choice();
        return keys == null ? options : options.withKeys(keys);
    }

    private void follow(Cluster cluster, BackupOptions options) {
        if (to.equals(STREAM) || Files.isRegularFile(path())) {
            throw new CommandFailed(CommandFailed.USAGE, "--to: with --follow, '" + to + "' must be a directory");
        }
        Duration interval = Setting.ofOption("--every", every).duration();
        FollowReporter reporter = new FollowReporter(
                output, Setting.ofOption("--report-every", reportEvery).duration());
        try {
            cluster.onTarget(target -> {
                target.operator().follow(path(), cluster.addresses(), interval, options, reporter);
                return 0;
            });
        } catch (IOException e) {
            throw new CommandFailed(
                    CommandFailed.FAILED, "the continuous backup to " + path() + " failed: " + CommandFailed.text(e));
        }
    }

    private Path path() {
        return Setting.ofOption("--to", to).path();
    }

    private void warn(BackupResult result) {
        if (result.isStale()) {
            output.progress(
                    "WARNING: the backup is stale: no quorum confirmed it, so it may lack acknowledged commands");
            result.staleGroups()
                    .forEach(name -> output.progress("  no quorum confirmed group " + PeerText.quoted(name)));
        }
    }

    /**
     * Tells the two kinds of backup apart. A backup of standalone nodes lists no groups and always has a slot number. A
     * backup of hosts either lists groups or has no slot number.
     */
    private static boolean isOfHosts(BackupResult result) {
        return !result.groups().isEmpty() || result.slot() == 0;
    }

    private static String content(BackupResult result) {
        if (!isOfHosts(result)) {
            return "the state up to slot " + result.slot();
        } else if (result.groups().size() == 1) {
            return "group " + PeerText.quoted(result.groups().get(0)) + " up to slot " + result.slot();
        }
        return result.groups().size() + " groups" + (result.isConsistent() ? ", all at one moment" : "");
    }

    private void printResult(Path file, BackupResult result) throws IOException {
        long bytes = Files.size(file);
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeStringProperty("file", file.toString());
                json.writeNumberProperty("bytes", bytes);
                json.writeNumberProperty("slot", result.slot());
                json.writeStringProperty("member", result.member());
                json.writeBooleanProperty("stale", result.isStale());
                json.writeStringProperty("key", result.keyId());
                if (isOfHosts(result)) {
                    json.writeNumberProperty("groups", result.groups().size());
                    Output.writeTexts(json, "staleGroups", result.staleGroups());
                    json.writeBooleanProperty("consistent", result.isConsistent());
                }
                json.writeEndObject();
            });
        } else {
            output.line(file + ": " + content(result) + ", " + bytes + " bytes"
                    + (isOfHosts(result) ? "" : ", from " + result.member())
                    + (result.keyId().isEmpty() ? "" : ", encrypted with key '" + result.keyId() + "'"));
        }
    }
}
