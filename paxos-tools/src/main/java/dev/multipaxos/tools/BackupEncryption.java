package dev.multipaxos.tools;

import dev.multipaxos.operator.BackupKeys;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that choose whether a new backup is encrypted. */
@SuppressWarnings("UnusedVariable") // picocli sets the options
final class BackupEncryption {

    @Option(
            names = "--keys",
            paramLabel = "FILE",
            description = "encrypt the backup with the last key in this file, which has the same format as the"
                    + " members' key file")
    private @Nullable String keyFile;

    @Option(names = "--clear-text", description = "do not encrypt the backup, even if the members encrypt their files")
    private boolean clearText;

    /** {@return the keys or the choice of clear text; null if neither option was given} */
    @Nullable
    BackupKeys choice() {
        if (clearText && keyFile != null) {
            throw new CommandFailed(CommandFailed.USAGE, "specify --keys or --clear-text, not both");
        }
        return clearText ? BackupKeys.clearText() : FileBackupKeys.ofFile(keyFile, false);
    }
}
