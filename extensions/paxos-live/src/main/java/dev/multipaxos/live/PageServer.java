package dev.multipaxos.live;

import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A minimal HTTP server that serves one GET request per connection. An idle or slow browser does not block other
 * browsers: each connection has its own thread, and the oldest connection is closed when there are too many. The JDK's
 * HTTP server is not used because its limits on idle or slow connections apply to the whole process.
 */
final class PageServer implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(PageServer.class);
    private static final int CONNECTIONS_MAX = 32;
    private static final int READ_TIMEOUT_MILLIS = 10_000;
    private static final long PAUSE_NANOS = 100_000_000;
    private static final int HEAD_BYTES_MAX = 16 << 10;

    /**
     * An HTTP request.
     *
     * @param parameters the decoded parameters of the query string
     */
    record Request(String path, Map<String, String> parameters) {

        /** Parses a request target, and throws {@link IllegalArgumentException} if its query string is malformed. */
        static Request of(String target) {
            String[] parts = target.split("\\?", 2);
            Map<String, String> parameters = new HashMap<>();
            for (String pair : parts.length == 1 ? new String[0] : parts[1].split("&", -1)) {
                String[] sides = pair.split("=", 2);
                parameters.put(sides[0], sides.length == 1 ? "" : URLDecoder.decode(sides[1], StandardCharsets.UTF_8));
            }
            return new Request(parts[0], parameters);
        }

        /** {@return the value of a parameter; empty if it is missing} */
        String parameter(String name) {
            return parameters.getOrDefault(name, "");
        }
    }

    /** An HTTP response. */
    record Reply(int status, String type, String body) {
        static Reply text(int status, String text) {
            return new Reply(status, "text/plain", text + "\n");
        }
    }

    private final ServerSocket listening;
    private final String host;
    private final boolean anyHost;
    private final Function<Request, @Nullable Reply> pages;
    private final Deque<Socket> connections = new ArrayDeque<>(); // oldest first; guarded by itself
    private boolean closed; // guarded by connections

    private PageServer(PageAddress pageAddress, Function<Request, @Nullable Reply> pages) throws IOException {
        this.host = pageAddress.host();
        this.anyHost = !pageAddress.isLoopback();
        this.pages = pages;
        this.listening = new ServerSocket();
        try {
            InetSocketAddress address = pageAddress.resolve();
            if (address.isUnresolved()) {
                throw new IOException("the host name " + pageAddress.host() + " cannot be resolved");
            }
            listening.bind(address);
        } catch (IOException e) {
            listening.close();
            throw e;
        }
        startThread("paxos-live-" + port(), this::accept);
    }

    /**
     * Starts a server.
     *
     * @param pageAddress the listen address
     * @param pages returns the response to a request, or null if its path does not exist
     * @throws UncheckedIOException if the server cannot listen on the address
     */
    static PageServer at(PageAddress pageAddress, Function<Request, @Nullable Reply> pages) {
        try {
            return new PageServer(pageAddress, pages);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the live page cannot listen on " + pageAddress + ": " + e.getMessage()
                            + "; use another port, or 0 for any free port",
                    e);
        }
    }

    /** {@return the text of a page in this module's jar} */
    static String resource(String name) {
        try (InputStream in = Objects.requireNonNull(PageServer.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(name + " cannot be read from its jar", e);
        }
    }

    URI address() {
        PageAddress named = new PageAddress(host, port());
        return (named.fitsUri() ? named : named.at(listening.getInetAddress())).uri("/");
    }

    private int port() {
        return listening.getLocalPort();
    }

    private static void startThread(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        while (!listening.isClosed()) {
            try {
                Socket connection = listening.accept();
                admit(connection);
                startThread("paxos-live-" + port() + "-answer", () -> serve(connection));
            } catch (IOException e) {
                if (!listening.isClosed()) {
                    LOG.debug("failed to accept a browser connection", e);
                    LockSupport.parkNanos(PAUSE_NANOS); // The process may have too many open files.
                }
            }
        }
    }

    private void admit(Socket connection) throws IOException {
        Socket eldest = null;
        synchronized (connections) {
            if (closed) {
                connection.close();
                return;
            }
            connections.add(connection);
            if (connections.size() > CONNECTIONS_MAX) {
                eldest = connections.remove();
            }
        }
        if (eldest != null) {
            eldest.close();
        }
    }

    private void serve(Socket connection) {
        try (connection) {
            connection.setSoTimeout(READ_TIMEOUT_MILLIS);
            String head = head(connection.getInputStream());
            if (!head.isEmpty()) { // The head is empty if the browser closed the connection without a complete request.
                send(connection.getOutputStream(), reply(head));
            }
        } catch (IOException e) {
            LOG.debug("a browser connection was lost", e);
        } finally {
            synchronized (connections) {
                connections.remove(connection);
            }
        }
    }

    /** Reads the request head up to the empty line. Returns an empty string if the stream ends first. */
    private static String head(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        byte[] some = new byte[2_048];
        while (head.indexOf("\r\n\r\n") < 0 && head.length() < HEAD_BYTES_MAX) {
            int count = in.read(some);
            if (count < 0) {
                return "";
            }
            head.append(new String(some, 0, count, StandardCharsets.ISO_8859_1));
        }
        return head.toString();
    }

    private Reply reply(String head) {
        if (!head.contains("\r\n\r\n")) {
            return Reply.text(431, "The request is too long.");
        }
        List<String> lines = head.lines().toList();
        String[] request = lines.get(0).split(" ", -1);
        if (request.length != 3 || !request[2].startsWith("HTTP/1.")) {
            return Reply.text(400, "This is not a valid HTTP request.");
        }
        if (!anyHost && !hasLocalHostHeader(lines)) {
            return Reply.text(
                    403,
                    "This page only serves requests from its own machine that address it as localhost or"
                            + " 127.0.0.1. To allow remote access, start it with a network address of the machine.");
        }
        if (!request[0].equals("GET")) {
            return Reply.text(405, "This page is read-only and supports only GET.");
        }
        Request parsed;
        try {
            parsed = Request.of(request[1]);
        } catch (IllegalArgumentException e) {
            return Reply.text(400, "The query string is malformed.");
        }
        try {
            Reply found = pages.apply(parsed);
            return found != null ? found : Reply.text(404, "Not found. The page is at /.");
        } catch (RuntimeException e) {
            LOG.warn("failed to serve {}", parsed.path(), e); // The path is one that this page defines.
            return Reply.text(500, "Internal error. See the log for details.");
        }
    }

    /**
     * Returns whether the Host header refers to this machine. This check prevents DNS rebinding. Without it, a foreign
     * site whose name resolves to this machine could read the page, because the browser would treat the site and the
     * page as the same origin.
     */
    private static boolean hasLocalHostHeader(List<String> lines) {
        List<String> hosts = new ArrayList<>();
        for (String line : lines) {
            if (line.toLowerCase(Locale.ROOT).startsWith("host:")) {
                hosts.add(line.substring(5).strip());
            }
        }
        return hosts.size() == 1
                && PageAddress.isLoopback(
                        hosts.get(0).replaceFirst(":[0-9]*$", "").replaceAll("^\\[|]$", ""));
    }

    private static void send(OutputStream out, Reply reply) throws IOException {
        byte[] body = reply.body().getBytes(StandardCharsets.UTF_8);
        String head = "HTTP/1.1 " + reply.status() + " " + (reply.status() == 200 ? "OK" : "Refused") + "\r\n"
                + "Content-Type: " + reply.type() + "; charset=utf-8\r\n"
                + "Content-Length: " + body.length + "\r\n"
                + (reply.status() == 405 ? "Allow: GET\r\n" : "")
                + "Cache-Control: no-store\r\n"
                + "X-Content-Type-Options: nosniff\r\n"
                + "X-Frame-Options: DENY\r\n"
                + "Content-Security-Policy: default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline';"
                + " connect-src 'self'; img-src data:\r\n"
                + "Connection: close\r\n\r\n";
        out.write(head.getBytes(StandardCharsets.ISO_8859_1));
        out.write(body);
        out.flush();
    }

    /** Closes all connections immediately. */
    @Override
    public void close() {
        List<Socket> open;
        synchronized (connections) {
            closed = true;
            open = List.copyOf(connections);
        }
        try {
            listening.close();
            for (Socket connection : open) {
                connection.close();
            }
        } catch (IOException e) {
            LOG.debug("a connection was already closed", e);
        }
    }
}
