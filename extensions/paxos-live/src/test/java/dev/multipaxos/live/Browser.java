package dev.multipaxos.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A headless Chromium, driven through the DevTools protocol. It is not thread-safe. */
final class Browser implements AutoCloseable {
    /** The timeout for the browser to start, stop or render a page. */
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path profile;
    private final ChildProcess process;
    private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    private final WebSocket socket;
    private int lastRequestId;

    /**
     * {@return the executable that the system property {@code chromium} specifies, or else the first Chromium
     * executable on the PATH} Chrome is preferred, because Ubuntu's AppArmor rules permit its sandbox, but not that of
     * a Chromium that was unpacked from an archive, as on GitHub's runners.
     */
    static Optional<Path> program() {
        String named = System.getProperty("chromium", "");
        String[] places = System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1);
        Stream<Path> onPath = Stream.of("google-chrome", "chromium", "chromium-browser")
                .flatMap(name -> Stream.of(places).map(place -> new File(place, name)))
                .filter(File::isFile) // An entry of the PATH need not be a valid path.
                .map(File::toPath);
        return Stream.concat(named.isEmpty() ? Stream.of() : Stream.of(Path.of(named)), onPath)
                .filter(Files::isExecutable)
                .findFirst();
    }

    Browser(Path program) throws IOException {
        profile = Files.createTempDirectory("live-page-browser");
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox"); // Chromium's sandbox does not start as root.
        }
        command.add("about:blank");
        process = Launcher.of(command).timeout(TIMEOUT).start();
        try {
            socket = connect();
        } catch (RuntimeException | AssertionError e) {
            stop();
            throw e;
        }
    }

    private WebSocket connect() {
        Path portFile = profile.resolve("DevToolsActivePort");
        process.await("the port of DevTools", () -> lines(portFile).size() == 2);
        return HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(
                        URI.create("ws://127.0.0.1:" + lines(portFile).get(0)
                                + lines(portFile).get(1)),
                        new Listener())
                .join();
    }

    private static List<String> lines(Path file) {
        try {
            return Files.exists(file) ? Files.readAllLines(file) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private final class Listener implements WebSocket.Listener {
        private final StringBuilder parts = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
            parts.append(part);
            if (last) {
                messages.add(parts.toString());
                parts.setLength(0);
            }
            from.request(1);
            return null;
        }
    }

    /** Signals that the browser responded to a request with an error. */
    private static final class ErrorResponseException extends RuntimeException {
        private static final long serialVersionUID = 1;

        ErrorResponseException(String message) {
            super(message);
        }
    }

    private JsonNode ask(String session, String method, Map<String, ?> parameters) {
        int id = ++lastRequestId;
        try {
            Map<String, Object> call = new HashMap<>(Map.of("id", id, "method", method, "params", parameters));
            if (!session.isEmpty()) {
                call.put("sessionId", session);
            }
            socket.sendText(JSON.writeValueAsString(call), true).join();
            while (true) {
                String message = messages.poll(60, TimeUnit.SECONDS);
                if (message == null) {
                    throw new IllegalStateException("the browser did not respond to " + method);
                }
                JsonNode answer = JSON.readTree(message);
                if (answer.path("id").asInt() == id) {
                    if (answer.has("error")) {
                        throw new ErrorResponseException(method + ": " + answer.get("error"));
                    }
                    return answer.get("result");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** Opens a page in a tab of the given width. */
    Tab open(URI page, int width, boolean dark) {
        String target = ask("", "Target.createTarget", Map.of("url", "about:blank"))
                .get("targetId")
                .asString();
        String session = ask("", "Target.attachToTarget", Map.of("targetId", target, "flatten", true))
                .get("sessionId")
                .asString();
        Tab tab = new Tab(session, width);
        tab.size(900);
        ask(
                session,
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light"))));
        ask(session, "Page.navigate", Map.of("url", page.toString()));
        return tab;
    }

    /** An open browser tab. */
    final class Tab {
        private final String session;
        private final int width;

        private Tab(String session, int width) {
            this.session = session;
            this.width = width;
        }

        private void size(int height) {
            ask(
                    session,
                    "Emulation.setDeviceMetricsOverride",
                    Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", width < 700));
        }

        /** {@return the result of a JavaScript expression, as a string} */
        String value(String expression) {
            return ask(session, "Runtime.evaluate", Map.of("expression", "String(" + expression + ")"))
                    .get("result")
                    .path("value")
                    .asString();
        }

        /**
         * Waits until the result of a JavaScript expression passes an assertion. A page redraws itself from the members
         * that responded in time, so a single reading may be incomplete. A reading fails while the page redirects.
         */
        void await(String expression, Consumer<String> assertion) {
            long begunNanos = System.nanoTime();
            while (true) {
                try {
                    assertion.accept(value(expression));
                    return;
                } catch (AssertionError | ErrorResponseException e) {
                    if (System.nanoTime() - begunNanos > TIMEOUT.toNanos()) {
                        throw new AssertionError("timed out waiting for " + expression, e);
                    }
                }
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }

        /** Waits until a JavaScript condition is true. */
        void await(String condition) {
            await(condition, result -> assertThat(result).isEqualTo("true"));
        }

        /** {@return a PNG screenshot of the full page} */
        byte[] picture() {
            size(Integer.parseInt(value("Math.ceil(document.body.getBoundingClientRect().height)")));
            return Base64.getDecoder()
                    .decode(ask(session, "Page.captureScreenshot", Map.of("format", "png"))
                            .get("data")
                            .asString());
        }
    }

    @Override
    public void close() {
        socket.abort();
        stop();
    }

    private void stop() {
        try {
            process.terminate();
        } catch (AssertionError slowToExit) {
            // The browser has been killed instead, which is as good for the test.
        }
        Cluster.await(TIMEOUT, this::deleteProfile); // Child processes may still be writing to the profile.
    }

    private boolean deleteProfile() {
        try (Stream<Path> files = Files.walk(profile)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
            return true;
        } catch (IOException | UncheckedIOException stillWritten) {
            return false;
        }
    }
}
