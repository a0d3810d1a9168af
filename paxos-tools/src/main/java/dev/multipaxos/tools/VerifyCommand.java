package dev.multipaxos.tools;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code paxos verify}. */
@Command(
        name = "verify",
        description = "Verifies a storage directory, a backup file or a directory of backups. Reports damaged or"
                + " missing data, with exit code 1.",
        footer = {
            "",
            "Example: ${ROOT-COMMAND-NAME} verify /var/lib/paxos",
            "         ${ROOT-COMMAND-NAME} verify /backup/monday.paxos"
        })
final class VerifyCommand extends DirectoryCommand {

    @Option(
            names = "--require-encryption",
            description = "for backups, with --keys: report files that are not encrypted")
    private boolean requireEncryption;

    /** Instantiated by picocli. */
    VerifyCommand() {}

    @Override
    public Integer call() throws IOException {
        if (Files.exists(directory()) && !Files.isDirectory(directory()) && !Files.isRegularFile(directory())) {
            throw wrong(directory()
                    + " is not a regular file. A backup is read more than once, so save it to a file first");
        } else if (BackupVerification.isBackup(directory())) {
            return BackupVerification.run(directory(), FileBackupKeys.of(keys(), requireEncryption), output());
        } else if (!Files.exists(directory())) {
            throw wrong(directory() + " is not a directory or a backup file: it does not exist");
        } else if (requireEncryption) {
            throw wrong("--require-encryption is for backups; 'inspect' lists the keys that a storage directory needs");
        }
        return super.call();
    }

    @Override
    int run(PrintWriter out) throws IOException {
        Summary summary = new Summary();
        visit(summary);
        summary.verifySaves();
        boolean whole = summary.damage().isEmpty();
        if (output().isJson()) {
            output().json(json -> {
                json.writeStartObject();
                json.writeBooleanProperty("whole", whole);
                json.writeNumberProperty("segments", summary.segments().size());
                json.writeNumberProperty("batches", summary.batches());
                json.writeNumberProperty("records", summary.records());
                json.writeNumberProperty("snapshots", summary.snapshots().size());
                json.writeNumberProperty("unfinishedBytes", summary.tail());
                Damage.write(json, summary.damage());
                json.writeEndObject();
            });
        } else {
            summary.damage().forEach(out::println);
            if (summary.tail() > 0) {
                out.println("a write of " + summary.tail()
                        + " bytes at the end was not finished; it was never acknowledged, and the next start"
                        + " removes it");
            }
            out.println((whole ? "intact: " : "DAMAGED: ") + summary.segments().size() + " segments, "
                    + summary.batches() + " batches, " + summary.records() + " records, "
                    + summary.snapshots().size() + " snapshots");
        }
        return whole ? 0 : 1;
    }
}
