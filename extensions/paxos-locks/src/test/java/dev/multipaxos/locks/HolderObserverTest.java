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
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@link Locks#observe} on a host follows its group. */
@Timeout(300)
class HolderObserverTest {
    private static final GroupType<LockStateMachine, byte[], byte[]> TYPE =
            GroupType.of("locks", name -> new LockStateMachine(), LockStateMachine.CODEC, LockStateMachine.CODEC);

    @TempDir
    private Path data;

    private PaxosHost host(int id, Membership members) {
        return PaxosHost.builder()
                .member(id, members)
                .types(TYPE)
                .storage(FileStorage.at(data.resolve("host" + id)).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .start();
    }

    @Test
    @Tag("slow")
    void observers_of_both_tables_follow_their_group_until_it_is_removed() throws Exception {
        List<String> addresses = Ports.freeAddresses(2);
        Membership members = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1));
        List<Optional<LockHolder>> seen = new CopyOnWriteArrayList<>();
        List<Optional<LockHolder>> seenInMachine = new CopyOnWriteArrayList<>();
        try (PaxosHost one = host(1, members);
                PaxosHost two = host(2, members)) {
            var group = one.group(TYPE, "jobs");
            Duration timeout = Duration.ofMinutes(10);
            try (Locks locks = Locks.on(group).sessionTimeout(timeout).start();
                    Locks inMachine = Locks.builder(group)
                            .sessionTimeout(timeout)
                            .startupDelay(Duration.ZERO)
                            .start()) {
                List<Watch> watches =
                        List.of(locks.observe("a", seen::add), inMachine.observe("a", seenInMachine::add));
                await(() ->
                        one.status().health().isReady() && two.status().health().isReady());
                one.create(TYPE, "jobs", 1).join();
                await(() -> one.replicaStatus("jobs") != null || two.replicaStatus("jobs") != null);
                if (one.replicaStatus("jobs") == null) {
                    group.move(2, 1).join();
                }
                await(() -> !seen.isEmpty() && !seenInMachine.isEmpty());

                group.move(1, 2).join();
                await(() -> one.replicaStatus("jobs") == null);
                group.move(2, 1).join();
                await(() -> one.replicaStatus("jobs") != null);

                checkReports(locks, seen);
                checkReports(inMachine, seenInMachine);
                one.remove("jobs").join();
                for (Watch watch : watches) {
                    assertThatThrownBy(watch.ended()::join).hasCauseInstanceOf(PaxosException.NotHere.class);
                }
                assertThat(one.status().health().toString())
                        .contains("the observer of lock 'a' in group \"jobs\" has stopped permanently");
            }
            assertThat(one.status().health().has(NodeHealth.Reason.WORK_FAILED)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void a_listener_that_has_thrown_hears_of_the_same_holder_again(boolean isRemote, boolean isInMachine)
            throws Exception {
        String address = Ports.freeAddresses(1).getFirst();
        try (PaxosHost host = host(1, Membership.of("1=" + address));
                HostClient client = HostClient.builder().servers(address).start()) {
            GroupHandle<byte[], byte[]> local = host.create(TYPE, "jobs").join();
            var group = isRemote ? client.group("jobs", LockStateMachine.CODEC, LockStateMachine.CODEC) : local;
            try (Locks locks = (isInMachine ? Locks.builder(group) : Locks.on(group))
                    .sessionTimeout(Duration.ofMinutes(10))
                    .startupDelay(Duration.ZERO)
                    .start()) {
                long token = locks.acquire("a").token();
                List<Long> heard = new CopyOnWriteArrayList<>();
                Watch observer = locks.observe("a", holder -> {
                    heard.add(holder.orElseThrow().token());
                    if (heard.size() == 1) {
                        throw new IllegalStateException("no such host");
                    }
                });

                await(() -> heard.size() > 1 || observer.ended().isDone());
                assertThat(heard).containsExactly(token, token);
            }
        }
    }

    private static void checkReports(Locks locks, List<Optional<LockHolder>> seen) throws Exception {
        FencedLock lock = locks.acquire("a");
        await(() -> seen.size() > 1);
        assertThat(seen)
                .extracting(holder -> holder.map(LockHolder::token).orElse(0L))
                .containsExactly(0L, lock.token());
        lock.release().get();
    }
}
