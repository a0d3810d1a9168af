package dev.multipaxos.examples.kv;

import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/** Reads the file of {@code --secret-file} or {@code --token-file}. */
final class TlsFile {
    private TlsFile() {}

    /** Throws {@link CommandFailed} if the file cannot be read, or if the parser refuses its content. */
    static Tls read(String option, Path file, Function<String, Tls> parser) {
        try {
            return parser.apply(Files.readString(file));
        } catch (IOException e) {
            throw new CommandFailed(Kv.USAGE, option + " " + file + " cannot be read: " + e);
        } catch (IllegalArgumentException e) {
            throw new CommandFailed(Kv.USAGE, option + " " + file + ": " + e.getMessage());
        }
    }
}
