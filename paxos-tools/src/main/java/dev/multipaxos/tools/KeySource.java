package dev.multipaxos.tools;

import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Where commands find the secret or a token. No option takes the text, because other users can see the arguments. */
enum KeySource {
    SECRET("secret-file", "PAXOS_SECRET", Tls::secret),
    TOKEN("token-file", "PAXOS_TOKEN", Tls::token);

    /** The name of the option, and of the entry in a settings file. */
    final String option;

    final String variable;

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    private final Function<String, Tls> parser;

    KeySource(String option, String variable, Function<String, Tls> parser) {
        this.option = option;
        this.variable = variable;
        this.parser = parser;
    }

    Tls fromFile(Setting file) {
        Path path;
        try {
            path = file.path().toRealPath();
        } catch (CommandFailed | IOException e) { // Its message shows the value, which may be the key itself.
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    file.place() + " names no file that can be found. To pass the text itself, set the variable "
                            + variable);
        }
        try {
            return parse(TextFiles.read(path), file.place());
        } catch (IOException e) {
            throw new CommandFailed(CommandFailed.USAGE, file.place() + " cannot be read: " + CommandFailed.text(e));
        }
    }

    /** {@return the key in the environment; null if the variable is not set} An empty variable is an error. */
    @Nullable
    Tls fromEnvironment() {
        String text = System.getenv(variable);
        return text == null ? null : parse(text, variable);
    }

    private Tls parse(String text, String place) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw new CommandFailed(CommandFailed.USAGE, place + ": " + e.getMessage());
        }
    }
}
