package dev.multipaxos.tools;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.Restoration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code paxos restore}. */
@Command(
        name = "restore",
        sortOptions = false,
        description = {
            "Creates a member of a new cluster from a backup. Run it for each member, then start the members.",
            "Without --to, it only verifies the files that it would use and shows their contents.",
            "Nodes of the old cluster cannot join the new cluster. The backup is not modified."
        },
        footer = {
            "",
            "Example: paxos restore /backup/monday.paxos --to /var/lib/paxos --node 1 --members 1=new1:7001,2=new2:7001,3=new3:7001",
            "         paxos restore /backup/monday.paxos --group alice --as alice-copy --live --at h1:7101"
        })
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
final class RestoreCommand implements Callable<Integer> {

    @Mixin
    private NewMember member;

    @Mixin
    private Output output;

    @Mixin
    private Connection connection;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--live",
            description = "for hosts: restore one group into a running cluster (see --at), not into a new one")
    private boolean live;

    @Parameters(paramLabel = "BACKUP", description = "a backup file, or a directory written by 'paxos backup --follow'")
    private String backup;

    @Option(
            names = "--slot",
            paramLabel = "N",
            description = "the last slot to restore; for hosts, a slot of one group")
    private @Nullable Long slot;

    @Option(
            names = "--time",
            paramLabel = "TIME",
            description = "omit commands proposed after this time: 2026-12-23T08:15:00Z, or '2026-12-23 08:15' in"
                    + " this machine's time zone")
    private @Nullable String time;

    @Option(names = "--require-encryption", description = "with --keys: refuse a backup that is not encrypted")
    private boolean requireEncryption;

    /** Instantiated by picocli. */
    RestoreCommand() {}

    @Override
    public Integer call() throws IOException {
        Path place = Setting.ofOption("BACKUP", backup).path();
        RangesCommand.rejectRangesBackup(place, "restore");
        if (!Files.exists(place)) {
            throw new CommandFailed(CommandFailed.USAGE, place + " does not exist");
        } else if (slot != null && time != null) {
            throw new CommandFailed(CommandFailed.USAGE, "specify --slot or --time, not both");
        } else if (live && member.isWanted()) {
            throw new CommandFailed(
                    CommandFailed.USAGE, "--live restores into a running cluster: omit --to, --node and --members");
        } else if (!live && spec.findOption("--at").getValue() != null) {
            throw new CommandFailed(
                    CommandFailed.USAGE, "--at: add --live to restore a group into that running cluster");
        }
        try (Restoration restoration = open(place)) {
            // Only the command line may select a group. A group in the environment or the settings file refers to a
            // running cluster, not to the backup.
            member.configure(restoration, spec.findOption("--group").getValue());
            if (live) {
                restoreLive(restoration);
                return 0;
            } else if (member.isWanted()) {
                member.make(restoration, "The old cluster, if it is still running, continues independently", output);
                return 0;
            }
            printSummary(place, restoration);
            return member.accepts(restoration) ? 0 : CommandFailed.FAILED;
        }
    }

    private void restoreLive(Restoration restoration) throws IOException {
        Cluster cluster = connection.cluster();
        cluster.withOperator(operator -> {
            restoration.restoreInto(operator, cluster.addresses());
            return 0;
        });
        if (!restoration.trouble().isEmpty()) {
            output.progress("WARNING: " + restoration.trouble());
        }
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeBooleanProperty("complete", restoration.shortfall().isEmpty());
                RestoredGroups.write(json, restoration);
                json.writeEndObject();
            });
        } else {
            output.line("restored " + RestoredGroups.extent(restoration) + ", into the running cluster");
        }
    }

    private void printSummary(Path place, Restoration restoration) throws IOException {
        String cluster = Long.toHexString(restoration.cluster());
        String layout = QuorumLayout.describe(restoration.oldMembership());
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeStringProperty("backup", place.toString());
                json.writeStringProperty("cluster", cluster);
                json.writeNumberProperty("slot", restoration.slot());
                json.writeStringProperty("time", restoration.time().toString());
                json.writeBooleanProperty("complete", restoration.shortfall().isEmpty());
                json.writeStringProperty("shortfall", restoration.shortfall());
                Output.writeTexts(json, "warnings", restoration.warnings());
                RestoredGroups.write(json, restoration);
                json.writeEndObject();
            });
        } else {
            output.line(place + ": cluster " + cluster + (restoration.isOfHosts() ? " of hosts, " : " ")
                    + RestoredGroups.extent(restoration) + ", " + layout);
            restoration.warnings().forEach(warning -> output.line("WARNING: " + warning));
            if (!restoration.shortfall().isEmpty()) {
                output.line("INCOMPLETE: " + restoration.shortfall()
                        + (member.accepts(restoration) ? "" : ". To restore it anyway, add --allow-incomplete"));
            }
            RestoredGroups.printConsistency(restoration, member.allowsDifferentMoments(), output);
            if (!restoration.inconsistency().isEmpty()) {
                output.line("INCONSISTENT: " + restoration.inconsistency()
                        + (member.accepts(restoration) ? "" : ". To restore it anyway, add --allow-inconsistent"));
            }
            output.line("To restore this backup, add --to DIRECTORY --node N --members 1=HOST:PORT,… for each"
                    + " member of a new cluster");
        }
    }

    private Restoration open(Path place) throws IOException {
        BackupKeys keys = FileBackupKeys.of(member.keys(), requireEncryption);
        if (slot != null) {
            return keys == null ? Restoration.ofBackup(place, slot) : Restoration.ofEncryptedBackup(place, keys, slot);
        } else if (time != null) {
            Instant at = instant(time);
            return keys == null ? Restoration.ofBackup(place, at) : Restoration.ofEncryptedBackup(place, keys, at);
        }
        return keys == null ? Restoration.ofBackup(place) : Restoration.ofEncryptedBackup(place, keys);
    }

    /** {@return the parsed time} The time zone, the seconds and the time of day are optional. */
    @SuppressWarnings("PlatformDefault") // An operator who types no zone means the time of this machine.
    static Instant instant(String typed) {
        String text = typed.strip().toUpperCase(Locale.ROOT).replaceFirst("\\s+", "T");
        ZoneId here = ZoneId.systemDefault();
        try {
            if (!text.contains("T")) {
                return LocalDate.parse(text).atStartOfDay(here).toInstant();
            }
            boolean hasZone = text.matches(".*T.*(Z|[+-]\\d\\d(:?\\d\\d)?)");
            return hasZone
                    ? OffsetDateTime.parse(text).toInstant()
                    : LocalDateTime.parse(text).atZone(here).toInstant();
        } catch (DateTimeException e) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    "--time: '" + typed + "' is not a valid time: use 2026-12-23T08:15:00Z, or '2026-12-23 08:15' in "
                            + here);
        }
    }
}
