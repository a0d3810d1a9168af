package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.util.AddressParts;
import java.util.Locale;
import java.util.Set;

/** Normalizes and validates {@code host:port} addresses. Stateless and thread-safe. */
public final class Address {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int BYTE_ORDER_MARK = 0xFEFF;
    private static final Set<String> LOOPBACK_NAMES = Set.of("localhost", "::1", "[::1]", "[0:0:0:0:0:0:0:1]");

    private Address() {}

    /**
     * Returns the canonical form used in bootstrap records: lower case, no surrounding spaces, no leading zeros in the
     * port, and {@code 127.0.0.1} for loopback names. Text that is not an address is returned in lower case.
     */
    public static String plain(String text) {
        String lower = text.strip().toLowerCase(Locale.ROOT);
        AddressParts parts = AddressParts.split(lower);
        if (parts == null) {
            return lower;
        }
        String port = parts.port().replaceFirst("^0+(?=[0-9])", "");
        return (LOOPBACK_NAMES.contains(parts.host()) ? LOOPBACK : parts.host()) + ":" + port;
    }

    /**
     * Validates an address. Port 0 is allowed.
     *
     * @return a sentence that explains how to correct the address; empty if it is valid
     */
    public static String problem(String text) {
        String named = "address '" + text + "' ";
        int scheme = text.indexOf("://");
        if (scheme >= 0) {
            return named + "must look like host:port: leave out " + text.substring(0, scheme + 3);
        }
        String invisibleCharacterProblem = invisibleCharacterProblem(text);
        if (!invisibleCharacterProblem.isEmpty()) {
            return named + invisibleCharacterProblem;
        }
        if (text.matches("(?s).*[,;\\s].*")) {
            return named + "must be one host:port, without spaces: each member has its own address";
        }
        int path = text.indexOf('/');
        if (path >= 0) {
            return named + "must look like host:port: leave out " + text.substring(path);
        }
        AddressParts parts = AddressParts.split(text);
        if (parts == null || parts.host().isEmpty() || parts.portNumber() < 0) {
            return named + "must look like host:port";
        }
        if (parts.host().contains(":") && !parts.host().matches("\\[[^\\[\\]]*]")) {
            return named + "has an IPv6 address without brackets: write [" + parts.host() + "]:" + parts.port();
        }
        if (parts.portNumber() > AddressParts.PORT_MAX) {
            return "the port of '" + text + "' must be at most 65535";
        }
        return "";
    }

    /**
     * Finds an invisible character. Such characters often occur in text from a file or web page, and would be treated
     * as part of the host name.
     *
     * @return the end of a sentence about the text; empty if there is no such character
     */
    public static String invisibleCharacterProblem(String text) {
        for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
            int found = text.codePointAt(at);
            if (isInvisible(found)) {
                return String.format(
                        Locale.ROOT,
                        "contains an invisible character, U+%04X%s: leave it out",
                        found,
                        found == BYTE_ORDER_MARK ? ", the byte-order mark of a file" : "");
            }
        }
        return "";
    }

    /** Unusual Unicode spaces count as invisible. Ordinary whitespace is reported separately. */
    private static boolean isInvisible(int character) {
        return AddressParts.isInvisible(character)
                || (Character.isISOControl(character) && !Character.isWhitespace(character));
    }

    /**
     * Validates an address that other nodes connect to.
     *
     * @return a sentence that explains how to correct the address; empty if it is valid. Unlike {@link #problem}, this
     *     method rejects port 0
     */
    public static String remoteProblem(String text) {
        String problem = problem(text);
        return problem.isEmpty() && plain(text).endsWith(":0")
                ? "address '" + text + "' has port 0, which cannot be connected to: specify the port at which the other"
                        + " members reach this member. To listen on any free port, pass port 0 to bind(…)"
                : problem;
    }
}
