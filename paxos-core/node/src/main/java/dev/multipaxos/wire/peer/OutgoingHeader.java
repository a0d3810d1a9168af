package dev.multipaxos.wire.peer;

import com.google.protobuf.MessageLite;
import dev.multipaxos.wire.HeaderWriter;

/**
 * The message in the head of a frame, as an instance of a generated Protocol Buffers class. This form is used for the
 * kinds of message that are too rare to be worth encoding by hand.
 *
 * @param kind the number of the field that holds the message
 * @param content the generated message
 */
public record OutgoingHeader(int kind, MessageLite content) {

    /** Writes the message as a field of a head. */
    public void writeTo(HeaderWriter out) {
        int field = out.begin(kind);
        out.fields(content);
        out.end(field);
    }
}
