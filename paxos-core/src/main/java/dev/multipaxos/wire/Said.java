package dev.multipaxos.wire;

import com.google.protobuf.MessageLite;

/**
 * The message in a head, for kinds that are too rare to be worth encoding by hand.
 *
 * @param kind the number of the field that holds the message
 * @param content the generated message
 */
record Said(int kind, MessageLite content) {

    /** Writes the message as a field of a head. */
    void writeTo(HeadWriter out) {
        int field = out.begin(kind);
        out.fields(content);
        out.end(field);
    }
}
