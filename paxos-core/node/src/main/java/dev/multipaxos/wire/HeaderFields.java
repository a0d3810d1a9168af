package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.util.List;

/**
 * Helpers for the hand-written code that decodes heads. A head is the Protocol Buffers header of a frame or record.
 * {@link HeaderWriter} is the encoding counterpart.
 */
public final class HeaderFields {
    /**
     * The field numbers from {@code FIRST_KIND} to {@code LAST_KIND} identify the message kind. All other fields belong
     * to the envelope.
     */
    private static final int FIRST_KIND = 16;

    private static final int LAST_KIND = 127;

    private HeaderFields() {}

    /** Encodes a generated message as a length-prefixed head. */
    public static Bytes delimited(MessageLite content) {
        HeaderWriter out = new HeaderWriter(content.getSerializedSize());
        out.fields(content);
        return out.finish();
    }

    /** Concatenates the parts of a body. The result is a copy unless there is only one part. */
    public static Bytes concatenated(List<Bytes> parts) {
        if (parts.size() == 1) {
            return parts.get(0);
        }
        int length = 0;
        for (Bytes part : parts) {
            length = Math.addExact(length, part.length());
        }
        byte[] whole = new byte[length];
        int at = 0;
        for (Bytes part : parts) {
            System.arraycopy(part.array(), part.offset(), whole, at, part.length());
            at += part.length();
        }
        return Bytes.wrap(whole);
    }

    /**
     * Starts reading an embedded message.
     *
     * @param in positioned after the tag
     * @return the outer limit, to pass to {@link #endMessage}
     */
    public static int enterMessage(CodedInputStream in) throws IOException {
        return in.pushLimit(in.readRawVarint32());
    }

    public static void endMessage(CodedInputStream in, int outerLimit) throws IOException {
        in.checkLastTagWas(0);
        in.popLimit(outerLimit);
    }

    /**
     * Distinguishes the field that holds the message from the envelope fields.
     *
     * @return the field number if it identifies the message kind, otherwise 0
     * @throws WireException if the number identifies a kind but the field is not length-delimited
     */
    public static int kind(int tag) throws WireException {
        int field = WireFormat.getTagFieldNumber(tag);
        if (field < FIRST_KIND || field > LAST_KIND) {
            return 0;
        }
        if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
            throw unknownKind("message", field);
        }
        return field;
    }

    /** Returns the exception for a kind number that this version does not know. */
    public static WireException unknownKind(String what, int kind) {
        return bad(what + " " + kind + " is of an unknown kind; the sender may be newer");
    }

    /**
     * Reads an embedded message with its generated parser.
     *
     * @param in positioned after the tag
     * @param parser a parser returned by {@link #parser}
     */
    public static <T extends MessageLite> T readMessage(CodedInputStream in, Parser<T> parser) throws IOException {
        return in.readMessage(parser, ExtensionRegistryLite.getEmptyRegistry());
    }

    /**
     * Reads an embedded message and discards its unknown fields. The caller needs no constant for the parser, so the
     * message's classes are not loaded until such a message arrives.
     *
     * @param in positioned after the tag
     * @param generated the message's generated parser
     */
    public static <T extends Message> T readGenerated(CodedInputStream in, Parser<T> generated) throws IOException {
        return readMessage(in, parser(generated));
    }

    /**
     * Wraps a generated parser so that it discards unknown fields. Untrusted input then cannot use such fields to make
     * the parser allocate memory.
     */
    public static <T extends Message> Parser<T> parser(Parser<T> parser) {
        return DiscardUnknownFieldsParser.wrap(parser);
    }

    /** Skips an unknown field whose tag has just been read. */
    public static void skip(CodedInputStream in, int tag) throws IOException {
        if (!in.skipField(tag)) {
            throw bad("a Protocol Buffers group has an end tag but no start tag");
        }
    }

    /** Returns the exception for invalid input. */
    public static WireException bad(String what) {
        return new WireException(what, null);
    }

    /** Checks that a slot is at least 1, and returns it. */
    public static long slot(long slot) throws WireException {
        if (slot < 1) {
            throw bad("slot " + slot + " is below 1");
        }
        return slot;
    }

    /** Checks that a number is not negative, and returns it. */
    public static long notNegative(String what, long number) throws WireException {
        if (number < 0) {
            throw bad(what + " is " + number);
        }
        return number;
    }

    /** Checks that a group id is positive, and returns it. */
    public static int group(int group) throws WireException {
        if (group < 1) {
            throw bad("group " + group + ", but ids begin at 1");
        }
        return group;
    }

    /** Checks that a node id is positive, and returns it. */
    public static int node(String what, int node) throws WireException {
        if (node < 1) {
            throw bad(what + " is node " + node + ", but ids begin at 1");
        }
        return node;
    }

    /** Converts any parser failure to a {@link WireException}. */
    public static WireException invalid(String what, IOException parseFailure) {
        return parseFailure instanceof WireException wire
                ? wire
                : new WireException("no " + what + ": " + parseFailure.getMessage(), parseFailure);
    }
}
