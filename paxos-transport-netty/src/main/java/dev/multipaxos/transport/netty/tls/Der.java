package dev.multipaxos.transport.netty.tls;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** The minimal DER support that is needed to recognise a file and to convert a key to PKCS#8. */
public final class Der {

    private Der() {}

    /** {@return a DER element whose content is the concatenated parts} */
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

    /** {@return whether the bytes start with a DER sequence, as certificates, keys and key stores do} */
    static boolean isSequence(byte[] encoded) {
        // A text file that starts with '0' also starts with the sequence tag, 0x30. To rule out text, require either a
        // long-form length, which is not ASCII, or a short-form length that matches the size.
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

    /** {@return the offset of the content of the element that starts at the given offset} */
    public static int contentStart(byte[] encoded, int at) {
        int first = encoded[at + 1] & 0xff;
        return at + 2 + (first < 0x80 ? 0 : first & 0x7f);
    }

    /** {@return the complete element that starts at the given offset} */
    public static byte[] element(byte[] encoded, int at) {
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
