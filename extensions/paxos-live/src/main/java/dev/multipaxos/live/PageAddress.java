package dev.multipaxos.live;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of a page, parsed from text such as {@code 8081}, {@code localhost:8081} or {@code [::1]:8081}.
 *
 * @param host a host name or an IP address, without brackets
 * @param port the port, or 0 for any free port
 */
record PageAddress(String host, int port) {
    private static final Pattern WRITTEN = Pattern.compile("(?:(\\[[0-9a-fA-F:.%]+]|[^:\\[\\]/\\s]+):)?([0-9]{1,5})");

    /** Matches the names and addresses that are reachable only from this machine. */
    private static final Pattern LOOPBACK =
            Pattern.compile("localhost|.+\\.localhost|127(\\.[0-9]{1,3}){3}|::1|0:0:0:0:0:0:0:1");

    static PageAddress of(String text) {
        Matcher written = WRITTEN.matcher(text.strip());
        if (!written.matches() || Integer.parseInt(written.group(2)) > 65_535) {
            throw new IllegalArgumentException("the address of a live page must look like 8081, localhost:8081 or"
                    + " [::1]:8081, with a port up to 65535, but is '" + text + "'");
        }
        String host = written.group(1) == null ? "127.0.0.1" : written.group(1);
        return new PageAddress(
                host.startsWith("[") ? host.substring(1, host.length() - 1) : host, Integer.parseInt(written.group(2)));
    }

    /** Returns whether a browser resolves this host to the machine that the browser runs on, regardless of DNS. */
    static boolean isLoopback(String host) {
        return LOOPBACK.matcher(host.toLowerCase(Locale.ROOT)).matches();
    }

    boolean isLoopback() {
        return isLoopback(host);
    }

    /**
     * Resolves the host. This method may block. As in browsers, {@code localhost} and its subdomains resolve to the
     * loopback address.
     */
    InetSocketAddress resolve() {
        return ("." + host).toLowerCase(Locale.ROOT).endsWith(".localhost")
                ? new InetSocketAddress(InetAddress.getLoopbackAddress(), port)
                : new InetSocketAddress(host, port);
    }

    /** {@return an address with the given IP address and this address's port} */
    PageAddress at(InetAddress address) {
        return new PageAddress(address.getHostAddress(), port);
    }

    /**
     * Returns whether {@link URI} accepts the host. {@code URI} rejects some names that DNS and Docker Compose allow,
     * such as {@code orders_db_1}. The URI's host is then null, and Java's HTTP client refuses the URI.
     */
    boolean fitsUri() {
        try {
            URI uri = new URI("http://" + this);
            return uri.getHost() != null && uri.getUserInfo() == null && uri.getPort() == port;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    /** {@return the URI of a path at this address} Call this method only if {@link #fitsUri} is true. */
    URI uri(String path) {
        return URI.create("http://" + this + path);
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
