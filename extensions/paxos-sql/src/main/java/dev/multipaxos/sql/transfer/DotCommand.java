package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.sqlite.SqlFailure;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** A command of the shell, such as {@code .read 'my file.sql'}. The name includes the dot. */
public record DotCommand(String name, List<String> arguments) {
    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|'([^']*)'|(\\S+)");

    static DotCommand parse(String line) {
        List<String> words = WORD.matcher(line.replaceFirst(";$", ""))
                .results()
                .map(word -> word.group(word.group(1) != null ? 1 : word.group(2) != null ? 2 : 3))
                .toList();
        return new DotCommand(words.get(0), words.subList(1, words.size()));
    }

    /**
     * {@return the only argument, as a path}
     *
     * @throws SqlFailure if there is not exactly one argument, or it is not a path
     */
    public Path file() {
        if (arguments.size() != 1) {
            throw SqlFailure.refused(name + " takes one file name, in quotes if it contains spaces");
        }
        String file = arguments.get(0);
        try {
            return file.startsWith("~/") ? Path.of(System.getProperty("user.home"), file.substring(2)) : Path.of(file);
        } catch (InvalidPathException e) {
            throw SqlFailure.refused("'" + file + "' is not a valid file name: " + e.getReason());
        }
    }
}
