package dev.multipaxos.util;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Syntax that a shell or another file format would interpret, but that remains part of a setting's value. A path with
 * such syntax names another place than its author meant, and a member would start there without its data.
 */
public enum TypingMistake {
    COMMENT("\\s(#|//|;|!)|[#;]\\s", "a comment after a value is part of the value; put it on a line of its own"),
    QUOTES("^['`‘]|['`’]$|[\"“”]", "quotes are part of the value; remove them"),
    TILDE("^~", "~ is not expanded; write the full path"),
    VARIABLE(
            "\\$[{(]|(^|[^\\p{Alnum}])\\$[\\p{Alpha}_]|%[\\p{Alpha}_][\\w()]*%|\\{\\{",
            "variables are not expanded; write the value itself"),
    // A digit after the colon is the port of an address.
    URL("^(?i)(file|classpath):(?!\\d)", "a URL is not a path; write the path itself"),
    BACKSLASH(
            "^\\p{Alpha}:[^\\\\/\\d]|[\\t\\n\\r\\f]",
            "a properties file treats a backslash as an escape; use forward slashes, or double each backslash"),
    INVISIBLE(
            "[\\p{Cc}\\p{Cf}]|^\\h|\\h$",
            "the value has an invisible character, such as a no-break space; type it again");

    private final Pattern pattern;
    private final String advice;

    TypingMistake(String pattern, String advice) {
        this.pattern = Pattern.compile(pattern);
        this.advice = advice;
    }

    /** {@return the first mistake in a value} */
    public static Optional<TypingMistake> in(String value) {
        return Arrays.stream(values()).filter(mistake -> mistake.isIn(value)).findFirst();
    }

    public boolean isIn(String value) {
        return pattern.matcher(value).find();
    }

    /** {@return what is wrong, and how to correct it} */
    public String advice() {
        return advice;
    }

    /** {@return whether a path is a file or a directory with contents} Such a path is used however it is spelled. */
    public static boolean holdsData(Path path) {
        if (!Files.isDirectory(path)) {
            return Files.exists(path);
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
            return entries.iterator().hasNext();
        } catch (IOException e) {
            return true; // Opening the directory reports the actual problem.
        }
    }
}
