package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.AddressParts;
import dev.multipaxos.wire.PeerText;
import io.netty.util.NetUtil;
import java.util.Locale;

/**
 * A network address whose host name is not yet resolved.
 *
 * @param host the name or literal address, in lower case. An IPv6 literal has no brackets and keeps its zone, if any
 * @param port 0 to 65,535; 0 is valid only for binding
 */
public record HostPort(String host, int port) {

    private static final String FORM = "expected host:port, such as db1.example.com:7001, 10.0.0.1:7001 or [::1]:7001";

    /**
     * Parses {@code host:port}. Surrounding whitespace is ignored, and the host is case-insensitive.
     *
     * @throws IllegalArgumentException if the address is malformed; the message describes the problem
     */
    public static HostPort parse(String given) {
        String text = given.strip();
        AddressParts parts = AddressParts.split(text);
        if (parts == null) {
            throw malformed(text, "has no port");
        }
        String host = parts.host();
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
            if (!NetUtil.isValidIpV6Address(host)) {
                throw malformed(text, "has no IPv6 address between its brackets");
            }
        } else if (host.indexOf(':') >= 0) {
            throw malformed(text, "has an IPv6 address without brackets, or two ports");
        }
        boolean isValid = !host.isEmpty();
        for (int at = 0; at < host.length(); at++) {
            char c = host.charAt(at);
            if (AddressParts.isInvisible(c)) { // such as the byte-order mark of a file
                throw malformed(text, String.format(Locale.ROOT, "has an invisible character, U+%04X", (int) c));
            }
            isValid &= !Character.isISOControl(c) && " /[]".indexOf(c) < 0;
        }
        if (!isValid) {
            throw malformed(text, "has no valid host");
        }
        int port = parts.portNumber();
        if (port < 0) {
            throw malformed(text, "has no valid port");
        }
        if (port > AddressParts.PORT_MAX) {
            throw malformed(text, "has a port above 65535");
        }
        return new HostPort(lowerCase(host), port);
    }

    /** Converts the host to lower case, except for an IPv6 zone, which is the name of a network interface. */
    private static String lowerCase(String host) {
        int zone = host.indexOf('%');
        return zone < 0
                ? host.toLowerCase(Locale.ROOT)
                : host.substring(0, zone).toLowerCase(Locale.ROOT) + host.substring(zone);
    }

    /**
     * Parses the {@code host:port} of a remote address.
     *
     * @throws IllegalArgumentException if the address is malformed or the port is 0
     */
    public static HostPort parseRemote(String text) {
        HostPort parsed = parse(text);
        if (parsed.port == 0) {
            throw malformed(text, "has port 0, which is not valid for connecting");
        }
        return parsed;
    }

    private static IllegalArgumentException malformed(String text, String what) {
        return new IllegalArgumentException("address '" + PeerText.oneLine(text) + "' " + what + ": " + FORM);
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
