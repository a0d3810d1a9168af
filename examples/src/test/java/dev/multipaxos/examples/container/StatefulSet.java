package dev.multipaxos.examples.container;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.MemberList;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A set of pods, and a client that has a token and the addresses of the initial pods. */
final class StatefulSet implements AutoCloseable {
    private final Path directory;
    private final String sharingOption;
    private final List<Pod> pods = new CopyOnWriteArrayList<>();
    private final List<Future<Boolean>> inits = new CopyOnWriteArrayList<>();
    private final PaxosClient<Long, Long> client;

    /** Creates the pods without starting them. {@code sharingOption} is their JVM option for class-data sharing. */
    StatefulSet(Path directory, int replicas, String sharingOption) throws IOException {
        this.directory = directory;
        this.sharingOption = sharingOption;
        addPods(replicas);
        client = PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(addresses().toArray(String[]::new))
                .tls(Tls.token(Tls.secret(Pod.SECRET).clientToken("writer")))
                .deadline(Pod.TIMEOUT)
                .start();
    }

    /** Adds pods without starting them, and returns them. Existing pods get the new addresses at their next start. */
    List<Pod> addPods(int count) throws IOException {
        List<String> free = Ports.freeAddresses(2 * count);
        for (int i = 0; i < count; i++) {
            Path home = Files.createDirectory(directory.resolve("counter-" + pods.size()));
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

    /** Calls {@code init} on the first pod. The call retries in the background until all pods are running. */
    Future<Boolean> init() {
        FutureTask<Boolean> call = new FutureTask<>(() -> {
            try (Operator operator = Operator.start(NettyTransport.tls(Tls.secret(Pod.SECRET)))) {
                return operator.withTimeouts(Pod.TIMEOUT, Pod.TIMEOUT)
                        .init(addresses().subList(0, 1));
            }
        });
        inits.add(call);
        Thread.ofPlatform().name("init").start(call);
        return call;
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
        inits.forEach(call -> call.cancel(true));
        pods.forEach(Pod::kill);
        client.close();
    }
}
