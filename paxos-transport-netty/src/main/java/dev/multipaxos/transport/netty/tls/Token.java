package dev.multipaxos.transport.netty.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The private key of one client or operator, and the public key of the members. Its text is {@code
 * paxos1.ROLE.NAME.KEYS}, where {@code KEYS} is the two keys and a checksum in unpadded base64url. The checksum only
 * tells a mistake in copying from a wrong secret.
 */
public final class Token implements SharedKey {

    static final String PREFIX = "paxos1.";

    private static final Pattern TEXT = Pattern.compile(
            Pattern.quote(PREFIX) + "(client|operator)\\.(" + DerivedIdentity.NAME + ")\\.([A-Za-z0-9_-]{91})");

    private final DerivedIdentity identity;
    private final byte[] seed;
    private final byte[] memberKey;

    Token(DerivedIdentity identity, byte[] seed, byte[] memberKey) {
        this.identity = identity;
        this.seed = seed;
        this.memberKey = memberKey;
    }

    /** Parses a list of tokens, or throws an {@link IllegalArgumentException} that shows none of them. */
    public static List<Token> parse(@Nullable String list) {
        return SharedKey.entries(list, "token").stream().map(Token::parseOne).toList();
    }

    private static Token parseOne(String text) {
        if (!text.startsWith(PREFIX)) {
            throw new IllegalArgumentException("the token does not start with '" + PREFIX + "'. Remove any quotes"
                    + " around it. If it is the cluster's secret, create a token from it with: paxos token NAME");
        }
        Matcher parts = TEXT.matcher(text);
        if (parts.matches()) {
            byte[] keys = Base64.getUrlDecoder().decode(parts.group(3));
            Token token = new Token(
                    Objects.requireNonNull(DerivedIdentity.ofLabel(parts.group(1) + "/" + parts.group(2))),
                    Arrays.copyOf(keys, Ed25519.KEY_BYTES),
                    Arrays.copyOfRange(keys, Ed25519.KEY_BYTES, 2 * Ed25519.KEY_BYTES));
            if (token.text().equals(text)) {
                return token;
            }
        }
        throw new IllegalArgumentException(
                "the token is incomplete or was changed: copy the whole output of 'paxos token' again");
    }

    /** {@return the text that a client is given} */
    public String text() {
        String head = PREFIX + identity.role().text() + "." + identity.name() + ".";
        CRC32C checksum = new CRC32C();
        checksum.update(head.getBytes(UTF_8));
        checksum.update(seed);
        checksum.update(memberKey);
        ByteBuffer keys = ByteBuffer.allocate(2 * Ed25519.KEY_BYTES + Integer.BYTES)
                .put(seed)
                .put(memberKey)
                .putInt((int) checksum.getValue());
        return head + Base64.getUrlEncoder().withoutPadding().encodeToString(keys.array());
    }

    @Override
    public DerivedIdentity identity() {
        return identity;
    }

    @Override
    public byte[] seed() {
        return seed.clone();
    }

    @Override
    public byte @Nullable [] publicKeyOf(DerivedIdentity peer) {
        return peer.equals(DerivedIdentity.MEMBER) ? memberKey.clone() : null;
    }
}
