package dev.multipaxos.transport.netty.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.List;
import java.util.regex.Pattern;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * The secret of a cluster, from which the key of every identity is derived as {@code SECURITY.md} describes. A change
 * of the derivation would disconnect the members from each other and invalidate all tokens.
 */
public final class Secret implements SharedKey {

    /** Anybody who reaches a member gets its public key, and can test guesses against it offline. */
    private static final int CHARS_MIN = 32;

    private static final byte[] SALT = "multipaxos tls 1".getBytes(UTF_8);
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{.*}|\\$\\(.*\\)");
    private static final String CREATE = "Create a secret with: openssl rand -base64 32";

    private final byte[] bytes;

    private Secret(String text) {
        this.bytes = text.getBytes(UTF_8);
    }

    /** Parses a list of secrets, or throws an {@link IllegalArgumentException} that shows none of them. */
    public static List<Secret> parse(@Nullable String list) {
        List<String> entries = SharedKey.entries(list, "secret");
        for (int i = 0; i < entries.size(); i++) {
            String entry = entries.get(i);
            String which = entries.size() == 1
                    ? "the secret"
                    : "secret " + (i + 1) + " of " + entries.size() + " (commas and line ends separate secrets)";
            if (entry.contains(Token.PREFIX)) {
                throw new IllegalArgumentException(which + " is a token. A member needs the secret from which the"
                        + " token was created, and a client uses its token with Tls.token or PAXOS_TOKEN");
            } else if (VARIABLE.matcher(entry).matches()) {
                throw new IllegalArgumentException(
                        which + " is a placeholder that was not replaced: set the variable that it names");
            } else if (entry.codePointCount(0, entry.length()) < CHARS_MIN) {
                throw new IllegalArgumentException(
                        which + " is too short: it needs at least " + CHARS_MIN + " characters. " + CREATE);
            } else if (entry.chars().anyMatch(c -> c == '\uFFFD' || c == 0)) {
                // Every character that could not be decoded has become the same one.
                throw new IllegalArgumentException(which + " was not decoded correctly: save it as UTF-8. " + CREATE);
            }
        }
        return entries.stream().map(Secret::new).toList();
    }

    /** {@return the token of a client or operator} */
    public Token token(DerivedIdentity owner) {
        return new Token(owner, seed(owner), Ed25519.bytes(Ed25519.keys(seed()).getPublic()));
    }

    @Override
    public DerivedIdentity identity() {
        return DerivedIdentity.MEMBER;
    }

    @Override
    public byte[] seed() {
        return seed(identity());
    }

    @Override
    public byte[] publicKeyOf(DerivedIdentity peer) {
        return Ed25519.bytes(Ed25519.publicKey(seed(peer)));
    }

    private byte[] seed(DerivedIdentity owner) {
        try {
            return KDF.getInstance("HKDF-SHA256")
                    .deriveData(HKDFParameterSpec.ofExtract()
                            .addSalt(SALT)
                            .addIKM(bytes)
                            .thenExpand(owner.label().getBytes(UTF_8), Ed25519.KEY_BYTES));
        } catch (GeneralSecurityException e) {
            throw Ed25519.unsupported(e);
        }
    }
}
