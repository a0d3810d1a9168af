package dev.multipaxos.locks;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.locks.LockRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how an election ends when its group is gone. */
@Timeout(180)
class ElectionSupervisionTest {
    private static final LeaderElection.Task WAIT = lock -> new CountDownLatch(1).await();

    private final String address = Ports.freeAddresses(1).get(0);
    private final Membership members = Membership.of("1=" + address);

    @TempDir
    private Path data;

    private FileStorage disk(String name) {
        return FileStorage.at(data.resolve(name)).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
    }

    private PaxosNode<byte[], byte[]> node(String disk) {
        return PaxosNode.builder(new LockStateMachine(), LockStateMachine.CODEC, LockStateMachine.CODEC)
                .member(1, members)
                .storage(disk(disk))
                .transport(NettyTransport.tcp())
                .start();
    }

    private static Locks locks(GroupHandle<byte[], byte[]> group) {
        return Locks.builder(group)
                .sessionTimeout(Duration.ofMinutes(10))
                .startupDelay(Duration.ZERO)
                .start();
    }

    @Test
    void an_election_waits_for_its_group_and_shows_in_the_health_after_the_group_is_removed() {
        var type =
                GroupType.of("locks", name -> new LockStateMachine(), LockStateMachine.CODEC, LockStateMachine.CODEC);
        try (PaxosHost host = PaxosHost.builder()
                .member(1, members)
                .types(type)
                .storage(disk("host"))
                .transport(NettyTransport.tcp())
                .start()) {
            try (Locks locks = locks(host.group(type, "jobs"))) {
                LeaderElection election = locks.elect("compactor", WAIT);
                await(() -> host.status().health().isReady());
                host.create(type, "jobs").join();
                await(election::isLeader);
                host.remove("jobs").join();
                assertThatThrownBy(election.ended()::join).hasCauseInstanceOf(PaxosException.NotHere.class);
                assertThat(host.status().health().toString())
                        .contains("the election 'compactor' in group \"jobs\" has stopped permanently");
            }
            assertThat(host.status().health().has(NodeHealth.Reason.WORK_FAILED))
                    .isFalse();
        }
    }

    @Test
    void closing_a_client_waits_for_its_leader_and_releases_the_lock() throws Exception {
        try (PaxosNode<byte[], byte[]> node = node("node");
                Locks others = locks(node)) {
            PaxosClient<byte[], byte[]> client = PaxosClient.builder(LockStateMachine.CODEC, LockStateMachine.CODEC)
                    .servers(address)
                    .start();
            try (Locks locks = locks(client);
                    client) {
                CountDownLatch leads = new CountDownLatch(1);
                locks.elect("compactor", lock -> {
                    leads.countDown();
                    WAIT.lead(lock);
                });
                leads.await();
            }

            assertThat(others.holder("compactor").join()).isEmpty();
        }
    }

    @Test
    void a_closed_election_ends_the_loop_of_the_guide_but_keeps_the_lock_until_the_task_returns() throws Exception {
        try (PaxosNode<byte[], byte[]> node = node("node");
                Locks locks = locks(node)) {
            CompletableFuture<Void> hasLeftLoop = new CompletableFuture<>();
            CompletableFuture<Void> mayReturn = new CompletableFuture<>();
            LeaderElection election = locks.elect("compactor", lock -> {
                while (lock.isHeld()) {
                    Thread.onSpinWait();
                }
                hasLeftLoop.complete(null);
                mayReturn.join();
            });
            await(election::isLeader);

            election.close();

            assertThat(hasLeftLoop).succeedsWithin(Duration.ofMinutes(1));
            assertThat(locks.holder("compactor").join()).isPresent();
            mayReturn.complete(null);
            election.ended().join();
            await(() -> locks.holder("compactor").join().isEmpty());
        }
    }

    @Test
    @Tag("slow")
    void all_retries_of_a_client_end_when_the_cluster_is_restored() throws Exception {
        Path backup = data.resolve("backup.paxos");
        PaxosNode<byte[], byte[]> node = node("old");
        PaxosClient<byte[], byte[]> client = PaxosClient.builder(LockStateMachine.CODEC, LockStateMachine.CODEC)
                .servers(address)
                .deadline(Duration.ofSeconds(3))
                .start();
        // The client is closed first, so that closing the locks does not wait for a release.
        try (Locks locks = locks(client);
                client) {
            LeaderElection election = locks.elect("compactor", WAIT);
            Watch subscription = client.changeFeed().subscribe("index", changes -> {});
            Watch observer = locks.observe("compactor", holder -> {});
            Watch watch = client.watch(
                    LockRequest.of(LockRequest.Kind.HOLDER, "compactor").encode(), holder -> {});
            await(election::isLeader);
            try (Operator operator = Operator.start(NettyTransport.tcp())) {
                operator.withTimeouts(Cluster.LONG, Cluster.LONG)
                        .backUp(List.of(address), backup, BackupOptions.defaults());
            }
            node.close();
            try (Restoration restoration = Restoration.ofBackup(backup)) {
                restoration.restore(1, members, "restored", disk("new"));
            }
            node = node("new");

            assertThatThrownBy(election.ended()::join).hasMessageContaining("create a new client");
            assertThatThrownBy(subscription.ended()::join).hasMessageContaining("create a new client");
            assertThatThrownBy(observer.ended()::join).hasMessageContaining("create a new client");
            assertThatThrownBy(watch.ended()::join).hasMessageContaining("create a new client");
            assertThatThrownBy(() -> locks.acquire("printer")).hasMessageContaining("create a new client");
        } finally {
            node.close();
        }
    }
}
