package dev.multipaxos.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged application as three processes of its executable jar. */
class ThreeProcessesIT {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int MEMBERS = 3;

    private final HttpClient client =
            HttpClient.newBuilder().connectTimeout(PATIENCE).build();
    private final int[] ports = freePorts(2 * MEMBERS); // member ports, then REST ports
    private final Process[] processes = new Process[MEMBERS + 1];

    @TempDir
    private Path directory;

    @BeforeEach
    void start() {
        IntStream.rangeClosed(1, MEMBERS).forEach(this::start);
        IntStream.rangeClosed(1, MEMBERS).forEach(this::awaitReadiness);
    }

    @AfterEach
    void stop() throws IOException {
        for (int member = 1; member <= MEMBERS; member++) {
            processes[member].destroyForcibly().onExit().join();
            System.err.println(Files.readString(log(member)));
        }
    }

    @Test
    void a_write_to_one_process_is_readable_from_all_even_after_a_kill_and_restart() {
        assertThat(send(1, "PUT", "colour", "grün").statusCode())
                .as("the key had no previous value")
                .isEqualTo(204);
        assertThat(send(2, "PUT", "colour", "blue").body()).isEqualTo("grün");
        assertThat(send(3, "GET", "colour", "").body()).isEqualTo("blue");

        processes[1].destroyForcibly().onExit().join();
        assertThat(send(2, "PUT", "shape", "round").statusCode()).isEqualTo(204);
        start(1);
        awaitReadiness(1);

        assertThat(send(1, "GET", "colour", "").body()).isEqualTo("blue");
        assertThat(send(1, "DELETE", "shape", "").body()).isEqualTo("round");
        assertThat(send(3, "GET", "shape", "").statusCode()).isEqualTo(404);
    }

    /** A service manager sends SIGTERM. Spring then closes the node, and the process exits. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs SIGTERM")
    void a_process_exits_on_sigterm() {
        assertThat(send(1, "PUT", "colour", "red").statusCode()).isEqualTo(204);
        for (int member = 1; member <= MEMBERS; member++) {
            processes[member].destroy();
        }
        for (int member = 1; member <= MEMBERS; member++) {
            Process process = processes[member];
            await("member " + member + " exits").atMost(PATIENCE).until(() -> !process.isAlive());
        }
    }

    private void start(int member) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1", // faster startup for a short run
                "-jar",
                Path.of("target", "replicated-map.jar").toAbsolutePath().toString(),
                "--map.node=" + member,
                "--server.port=" + ports[MEMBERS + member - 1],
                "--map.members="
                        + IntStream.rangeClosed(1, MEMBERS)
                                .mapToObj(id -> id + "=127.0.0.1:" + ports[id - 1])
                                .collect(Collectors.joining(","))));
        try {
            processes[member] = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log(member).toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path log(int member) {
        return directory.resolve("member-" + member + ".log");
    }

    private void awaitReadiness(int member) {
        await("member " + member + " is ready")
                .atMost(PATIENCE)
                .failFast("the process has exited", () -> !processes[member].isAlive())
                .ignoreExceptions() // not listening yet
                .until(() -> send(request(member, "/actuator/health/readiness").GET())
                                .statusCode()
                        == 200);
    }

    private HttpResponse<String> send(int member, String method, String key, String value) {
        BodyPublisher body = value.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(value);
        return send(request(member, "/map/" + key)
                .header("Content-Type", "text/plain;charset=UTF-8")
                .method(method, body));
    }

    private HttpRequest.Builder request(int member, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports[MEMBERS + member - 1] + path))
                .timeout(PATIENCE);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) {
        return client.sendAsync(request.build(), BodyHandlers.ofString()).join();
    }

    /** Keeps all sockets open until the last one is bound, so that the ports are distinct. */
    private static int[] freePorts(int count) {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            int[] ports = held.stream().mapToInt(ServerSocket::getLocalPort).toArray();
            for (ServerSocket socket : held) {
                socket.close();
            }
            return ports;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
