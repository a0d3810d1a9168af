package dev.multipaxos.examples.springboot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.jayway.jsonpath.JsonPath;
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
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged application as three processes of its executable jar. */
@Tag("extended")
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

    /** One test has all the steps, because starting the processes takes most of the time. */
    @Test
    void the_map_expiry_audit_log_and_locks_survive_a_kill_of_the_leader() {
        assertThat(log(1)).content(UTF_8).doesNotContain("sun.misc.Unsafe");
        assertThat(send(1, "PUT", "/map/colour", "grün").statusCode())
                .as("the key had no previous value")
                .isEqualTo(204);
        assertThat(send(2, "PUT", "/map/colour", "blue").body()).isEqualTo("grün");
        assertThat(send(3, "GET", "/map/colour", "").body()).isEqualTo("blue");
        assertThatKeyExpires(1, "early");

        int leader = eventually("a leader").until(this::leader, id -> id > 0);
        int holder = leader % MEMBERS + 1;
        int rival = holder % MEMBERS + 1;
        long token = acquire(holder);

        processes[leader].destroyForcibly().onExit().join();
        assertThat(send(holder, "PUT", "/map/shape", "round").statusCode()).isEqualTo(204);
        start(leader);

        assertThatKeyExpires(rival, "late");
        assertThat(send(rival, "PUT", "/locks/deploy", "").statusCode()).isEqualTo(409);
        release(holder, token);
        long nextToken = acquire(rival);
        assertThat(nextToken).isGreaterThan(token);
        release(rival, nextToken);

        awaitReadiness(leader);
        assertThat(send(leader, "GET", "/map/colour", "").body()).isEqualTo("blue");
        assertThat(send(leader, "DELETE", "/map/shape", "").body()).isEqualTo("round");
        assertThat(send(rival, "GET", "/map/shape", "").statusCode()).isEqualTo(404);
        eventually("the health component is up")
                .until(() -> send(leader, "GET", "/actuator/health/multipaxos", "")
                        .body()
                        .contains("\"UP\""));

        eventually("the audit log has every change")
                .untilAsserted(() -> assertThat(auditLog())
                        .containsSubsequence(
                                "PUT colour",
                                "PUT colour",
                                "PUT early",
                                "EXPIRE early",
                                "PUT shape",
                                "PUT late",
                                "EXPIRE late",
                                "REMOVE shape"));
        assertThatAllExitOnSigterm();
    }

    private void assertThatKeyExpires(int member, String key) {
        assertThat(send(member, "PUT", "/map/" + key + "?ttl=PT0.1S", "soon gone")
                        .statusCode())
                .isEqualTo(204);
        eventually(key + " expires")
                .until(() -> send(member, "GET", "/map/" + key, "").statusCode() == 404);
    }

    private long acquire(int member) {
        HttpResponse<String> response = send(member, "PUT", "/locks/deploy", "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return Long.parseLong(response.body());
    }

    private void release(int member, long token) {
        assertThat(send(member, "DELETE", "/locks/deploy/" + token, "").statusCode())
                .isEqualTo(204);
    }

    /** Returns the leader that member 1 knows, or 0. */
    private int leader() {
        String metric = send(1, "GET", "/actuator/metrics/paxos.leader", "").body();
        return JsonPath.<Number>read(metric, "$.measurements[0].value").intValue();
    }

    /** Returns the changes without their positions, and without the lines that a new leader has repeated. */
    private List<String> auditLog() throws IOException {
        Path file = directory.resolve("audit.log");
        return (Files.exists(file) ? Files.readAllLines(file) : List.<String>of())
                .stream()
                        .distinct()
                        .map(line -> line.substring(line.indexOf(' ') + 1))
                        .toList();
    }

    /** A service manager sends SIGTERM. Spring then closes the locks and the node, and the process exits. */
    private void assertThatAllExitOnSigterm() {
        for (int member = 1; member <= MEMBERS; member++) {
            processes[member].destroy();
        }
        for (int member = 1; member <= MEMBERS; member++) {
            Process process = processes[member];
            eventually("member " + member + " exits").until(() -> !process.isAlive());
        }
    }

    private static ConditionFactory eventually(String condition) {
        return await(condition).atMost(PATIENCE);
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
                "--map.lock-timeout=10m", // A slow failover must not end a lock or fail a call.
                "--multipaxos.timing.call-deadline=" + PATIENCE,
                "--spring.mvc.async.request-timeout=" + PATIENCE,
                "--server.port=" + ports[MEMBERS + member - 1],
                "--multipaxos.address=127.0.0.1:" + ports[member - 1],
                "--multipaxos.addresses="
                        + IntStream.rangeClosed(1, MEMBERS)
                                .mapToObj(id -> "127.0.0.1:" + ports[id - 1])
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
        eventually("member " + member + " is ready")
                .failFast("the process has exited", () -> !processes[member].isAlive())
                .ignoreExceptions() // not listening yet
                .until(() -> send(request(member, "/actuator/health/readiness").GET())
                                .statusCode()
                        == 200);
    }

    private HttpResponse<String> send(int member, String method, String path, String value) {
        BodyPublisher body = value.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(value);
        return send(request(member, path)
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

    /** The ports are below the ephemeral range, so the system gives none to another socket while its member is down. */
    private static int[] freePorts(int count) {
        return IntStream.range(ThreadLocalRandom.current().nextInt(9_500, 9_900), 10_000)
                .filter(ThreeProcessesIT::isFree)
                .limit(count)
                .toArray();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
