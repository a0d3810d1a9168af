package dev.multipaxos.wire;

import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import java.util.Arrays;

/**
 * Writes a head behind its length, field by field, as the generated classes of the schema do: zeros are left out, and
 * the caller keeps the fields in ascending order. The length of a message is filled in when the message ends, so
 * nothing is measured beforehand. That leaves less code for the JIT compiler, which has to compile it into every place
 * that sends or stores something.
 *
 * <p>Not thread-safe.
 */
final class HeadWriter {

    /** A tag and a number. */
    private static final int FIELD_BYTES_MAX = 15;

    /** Enough for the heads that flow while nothing goes wrong. */
    private static final int BYTES_AT_FIRST = 80;

    /** Where the head begins, if its length takes one byte. */
    private static final int HEAD = 1;

    private byte[] bytes;
    private int at = HEAD;

    /** Begins a short head. */
    HeadWriter() {
        this(BYTES_AT_FIRST);
    }

    /** Begins a head that is expected to have so many bytes, besides one field with its length. */
    HeadWriter(int expectedBytes) {
        bytes = new byte[HEAD + expectedBytes + FIELD_BYTES_MAX];
    }

    /** Writes a field of an integer type, or an enum, unless it is 0. */
    void int64(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_VARINT);
            varint(value);
        }
    }

    /** Writes a field of eight bytes, unless it is 0. */
    void fixed64(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_FIXED64);
            for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
                bytes[at++] = (byte) (value >>> shift);
            }
        }
    }

    /** Writes the next number of a packed field that has {@linkplain #begin begun}. */
    void packed(long value) {
        room(FIELD_BYTES_MAX);
        varint(value);
    }

    /** Writes all fields of a message of a generated class. */
    void fields(MessageLite message) {
        byte[] encoded = message.toByteArray();
        copy(encoded, 0, encoded.length);
    }

    /** Writes all fields that another one has so far. */
    void fields(HeadWriter other) {
        copy(other.bytes, HEAD, other.size());
    }

    private void copy(byte[] from, int offset, int length) {
        room(length);
        System.arraycopy(from, offset, bytes, at, length);
        at += length;
    }

    /** Begins a field that holds a message, or packed numbers. {@return what {@link #end} needs} */
    int begin(int field) {
        tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return ++at;
    }

    /** Ends the field that was begun last. */
    void end(int begun) {
        int length = at - begun;
        if (length < 0x80) {
            bytes[begun - 1] = (byte) length;
        } else {
            endLong(begun, length);
        }
    }

    /** Moves a message out of the way of a length that takes several bytes. */
    private void endLong(int begun, int length) {
        int more = (Integer.SIZE - 1 - Integer.numberOfLeadingZeros(length)) / 7;
        room(more);
        System.arraycopy(bytes, begun, bytes, begun + more, length);
        at = begun - 1;
        varint(length);
        at += length;
    }

    /** {@return how many bytes were written} */
    int size() {
        return at - HEAD;
    }

    /** Forgets what was written. Not after {@link #finish}. */
    void clear() {
        at = HEAD;
    }

    /** {@return the head with its length} Nothing more is written. */
    Bytes finish() {
        end(HEAD);
        return Bytes.wrap(bytes, 0, at);
    }

    private void tag(int field, int wireType) {
        room(FIELD_BYTES_MAX);
        varint((long) field << 3 | wireType);
    }

    private void varint(long value) {
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[at++] = (byte) (rest | 0x80);
        }
        bytes[at++] = (byte) rest;
    }

    private void room(int more) {
        if (more > bytes.length - at) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(at, more), 2 * bytes.length));
        }
    }
}
