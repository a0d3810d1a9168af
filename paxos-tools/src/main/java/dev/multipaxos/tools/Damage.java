package dev.multipaxos.tools;

import java.util.List;
import tools.jackson.core.JsonGenerator;

/**
 * A corruption found in a file.
 *
 * @param file the file's name
 * @param offset the byte offset in the file
 * @param what a description of the corruption
 */
record Damage(String file, long offset, String what) {

    @Override
    public String toString() {
        return file + ": offset " + offset + ": " + what;
    }

    static void write(JsonGenerator json, List<Damage> damage) {
        json.writeArrayPropertyStart("damage");
        for (Damage each : damage) {
            json.writeStartObject();
            json.writeStringProperty("file", each.file);
            json.writeNumberProperty("offset", each.offset);
            json.writeStringProperty("what", each.what);
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
