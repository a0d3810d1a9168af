package dev.multipaxos.examples.container;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.MemberList;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * A set of pods, and a client that is configured with the addresses of the initial pods. Each pod has a TLS certificate
 * that contains a DNS name instead of a node id.
 */
final class StatefulSet implements AutoCloseable {
    private final Path directory;
    private final String sharingOption;
    private final CertificateAuthority authority;
    private final List<Pod> pods = new CopyOnWriteArrayList<>();
    private final PaxosClient<Long, Long> client;

    /** Creates the pods without starting them. {@code sharingOption} is their JVM option for class-data sharing. */
    StatefulSet(Path directory, int replicas, String sharingOption) throws IOException {
        this.directory = directory;
        this.sharingOption = sharingOption;
        authority = new CertificateAuthority(directory);
        addPods(replicas);
        client = PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(addresses().toArray(String[]::new))
                .tls(authority.issue("client", Pod.CLIENT_NAME).withMembers(Pod.MEMBER_NAMES))
                .deadline(Pod.TIMEOUT)
                .start();
    }

    /** Adds pods without starting them, and returns them. Existing pods get the new addresses at their next start. */
    List<Pod> addPods(int count) throws IOException {
        List<String> free = Ports.freeAddresses(2 * count);
        for (int i = 0; i < count; i++) {
            String name = "counter-" + pods.size();
            Path home = Files.createDirectory(directory.resolve(name));
            authority.issue(name + "/tls", name + ".counter");
            Files.move(home.resolve("tls.pem"), home.resolve("tls.crt"));
            Files.copy(directory.resolve("ca.pem"), home.resolve("ca.crt"));
            pods.add(new Pod(home, free.get(i), free.get(count + i), sharingOption));
        }
        return pods().subList(pods.size() - count, pods.size());
    }

    List<Pod> pods() {
        return List.copyOf(pods);
    }

    PaxosClient<Long, Long> client() {
        return client;
    }

    void start(Pod pod) throws IOException {
        pod.start(addresses());
    }

    /** {@return an Awaitility wait that fails as soon as any pod exits by itself} */
    ConditionFactory await(String condition) {
        return Awaitility.await(condition)
                .atMost(Pod.TIMEOUT)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .failFast(() -> {
                    for (Pod pod : pods) {
                        pod.assertNotCrashed();
                    }
                });
    }

    void awaitOk(Pod pod, String path) {
        await(path + " of " + pod).until(() -> pod.get(path), response -> response.code() == 200);
    }

    /**
     * Waits until every pod is ready, the membership lists each pod exactly once, and any one pod can be stopped
     * safely.
     */
    void awaitHealthy() {
        pods.forEach(pod -> awaitOk(pod, "/ready"));
        await("one member per pod in " + directory).untilAsserted(() -> {
            MemberList list = client.listMembers().join();
            assertThat(list.members().stream().map(list.addresses()::get))
                    .containsExactlyInAnyOrderElementsOf(addresses());
        });
        awaitOk(pods.get(0), "/whole");
    }

    private List<String> addresses() {
        return pods.stream().map(Pod::address).toList();
    }

    @Override
    public void close() {
        pods.forEach(Pod::kill);
        client.close();
    }
}
