package dev.multipaxos.transport.netty.server;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.FrameException;
import dev.multipaxos.transport.netty.tls.DerivedIdentity;
import dev.multipaxos.transport.netty.tls.PeerIdentity;
import org.jspecify.annotations.Nullable;

/**
 * A relaying member's statement about its client. The encoding is one byte of flags, followed by the name in UTF-8.
 *
 * @param name the name in the client's token or certificate; empty without TLS
 * @param isRestricted whether the relaying member has an authorizer
 * @param hasOperatorToken whether the client has presented the token of an operator
 */
record RelayedCaller(String name, boolean isRestricted, boolean hasOperatorToken) {
    private static final int RESTRICTED = 1;
    private static final int OPERATOR_TOKEN = 2;

    /** {@return the statement about a client; its identity is null without TLS} */
    static RelayedCaller of(@Nullable PeerIdentity client, boolean isRestricted) {
        return new RelayedCaller(
                client == null ? "" : client.client(),
                isRestricted,
                client instanceof DerivedIdentity derived && derived.role() == DerivedIdentity.Role.OPERATOR);
    }

    Bytes encode() {
        Bytes text = Bytes.utf8(name);
        byte[] body = new byte[1 + text.length()];
        body[0] = (byte) ((isRestricted ? RESTRICTED : 0) | (hasOperatorToken ? OPERATOR_TOKEN : 0));
        System.arraycopy(text.array(), text.offset(), body, 1, text.length());
        return Bytes.wrap(body);
    }

    static RelayedCaller decode(Bytes body) throws FrameException {
        // An unknown flag may be a restriction, so it must not be ignored.
        if (body.length() == 0 || (body.array()[body.offset()] & ~(RESTRICTED | OPERATOR_TOKEN)) != 0) {
            throw new FrameException("sent a malformed relay frame");
        }
        int flags = body.array()[body.offset()];
        return new RelayedCaller(
                Bytes.wrap(body.array(), body.offset() + 1, body.length() - 1).toUtf8(),
                (flags & RESTRICTED) != 0,
                (flags & OPERATOR_TOKEN) != 0);
    }
}
