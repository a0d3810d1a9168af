package dev.multipaxos.verification.explore;

import java.util.ArrayDeque;

/** A FIFO queue of unexpanded states, varint-encoded at about one byte per small number. */
final class Frontier {

    private static final int BLOCK_BYTES = 1 << 20;

    private final ArrayDeque<byte[]> blocks = new ArrayDeque<>();
    private int readAt;
    private int writeAt = BLOCK_BYTES;
    private long size;

    long size() {
        return size;
    }

    void add(int[] state, int length) {
        put(length);
        for (int i = 0; i < length; i++) {
            put(state[i]);
        }
        size++;
    }

    /** Removes the oldest state, copies it into the array, and returns its length. */
    int take(int[] state) {
        int length = get();
        for (int i = 0; i < length; i++) {
            state[i] = get();
        }
        size--;
        return length;
    }

    private void put(int number) {
        int rest = number;
        while ((rest & ~0x7F) != 0) {
            putByte((byte) (rest | 0x80));
            rest >>>= 7;
        }
        putByte((byte) rest);
    }

    private void putByte(byte next) {
        if (writeAt == BLOCK_BYTES) {
            blocks.addLast(new byte[BLOCK_BYTES]);
            writeAt = 0;
        }
        blocks.getLast()[writeAt++] = next;
    }

    private int get() {
        int number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = getByte();
            number |= (next & 0x7F) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }

    private byte getByte() {
        byte next = blocks.getFirst()[readAt++];
        if (readAt == BLOCK_BYTES) {
            blocks.removeFirst();
            readAt = 0;
        }
        return next;
    }
}
