package dev.multipaxos.transport.netty.tls;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The owner of a key that is derived from the cluster's secret. All members have the same identity.
 *
 * @param name the name of a client or operator
 */
public record DerivedIdentity(Role role, String name) implements PeerIdentity {

    static final String NAME = "[a-z0-9._-]{1,64}";

    private static final Pattern LABEL = Pattern.compile("(client|operator)/(" + NAME + ")");

    static final DerivedIdentity MEMBER = new DerivedIdentity(Role.MEMBER, "member");

    public enum Role {
        MEMBER,
        CLIENT,
        OPERATOR;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Throws {@link IllegalArgumentException} if the name is invalid. The message omits it, as it may be a secret. */
    public DerivedIdentity {
        if (!name.matches(NAME)) {
            throw new IllegalArgumentException("the name for a token must have 1 to 64 characters, which are lower-case"
                    + " letters, digits, '.', '_' or '-'");
        }
    }

    /** {@return the identity with this {@link #label}; null if there is none} */
    static @Nullable DerivedIdentity ofLabel(String label) {
        Matcher parts = LABEL.matcher(label);
        if (parts.matches()) {
            return new DerivedIdentity(Role.valueOf(parts.group(1).toUpperCase(Locale.ROOT)), parts.group(2));
        }
        return label.equals(MEMBER.label()) ? MEMBER : null;
    }

    /** {@return the text from which the key is derived} No two identities have the same label. */
    String label() {
        return role == Role.MEMBER ? role.text() : role.text() + "/" + name;
    }

    @Override
    public @Nullable String identityProblem() {
        return null;
    }

    @Override
    public @Nullable String noNode() {
        return role == Role.MEMBER
                ? null
                : "the token of " + name + " does not identify a member: a member needs the secret (Tls.secret)";
    }

    @Override
    public @Nullable String problem(int node) {
        return noNode();
    }

    @Override
    public Set<Integer> nodes() {
        return Set.of();
    }

    @Override
    public String client() {
        return role == Role.MEMBER ? "node/" + name : name;
    }
}
