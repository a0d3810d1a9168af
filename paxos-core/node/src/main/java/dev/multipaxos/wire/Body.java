package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;

/**
 * The bytes after the header of a network frame or a journal record. The parts of the body are taken in order, as
 * slices that need no copying. The header gives the length of each part.
 */
public final class Body {
    private final Bytes bytes;
    private int at;

    private Body(Bytes bytes) {
        this.bytes = bytes;
    }

    /**
     * Locates the body after a header, and limits the parser to the header.
     *
     * @param whole a length-prefixed header followed by a body
     * @param in a parser positioned at the start of {@code whole}
     * @throws IOException if the header length exceeds the input
     */
    public static Body afterHeader(Bytes whole, CodedInputStream in) throws IOException {
        int head = in.readRawVarint32();
        int start = in.getTotalBytesRead();
        if (head < 0 || head > whole.length() - start) {
            throw HeaderFields.bad("a header of " + head + " bytes in " + (whole.length() - start)
                    + " bytes; the data is truncated or has no header");
        }
        in.pushLimit(head);
        return new Body(whole.slice(start + head, whole.length() - start - head));
    }

    /**
     * Consumes and returns the next {@code length} bytes.
     *
     * @throws WireException if fewer bytes remain
     */
    public Bytes take(int length) throws WireException {
        if (length < 0 || length > bytes.length() - at) {
            throw HeaderFields.bad(
                    "the header declares " + length + " more bytes, but the body has " + (bytes.length() - at));
        }
        Bytes part = bytes.slice(at, length);
        at += length;
        return part;
    }

    /**
     * Checks that the entire body was consumed.
     *
     * @throws WireException if bytes remain
     */
    public void end() throws WireException {
        if (at != bytes.length()) {
            throw HeaderFields.bad("the body has " + (bytes.length() - at) + " bytes that no header declares");
        }
    }
}
