package dev.multipaxos.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the lock, the latch and the queue with three members and several clients in this process. */
@Timeout(120)
@SuppressWarnings({"deprecation", "FutureReturnValueIgnored"})
@Tag("extended")
class LocksIT {

    private static final Duration LONG = Duration.ofSeconds(60);

    private final List<PaxosNode<Request, Reply>> nodes = new ArrayList<>();
    private final List<PaxosClient<Request, Reply>> clients = new ArrayList<>();
    private String[] servers = {};

    @TempDir
    private Path data;

    @BeforeEach
    void start() throws Exception {
        servers = Ports.freeAddresses(3).toArray(String[]::new);
        Membership members = Membership.of("1=" + servers[0], "2=" + servers[1], "3=" + servers[2]);
        for (int id = 1; id <= 3; id++) {
            PaxosNode<Request, Reply> node = PaxosNode.builder(new LockService(), Request.CODEC, Reply.CODEC)
                    .member(id, members)
                    .storage(FileStorage.at(data.resolve("node-" + id)))
                    .transport(NettyTransport.tcp())
                    .start();
            nodes.add(node);
        }
    }

    @AfterEach
    void stop() {
        clients.forEach(PaxosClient::close);
        nodes.forEach(PaxosNode::close);
    }

    private PaxosClient<Request, Reply> client() {
        PaxosClient<Request, Reply> client =
                PaxosClient.builder(Request.CODEC, Reply.CODEC).servers(servers).start();
        clients.add(client);
        return client;
    }

    @Test
    void one_client_uses_a_lock_a_latch_and_a_queue_and_its_tokens_increase() throws Exception {
        PaxosClient<Request, Reply> client = client();

        InterProcessMutex lock = new InterProcessMutex(client, "printer");
        assertThat(lock.acquire(LONG)).isTrue();
        long token = lock.token();
        lock.release();

        LeaderLatch latch = new LeaderLatch(client, "nightly job");
        assertThat(latch.await(LONG)).isTrue();
        assertThat(latch.token()).isGreaterThan(token);

        DistributedQueue mails = new DistributedQueue(client, "mails");
        mails.put("to bob").join();
        DistributedQueue.Item mail = mails.take(LONG).orElseThrow();
        assertThat(mail.content()).isEqualTo("to bob");
        mails.done(mail).join();
    }

    @Test
    void a_lock_has_one_holder_at_a_time_and_its_tokens_increase() throws Exception {
        AtomicInteger holders = new AtomicInteger();
        List<Long> tokens = new ArrayList<>(); // Only the lock holder adds to this list.
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            List<Future<?>> workers = new ArrayList<>();
            for (PaxosClient<Request, Reply> client :
                    Stream.generate(this::client).limit(4).toList()) {
                workers.add(threads.submit(() -> {
                    for (int i = 0; i < 10; i++) {
                        InterProcessMutex printer = new InterProcessMutex(client, "printer");
                        assertThat(printer.acquire(LONG)).isTrue();
                        assertThat(holders.incrementAndGet()).isEqualTo(1);
                        tokens.add(printer.token());
                        holders.decrementAndGet();
                        assertThat(printer.release().join()).isTrue();
                    }
                    return null;
                }));
            }
            for (Future<?> worker : workers) {
                worker.get();
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(tokens).hasSize(40).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void a_client_that_times_out_leaves_the_waiting_list_of_the_lock() throws Exception {
        InterProcessMutex first = new InterProcessMutex(client(), "door");
        InterProcessMutex second = new InterProcessMutex(client(), "door");
        assertThat(first.acquire(LONG)).isTrue();
        assertThat(second.acquire(Duration.ofMillis(50))).isFalse();
        assertThat(first.release().join()).isTrue();
        InterProcessMutex third = new InterProcessMutex(client(), "door");
        assertThat(third.acquire(LONG))
                .as("no other client is waiting for the lock")
                .isTrue();
    }

    @Test
    void the_next_client_gets_the_leader_latch_when_its_holder_closes() throws Exception {
        PaxosClient<Request, Reply> ann = client();
        LeaderLatch first = new LeaderLatch(ann, "nightly job");
        assertThat(first.await(LONG)).isTrue();
        long token = first.token();
        LeaderLatch second = new LeaderLatch(client(), "nightly job");
        assertThat(second.hasLeadership()).isFalse();

        ann.close();
        assertThat(second.await(LONG)).isTrue();
        assertThat(second.token()).isGreaterThan(token);
        second.close();
    }

    @Test
    void a_leader_that_cannot_reach_the_cluster_stops_leading_before_its_session_expires() throws Exception {
        try (LeaderLatch latch = new LeaderLatch(client(), "nightly job")) {
            assertThat(latch.await(LONG)).isTrue();
            nodes.forEach(PaxosNode::close);
            await().atMost(Duration.ofSeconds(45)).until(() -> !latch.hasLeadership());
            assertThat(latch.await(Duration.ofMillis(20))).isFalse();
        }
    }

    @Test
    void a_queue_item_goes_to_one_client_and_returns_if_that_client_closes() throws Exception {
        DistributedQueue mails = new DistributedQueue(client(), "mails");
        PaxosClient<Request, Reply> ann = client();
        mails.put("to bob").join();
        DistributedQueue.Item taken =
                new DistributedQueue(ann, "mails").take(LONG).orElseThrow();
        assertThat(taken.content()).isEqualTo("to bob");
        assertThat(mails.take(Duration.ofMillis(50))).isEmpty();

        ann.close();
        DistributedQueue.Item again = mails.take(LONG).orElseThrow();
        assertThat(again).isEqualTo(taken);
        assertThat(mails.done(again).join()).isTrue();
        assertThat(mails.done(again).join()).isFalse();
    }
}
