package dev.multipaxos.examples.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.fixtures.PersistentDirectory;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Imitates Kubernetes with plain processes. A hosts file takes the place of DNS. The members start together, before
 * their host names can be resolved, and wait for {@code paxos init}. Later, one member restarts at another address with
 * its existing volume, and another one with an empty volume.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs the loopback addresses 127.0.1.x, and signals")
@Tag("extended")
class CounterMemberIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int MEMBERS = 3;
    private static final int TERMINATED = 128 + 15; // exit code after SIGTERM

    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
    private final List<Integer> ports = Ports.freeList(2 * MEMBERS); // member ports, then probe ports
    private final String[] hosts = {"127.0.1.1", "127.0.1.2", "127.0.1.3"}; // loopback addresses
    private final List<ServerProcess> pods = new ArrayList<>();

    @TempDir(factory = PersistentDirectory.class)
    private Path directory;

    @BeforeEach
    void describe() throws IOException {
        PersistentDirectory.assumeAvailable();
        Files.createFile(names());
        Files.writeString(
                directory.resolve("security"), "networkaddress.cache.ttl=1\nnetworkaddress.cache.negative.ttl=1\n");
        for (int pod = 0; pod < MEMBERS; pod++) {
            pods.add(new ServerProcess(
                    List.of(
                            "-Xmx128m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-Dkv.log=INFO", // read by logback.xml
                            "-Djdk.net.hosts.file=" + names(),
                            "-Djava.security.properties=" + directory.resolve("security")),
                    List.of(CounterMember.class.getName()),
                    directory,
                    directory.resolve("counter-" + pod + ".log")));
        }
    }

    @AfterEach
    void end() {
        pods.forEach(ServerProcess::kill);
        pods.forEach(pod -> System.err.print(pod.output()));
    }

    @Test
    void members_connect_when_their_names_resolve_late_and_when_an_address_changes() throws IOException {
        IntStream.range(0, MEMBERS).forEach(this::start);
        IntStream.range(0, MEMBERS).forEach(pod -> awaitCode(pod, "live", 200));
        assertThat(httpGet(0, "ready").statusCode()).isEqualTo(503);
        await("a log line about an unresolved name")
                .atMost(TIMEOUT)
                .until(() -> pods.get(0).output().contains("its name cannot be resolved"));

        publishNames();
        await("the members wait for init")
                .atMost(TIMEOUT)
                .until(() -> httpGet(0, "ready").body().contains("paxos init"));
        init();
        IntStream.range(0, MEMBERS).forEach(pod -> awaitCode(pod, "whole", 200));
        assertThat(httpGet(0, "add").body()).isEqualTo("1\n");

        pods.get(2).signal("TERM");
        assertThat(pods.get(2).exitCode()).isEqualTo(TERMINATED);
        assertThat(pods.get(2).output()).contains("node 3 is closed");
        assertThat(httpGet(0, "whole").statusCode()).isEqualTo(503);
        assertThat(httpGet(0, "add").body()).isEqualTo("2\n");

        hosts[2] = "127.0.1.33";
        publishNames();
        start(2);
        IntStream.range(0, MEMBERS).forEach(pod -> awaitCode(pod, "whole", 200));

        pods.get(0).kill(); // the quorum now needs the member that has moved
        awaitCode(2, "ready", 200);
        assertThat(httpGet(2, "add").body()).isEqualTo("3\n");

        emptyVolume(0);
        start(0);
        IntStream.range(0, MEMBERS).forEach(pod -> awaitCode(pod, "whole", 200));
        assertThat(httpGet(0, "add").body()).isEqualTo("4\n");

        pods.get(0).kill();
        pods.get(1).kill();
        awaitCode(2, "ready", 503);
        assertThat(httpGet(2, "live").statusCode())
                .as("a member without a quorum stays live, because a restart would not help")
                .isEqualTo(200);
    }

    /** Like {@code localhost} in a pod, the address of this call is not one of the listed addresses. */
    private void init() throws IOException {
        try (Operator operator = Operator.start(NettyTransport.tls(Tls.secret(Pod.SECRET)))) {
            assertThat(operator.withTimeouts(TIMEOUT, TIMEOUT).init(List.of(hosts[0] + ":" + ports.get(0))))
                    .isTrue();
        }
    }

    private void emptyVolume(int pod) throws IOException {
        Files.move(directory.resolve("data-" + pod), directory.resolve("lost-" + pod));
    }

    private Path names() {
        return directory.resolve("hosts");
    }

    private void publishNames() throws IOException {
        Files.write(
                names(),
                IntStream.range(0, MEMBERS)
                        .mapToObj(pod -> hosts[pod] + " counter-" + pod + ".counter")
                        .toList());
    }

    private void start(int pod) {
        List<String> addresses = IntStream.range(0, MEMBERS)
                .mapToObj(one -> "counter-" + one + ".counter:" + ports.get(one))
                .toList();
        pods.get(pod)
                .startUnder(List.of(
                        "env",
                        "CLUSTER=counter",
                        "ADDRESSES=" + String.join(",", addresses),
                        "OWN_ADDRESS=" + addresses.get(pod),
                        "PAXOS_SECRET=" + Pod.SECRET,
                        "LISTEN=" + hosts[pod] + ":" + ports.get(pod),
                        "HTTP=127.0.0.1:" + ports.get(MEMBERS + pod),
                        "DATA=" + directory.resolve("data-" + pod)));
    }

    private void awaitCode(int pod, String probe, int code) {
        await(probe + " probe of pod " + pod + " returns " + code)
                .atMost(TIMEOUT)
                .failFast("the process has exited", () -> !pods.get(pod).isAlive())
                .ignoreExceptions() // not listening yet
                .until(() -> httpGet(pod, probe).statusCode() == code);
    }

    private HttpResponse<String> httpGet(int pod, String what) {
        URI address = URI.create("http://127.0.0.1:" + ports.get(MEMBERS + pod) + "/" + what);
        HttpRequest request = HttpRequest.newBuilder(address).timeout(TIMEOUT).build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }
}
