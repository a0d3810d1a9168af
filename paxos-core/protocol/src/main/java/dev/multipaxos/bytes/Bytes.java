package dev.multipaxos.bytes;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;

/**
 * An immutable range of bytes in an array, compared by content.
 *
 * <p>Arrays are wrapped without copying, so the caller must not modify an array after passing it in. The library does
 * not use {@link ByteBuffer} for this purpose, because a buffer's position is mutable. It does not use Netty buffers
 * either, because the protocol would have to manage their reference counts.
 */
public final class Bytes {

    /** The empty byte sequence. */
    public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

    private final byte[] array;
    private final int offset;
    private final int length;

    private Bytes(byte[] array, int offset, int length) {
        this.array = array;
        this.offset = offset;
        this.length = length;
    }

    /**
     * Wraps an entire array.
     *
     * @param array the array, which is not copied and must not be modified afterwards
     * @return the wrapped bytes
     */
    public static Bytes wrap(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
    }

    /**
     * Wraps a range of an array.
     *
     * @param array the array, which is not copied and must not be modified afterwards
     * @param offset the index at which the range starts
     * @param length the length of the range, in bytes
     * @return the wrapped bytes
     * @throws IndexOutOfBoundsException if the range is not inside the array
     */
    public static Bytes wrap(byte[] array, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, array.length);
        return length == 0 ? EMPTY : new Bytes(array, offset, length);
    }

    /**
     * Encodes a string as UTF-8.
     *
     * @param text the string
     * @return the encoded bytes
     */
    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * {@return the backing array, in which the bytes start at {@link #offset}} The caller must not modify the array.
     */
    public byte[] array() {
        return array;
    }

    /** {@return the index of the first byte in {@link #array}} */
    public int offset() {
        return offset;
    }

    /** {@return the number of bytes} */
    public int length() {
        return length;
    }

    /**
     * Returns a subrange without copying.
     *
     * @param from the index at which the range starts
     * @param count the length of the range, in bytes
     * @return the subrange
     * @throws IndexOutOfBoundsException if the range is not inside these bytes
     */
    public Bytes slice(int from, int count) {
        Objects.checkFromIndexSize(from, count, length);
        return count == 0 ? EMPTY : new Bytes(array, offset + from, count);
    }

    /**
     * Reads one byte.
     *
     * @param index its index, from 0
     * @return the byte
     */
    public byte get(int index) {
        return array[offset + Objects.checkIndex(index, length)];
    }

    /** {@return a copy of the bytes in a new array} */
    public byte[] toArray() {
        return Arrays.copyOfRange(array, offset, offset + length);
    }

    /** {@return a read-only buffer over the same bytes} */
    public ByteBuffer toByteBuffer() {
        return ByteBuffer.wrap(array, offset, length).slice().asReadOnlyBuffer();
    }

    /** {@return the bytes decoded as UTF-8} */
    public String toUtf8() {
        return new String(array, offset, length, StandardCharsets.UTF_8);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes that
                && Arrays.equals(array, offset, offset + length, that.array, that.offset, that.offset + that.length);
    }

    @Override
    public int hashCode() {
        int hash = 1;
        for (int i = offset; i < offset + length; i++) {
            hash = 31 * hash + array[i];
        }
        return hash;
    }

    /** {@return the length and the first bytes in hexadecimal} */
    @Override
    public String toString() {
        String head = HexFormat.of().formatHex(array, offset, offset + Math.min(length, 16));
        return length + " bytes [" + head + (length > 16 ? "…]" : "]");
    }
}
