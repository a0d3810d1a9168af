package dev.multipaxos.transport.netty;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** As much of the encoding of keys as is needed to recognise a file and to convert a key to PKCS#8. */
final class Der {

    private Der() {}

    /** {@return an element of the parts} */
    static byte[] of(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream element = new ByteArrayOutputStream();
        element.write(tag);
        int length = content.size();
        if (length < 0x80) {
            element.write(length);
        } else {
            int lengthBytes = (39 - Integer.numberOfLeadingZeros(length)) / 8;
            element.write(0x80 | lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) {
                element.write(length >>> (8 * i));
            }
        }
        element.writeBytes(content.toByteArray());
        return element.toByteArray();
    }

    /** {@return whether the bytes begin like a sequence, as certificates, keys and key stores do} */
    static boolean isSequence(byte[] encoded) {
        // The letter 0 has the same code as the tag, so a short length must fit, and a long one is never text.
        return encoded.length > 2 && encoded[0] == 0x30 && (encoded[1] < 0 || encoded[1] == encoded.length - 2);
    }

    /** {@return whether the bytes at an offset are the expected ones} */
    static boolean startsWith(byte[] encoded, int at, int... expected) {
        for (int i = 0; i < expected.length; i++) {
            if (at + i >= encoded.length || (encoded[at + i] & 0xff) != expected[i]) {
                return false;
            }
        }
        return true;
    }

    /** {@return where the content of the element begins that begins at a place} */
    static int contentStart(byte[] encoded, int at) {
        int first = encoded[at + 1] & 0xff;
        return at + 2 + (first < 0x80 ? 0 : first & 0x7f);
    }

    /** {@return the whole element that begins at a place} */
    static byte[] element(byte[] encoded, int at) {
        int start = contentStart(encoded, at);
        int length = encoded[at + 1] & 0xff;
        if (length >= 0x80) {
            length = 0;
            for (int i = at + 2; i < start; i++) {
                length = (length << 8) | (encoded[i] & 0xff);
            }
        }
        return Arrays.copyOfRange(encoded, at, start + length);
    }
}
