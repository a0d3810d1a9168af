package dev.multipaxos.transport.netty.tls;

import java.util.regex.Pattern;

/** A pattern for DNS names or SPIFFE ids, in which {@code *} matches within one label or path segment. Immutable. */
final class NamePattern {

    static final String SPIFFE = "spiffe://";

    private static final String LABELS = "[\\w*-]++(?:\\.[\\w*-]++)*+";
    private static final Pattern SYNTAX = Pattern.compile(LABELS + "|" + SPIFFE + LABELS + "(?:/[\\w.*-]++)++");
    private static final Pattern IP_ADDRESS = Pattern.compile("\\d+(?:\\.[\\d*]+){3}");

    private final String text;
    private final Pattern regex;

    /** Parses a pattern, or throws {@link IllegalArgumentException}. */
    NamePattern(String text) {
        if (!SYNTAX.matcher(text).matches()
                || text.contains("**")
                || IP_ADDRESS.matcher(text).matches()) {
            throw new IllegalArgumentException("'" + text + "' is not a name pattern: use a DNS name without a port,"
                    + " such as meta-*.meta.prod.svc, or a SPIFFE id, such as spiffe://example.org/ns/prod/sa/meta");
        }
        this.text = text;
        int path = text.startsWith(SPIFFE) ? text.indexOf('/', SPIFFE.length()) : text.length();
        this.regex = Pattern.compile("(?i:" + toRegex(text.substring(0, path), "[\\w*-]+") + ")"
                + toRegex(text.substring(path), "[\\w.*-]+"));
    }

    private static String toRegex(String part, String wildcard) {
        return part.replace(".", "\\.").replace("*", wildcard);
    }

    /** {@return whether the whole name matches} A {@code *} in the name is an ordinary character. */
    boolean matches(String name) {
        return regex.matcher(name).matches();
    }

    /** {@return whether this pattern matches every name that the other pattern matches} */
    boolean covers(NamePattern other) {
        return matches(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}
