package dev.multipaxos.tools;

import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The base class of the commands that read a directory without modifying it. These commands print their result as text
 * or JSON.
 */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
abstract class DirectoryCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(
            paramLabel = "DIRECTORY",
            description = "the storage directory; for verify, also a backup file or backup directory")
    private Path directory;

    @Mixin
    private Output output;

    @Option(
            names = "--in-use",
            description = "read the directory even if a node is using it; files that the node writes or removes"
                    + " may appear unfinished or damaged")
    private boolean inUse;

    @Option(
            names = "--keys",
            paramLabel = "FILE",
            description = "the node's key file, for an encrypted directory or backup; without it, less"
                    + " information is available")
    private @Nullable String keys;

    /**
     * Runs the command and prints its result.
     *
     * @return the exit code
     */
    abstract int run(PrintWriter out) throws IOException;

    @Override
    public Integer call() throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new ParameterException(spec.commandLine(), directory + " is not a directory");
        }
        if (!inUse && FileStorage.isInUse(new FileSystemDisk(directory))) {
            throw new ParameterException(
                    spec.commandLine(),
                    directory + " is in use by a node: stop the node first, or add --in-use to read the directory"
                            + " anyway");
        }
        PrintWriter out = spec.commandLine().getOut();
        int code = run(out);
        out.flush();
        return code;
    }

    final void visit(DirectoryVisitor visitor) throws IOException {
        Disk disk = new FileSystemDisk(directory);
        StorageKeys given = keys();
        boolean isStorage =
                given == null ? FileStorage.inspect(disk, visitor) : FileStorage.inspect(disk, given, visitor);
        if (!isStorage) {
            throw new ParameterException(spec.commandLine(), directory + " is not a storage directory");
        }
    }

    final @Nullable StorageKeys keys() {
        return keys == null
                ? null
                : StorageKeys.file(Setting.ofOption("--keys", keys).path());
    }

    final ParameterException wrong(String problem) {
        return new ParameterException(spec.commandLine(), problem);
    }

    final Output output() {
        return output;
    }

    final Path directory() {
        return directory;
    }
}
