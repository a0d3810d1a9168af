package dev.multipaxos.wire;

import com.google.protobuf.MessageLite;

/**
 * What a head says, where that is too rare to be worth writing by hand.
 *
 * @param kind of what kind it is: the number of the field that holds it
 * @param content all the rest, of a generated class
 */
record Said(int kind, MessageLite content) {

    /** Writes it as a field of a head. */
    void writeTo(HeadWriter out) {
        int field = out.begin(kind);
        out.fields(content);
        out.end(field);
    }
}
