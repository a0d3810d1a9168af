package dev.multipaxos.transport.netty.server;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.FrameException;

/**
 * A relaying member's statement about its client. The encoding is one byte of flags, followed by the name in UTF-8.
 *
 * @param name the name in the client's certificate; empty without TLS
 * @param isRestricted whether the relaying member has an authorizer
 */
record RelayedCaller(String name, boolean isRestricted) {
    private static final int RESTRICTED = 1;

    Bytes encode() {
        Bytes text = Bytes.utf8(name);
        byte[] body = new byte[1 + text.length()];
        body[0] = (byte) (isRestricted ? RESTRICTED : 0);
        System.arraycopy(text.array(), text.offset(), body, 1, text.length());
        return Bytes.wrap(body);
    }

    static RelayedCaller decode(Bytes body) throws FrameException {
        // An unknown flag may be a restriction, so it must not be ignored.
        if (body.length() == 0 || (body.array()[body.offset()] & ~RESTRICTED) != 0) {
            throw new FrameException("sent a malformed relay frame");
        }
        return new RelayedCaller(
                Bytes.wrap(body.array(), body.offset() + 1, body.length() - 1).toUtf8(),
                body.array()[body.offset()] == RESTRICTED);
    }
}
