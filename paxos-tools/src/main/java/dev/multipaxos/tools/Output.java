package dev.multipaxos.tools;

import java.io.PrintWriter;
import java.util.Collection;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.json.JsonFactory;

/** Prints the output of a command as human-readable text or as JSON. */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class Output {
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
            .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
            .build();

    /** Writes one JSON value. */
    interface Value {
        void write(JsonGenerator json);
    }

    @Option(names = "--json", scope = ScopeType.INHERIT, description = "print JSON instead of human-readable text")
    private boolean json;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    boolean isJson() {
        return json;
    }

    /** {@return the writer for results} */
    PrintWriter out() {
        return command.commandLine().getOut();
    }

    /**
     * Prints a line of text. Control characters are replaced, because the text may contain untrusted names, and such a
     * name must not be able to move the terminal's cursor.
     */
    void line(String text) {
        out().println(visible(text));
    }

    /** Prints a progress message to standard error. */
    void progress(String text) {
        command.commandLine().getErr().println(visible(text));
    }

    /** Prints a JSON value on a line of its own. */
    void json(Value value) {
        try (JsonGenerator generator = JSON.createGenerator(ObjectWriteContext.empty(), out())) {
            value.write(generator);
        }
        out().println();
    }

    /** Writes a field whose value is an array of strings. */
    static void writeTexts(JsonGenerator json, String name, List<String> texts) {
        json.writeArrayPropertyStart(name);
        for (String text : texts) {
            json.writeString(text);
        }
        json.writeEndArray();
    }

    /** Writes a field whose value is an array of numbers. */
    static void writeNumbers(JsonGenerator json, String name, Collection<Integer> numbers) {
        json.writeArrayPropertyStart(name);
        for (int number : numbers) {
            json.writeNumber(number);
        }
        json.writeEndArray();
    }

    /** {@return the text with each control character, except newlines and tabs, replaced by a question mark} */
    static String visible(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\n\t]]", "?");
    }
}
