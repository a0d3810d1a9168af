package dev.multipaxos.examples.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@link CounterMember} process with a stable address and a volume. It runs from the packaged jar, because class-data
 * sharing does not support directories on the class path. It listens on a host name, so it is not local, although the
 * name stands for 127.0.0.1. Only the test's thread uses a pod.
 */
final class Pod {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final String SECRET = "the-secret-of-the-pods-in-this-test";

    private static final Path JAR = Path.of("target", "examples.jar").toAbsolutePath();
    private static final int TERMINATED = 128 + 15; // exit code after SIGTERM

    /** An HTTP response. The code is 0 if the request failed. */
    record Response(int code, String body) {}

    private final Path directory;
    private final String address;
    private final String httpAddress;
    private final String sharingOption;
    private volatile @Nullable ChildProcess process; // null while the pod is meant to be down

    Pod(Path directory, String address, String httpAddress, String sharingOption) {
        this.directory = directory;
        this.address = address;
        this.httpAddress = httpAddress;
        this.sharingOption = sharingOption;
    }

    String address() {
        return address;
    }

    Path volume() {
        return directory.resolve("data");
    }

    void start(List<String> addresses) throws IOException {
        report("starts");
        Files.createDirectories(volume());
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 pod\n");
        process = Launcher.java(CounterMember.class)
                .options(Launcher.SHORT_RUN)
                .options(Launcher.NO_VERIFICATION)
                .options("-Xmx128m", "-XX:-UsePerfData", "-Djdk.net.hosts.file=" + hosts, sharingOption)
                .classPath(JAR.toString())
                .directory(directory)
                .environment(variables -> configure(variables, addresses))
                .log(directory.resolve("log"))
                .timeout(TIMEOUT)
                .start();
    }

    private void configure(Map<String, String> variables, List<String> addresses) {
        variables.put("CLUSTER", "counter");
        variables.put("ADDRESSES", String.join(",", addresses));
        variables.put("OWN_ADDRESS", address);
        variables.put("LISTEN", address.replace("127.0.0.1", "pod"));
        variables.put("HTTP", httpAddress);
        variables.put("DATA", volume().toString());
        variables.put("SEGMENT_BYTES", Integer.toString(1 << 20));
        variables.put("PAXOS_SECRET", SECRET);
    }

    void kill() {
        if (process != null) {
            report("gets SIGKILL");
            process.kill();
            process = null;
        }
    }

    void terminate() {
        report("gets SIGTERM");
        assertThat(Objects.requireNonNull(process).terminate())
                .as("the exit code of %s", this)
                .isEqualTo(TERMINATED);
        process = null;
    }

    void loseVolume() throws IOException {
        kill();
        report("loses its volume");
        Files.move(volume(), Files.createTempDirectory(directory, "lost").resolve("data"));
    }

    void assertNotCrashed() {
        if (process != null) {
            process.assertAlive();
        }
    }

    Response get(String path) {
        try {
            HttpURLConnection connection = (HttpURLConnection)
                    URI.create("http://" + httpAddress + path).toURL().openConnection(Proxy.NO_PROXY);
            connection.setReadTimeout((int) TIMEOUT.toMillis());
            connection.setRequestProperty("Connection", "close");
            int code = connection.getResponseCode();
            try (InputStream body = code == 200 ? connection.getInputStream() : connection.getErrorStream()) {
                return new Response(code, new String(body.readAllBytes(), UTF_8).strip());
            }
        } catch (IOException e) {
            return new Response(0, e.toString());
        }
    }

    /** {@return the output of the running pod since its start} */
    String log() {
        return Objects.requireNonNull(process).output();
    }

    private void report(String event) {
        System.out.println(LocalTime.now(ZoneId.systemDefault()) + " " + directory.getFileName() + " " + event);
    }

    @Override
    public String toString() {
        return "the pod in " + directory;
    }
}
