package dev.multipaxos.wire;

import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import java.util.Arrays;

/**
 * Writes a head (the length-prefixed Protocol Buffers header of a frame or record), one field at a time. The encoding
 * matches that of the generated classes: zero values are omitted, and the caller must write the fields in ascending
 * order. A message's length is filled in when the message ends. No code is therefore needed to compute sizes in
 * advance, and the JIT compiler has less code to inline wherever a message is sent or stored.
 *
 * <p>Not thread-safe.
 */
public final class HeaderWriter {

    /** The maximum size of a tag and a number. */
    private static final int FIELD_BYTES_MAX = 15;

    /** The initial capacity, which is enough for the heads that occur in normal operation. */
    private static final int INITIAL_BYTES = 80;

    /** The offset of the first field if the length prefix takes one byte. */
    private static final int HEAD = 1;

    private byte[] bytes;
    private int at = HEAD;

    /** Creates a writer for a short head. */
    public HeaderWriter() {
        this(INITIAL_BYTES);
    }

    /** Creates a writer with capacity for the expected size plus one field's tag and length. */
    public HeaderWriter(int expectedBytes) {
        bytes = new byte[HEAD + expectedBytes + FIELD_BYTES_MAX];
    }

    /** Writes a field of an integer type, or an enum, unless it is 0. */
    public void int64(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_VARINT);
            varint(value);
        }
    }

    /** Writes a field of eight bytes, unless it is 0. */
    public void fixed64(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_FIXED64);
            for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
                bytes[at++] = (byte) (value >>> shift);
            }
        }
    }

    /** Writes the next number of a packed field that was started with {@link #begin}. */
    public void packed(long value) {
        ensureCapacity(FIELD_BYTES_MAX);
        varint(value);
    }

    /** Writes all fields of a generated message. */
    public void fields(MessageLite message) {
        byte[] encoded = message.toByteArray();
        copy(encoded, 0, encoded.length);
    }

    /** Copies all fields that another writer has written so far. */
    public void fields(HeaderWriter other) {
        copy(other.bytes, HEAD, other.size());
    }

    private void copy(byte[] from, int offset, int length) {
        ensureCapacity(length);
        System.arraycopy(from, offset, bytes, at, length);
        at += length;
    }

    /**
     * Starts an embedded message or a packed field.
     *
     * @return the offset to pass to {@link #end}
     */
    public int begin(int field) {
        tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return ++at;
    }

    /** Ends the most recently started field. */
    public void end(int start) {
        int length = at - start;
        if (length < 0x80) {
            bytes[start - 1] = (byte) length;
        } else {
            endLong(start, length);
        }
    }

    /** Shifts a message to make space for a multi-byte length. */
    private void endLong(int start, int length) {
        int more = (Integer.SIZE - 1 - Integer.numberOfLeadingZeros(length)) / 7;
        ensureCapacity(more);
        System.arraycopy(bytes, start, bytes, start + more, length);
        at = start - 1;
        varint(length);
        at += length;
    }

    /** {@return how many bytes were written} */
    public int size() {
        return at - HEAD;
    }

    /** Discards the written fields. Must not be called after {@link #finish}. */
    public void clear() {
        at = HEAD;
    }

    /** {@return the length-prefixed head} The writer must not be used afterwards. */
    public Bytes finish() {
        end(HEAD);
        return Bytes.wrap(bytes, 0, at);
    }

    private void tag(int field, int wireType) {
        ensureCapacity(FIELD_BYTES_MAX);
        varint((long) field << 3 | wireType);
    }

    private void varint(long value) {
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[at++] = (byte) (rest | 0x80);
        }
        bytes[at++] = (byte) rest;
    }

    private void ensureCapacity(int more) {
        if (more > bytes.length - at) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(at, more), 2 * bytes.length));
        }
    }
}
