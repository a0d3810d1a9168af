package dev.multipaxos.tools;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.List;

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

    static void write(JsonGenerator json, List<Damage> damage) throws IOException {
        json.writeArrayFieldStart("damage");
        for (Damage each : damage) {
            json.writeStartObject();
            json.writeStringField("file", each.file);
            json.writeNumberField("offset", each.offset);
            json.writeStringField("what", each.what);
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
