package dev.multipaxos.tools;

import dev.multipaxos.core.Value;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandText;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import tools.jackson.core.JsonGenerator;

/** A readable form of the commands in one slot. */
record BatchText(Instant logTime, List<Command> commands) {

    static BatchText of(Value.Batch batch) throws WireException {
        List<Command> commands = new ArrayList<>();
        Commands.forEach(batch.commands(), commands::add);
        return new BatchText(Instant.ofEpochMilli(batch.stampMillis()), commands);
    }

    /** Prints one indented line for each command. */
    void print(PrintWriter out) {
        for (Command command : commands) {
            out.println("  " + logTime + " " + kind(command) + " " + CommandText.of(command, Integer.MAX_VALUE));
        }
    }

    /** Adds fields to the object of the record. */
    void write(JsonGenerator json) {
        json.writeStringProperty("logTime", logTime.toString());
        json.writeArrayPropertyStart("commands");
        for (Command command : commands) {
            json.writeStartObject();
            json.writeStringProperty("kind", kind(command));
            json.writeStringProperty("session", Long.toString(command.session())); // It may not fit into a double.
            json.writeNumberProperty("sequence", command.sequence());
            String text = CommandText.printable(command.payload());
            if (text != null) {
                json.writeStringProperty("text", text);
            } else {
                json.writeStringProperty(
                        "hex", HexFormat.of().formatHex(command.payload().toArray()));
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /** The library logs its cursors, locks and node ids as {@code APPLY}, but the state machine never gets them. */
    private static String kind(Command command) {
        return command.session() == MetadataUpdate.SESSION
                ? "METADATA"
                : command.kind().name();
    }
}
