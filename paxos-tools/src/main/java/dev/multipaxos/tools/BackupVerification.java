package dev.multipaxos.tools;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.BackupReport.Slots;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/** The part of {@code paxos verify} that checks backups. */
final class BackupVerification {

    private BackupVerification() {}

    /**
     * {@return whether the path is a backup; any file counts as a backup, and a directory counts if it contains backups
     * and is not a node's data directory}
     */
    static boolean isBackup(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return Files.exists(path);
        } else if (Files.exists(path.resolve("IDENTITY")) || Files.exists(path.resolve("MANIFEST"))) {
            return false;
        }
        return Directories.list(path).stream()
                .anyMatch(file -> file.toString().endsWith(".paxos") || file.endsWith("PROGRESS"));
    }

    /** Verifies a backup and prints the result. {@return the exit code} */
    static int run(Path backup, @Nullable BackupKeys keys, Output output) throws IOException {
        RangesCommand.rejectRangesBackup(backup, "verify");
        BackupReport report = BackupReport.verify(backup, keys);
        if (output.isJson()) {
            output.json(json -> write(json, report));
        } else {
            for (BackupReport.File file : report.files()) {
                if (file.problem().isEmpty()) {
                    output.line(file.path() + ": intact, " + (file.isLog() ? "log of " : "backup of ")
                            + (file.slots() == null ? "no slots" : file.slots())
                            + (file.keyId().isEmpty() ? "" : ", encrypted with key '" + file.keyId() + "'"));
                }
            }
            report.problems().forEach(output::line);
            report.notes().forEach(note -> output.line("note: " + note));
            String slots = report.restorable().stream().map(Slots::toString).collect(Collectors.joining(", "));
            output.line((report.isIntact() ? "intact: " : "DAMAGED: ")
                    + report.files().size() + (report.files().size() == 1 ? " file; " : " files; ")
                    + (slots.isEmpty() ? "nothing" : slots) + " can be restored");
        }
        return report.isIntact() ? 0 : CommandFailed.FAILED;
    }

    private static void write(JsonGenerator json, BackupReport report) {
        json.writeStartObject();
        json.writeBooleanProperty("whole", report.isIntact());
        json.writeArrayPropertyStart("files");
        for (BackupReport.File file : report.files()) {
            json.writeStartObject();
            json.writeStringProperty("file", file.path().toString());
            json.writeStringProperty("kind", file.isLog() ? "log" : "backup");
            Slots slots = file.slots();
            if (slots != null) {
                write(json, slots);
            }
            json.writeStringProperty("key", file.keyId());
            json.writeStringProperty("problem", file.problem());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayPropertyStart("restorable");
        for (Slots slots : report.restorable()) {
            json.writeStartObject();
            write(json, slots);
            json.writeEndObject();
        }
        json.writeEndArray();
        Output.writeTexts(json, "problems", report.problems());
        Output.writeTexts(json, "notes", report.notes());
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, Slots slots) {
        json.writeNumberProperty("firstSlot", slots.first());
        json.writeNumberProperty("lastSlot", slots.last());
    }
}
