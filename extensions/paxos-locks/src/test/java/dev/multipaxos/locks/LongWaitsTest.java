package dev.multipaxos.locks;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.locks.Shop.Amount;
import dev.multipaxos.locks.Shop.Message;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that each kind of long wait leaves room for calls, and is refused beyond its own limit. */
@Timeout(180)
class LongWaitsTest {
    private static final int LIMIT = 128;
    private static final Timing TIMING = Timing.defaults().withCallDeadline(Cluster.LONG);
    private static final GroupType<Shop, Message, Message> TYPE =
            GroupType.of("shop", name -> new Shop(), Shop.CODEC, Shop.CODEC);

    enum Caller {
        NODE,
        HOST,
        PAXOS_CLIENT,
        HOST_CLIENT
    }

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final String address = Ports.freeAddresses(1).getFirst();
    private final Set<Integer> delivered = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path data;

    @AfterEach
    void stop() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    private <T extends AutoCloseable> T keep(T resource) {
        resources.push(resource);
        return resource;
    }

    /** {@return a handle whose owner has room for {@link #LIMIT} calls} */
    private GroupHandle<Message, Message> start(Caller caller) {
        Limits low = Limits.defaults().withPendingCalls(LIMIT);
        return switch (caller) {
            case NODE -> node(low);
            case HOST -> hostedGroup(low);
            case PAXOS_CLIENT -> {
                node(Limits.defaults());
                yield keep(PaxosClient.builder(Shop.CODEC, Shop.CODEC)
                        .servers(address)
                        .deadline(Cluster.LONG)
                        .inFlight(LIMIT, 16 << 20)
                        .start());
            }
            case HOST_CLIENT -> {
                hostedGroup(Limits.defaults());
                yield keep(HostClient.builder()
                                .servers(address)
                                .deadline(Cluster.LONG)
                                .inFlight(LIMIT, 16 << 20)
                                .start())
                        .group("shop", Shop.CODEC, Shop.CODEC);
            }
        };
    }

    private FileStorage disk() {
        return FileStorage.at(data).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
    }

    private GroupHandle<Message, Message> node(Limits limits) {
        return keep(PaxosNode.builder(new Shop(), Shop.CODEC, Shop.CODEC)
                .member(1, Membership.of("1=" + address))
                .storage(disk())
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .limits(limits)
                .start());
    }

    private GroupHandle<Message, Message> hostedGroup(Limits limits) {
        return keep(PaxosHost.builder()
                        .member(1, Membership.of("1=" + address))
                        .storage(disk())
                        .transport(NettyTransport.tcp())
                        .timing(TIMING)
                        .limits(limits)
                        .types(TYPE)
                        .start())
                .create(TYPE, "shop")
                .join();
    }

    private static void checkRefused(CompletableFuture<?> wait, Caller caller) {
        assertThat(wait)
                .failsWithin(Cluster.LONG)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(PaxosException.Overloaded.class)
                .withMessageContaining(
                        caller == Caller.NODE || caller == Caller.HOST ? "Limits.pendingCalls" : "inFlight");
    }

    private static void checkServesCalls(GroupHandle<Message, Message> group) {
        Message sum = group.propose(new Amount(1)).join();
        if (group instanceof RemoteGroup<Message, Message> remote) {
            assertThat(remote.read(Consistency.LINEARIZABLE, new Amount(0)).join())
                    .isEqualTo(sum);
        }
    }

    /** Fills the limit with watches that add their numbers to {@link #delivered}. */
    private void checkLimitOf(IntFunction<Watch> open, GroupHandle<Message, Message> group, Caller caller) {
        checkServesCalls(group);
        List<Watch> watches = IntStream.range(0, LIMIT).mapToObj(open).toList();
        checkServesCalls(group);
        await(() -> delivered.size() == LIMIT);

        checkRefused(open.apply(LIMIT).ended(), caller);
        checkServesCalls(group);
        assertThat(watches).noneMatch(watch -> watch.ended().isDone());

        watches.getFirst().close();
        watches.getFirst().ended().join();
        try (Watch _ = open.apply(-1)) {
            await(() -> delivered.contains(-1));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PAXOS_CLIENT", "HOST_CLIENT"})
    void watches(Caller caller) {
        var client = (RemoteGroup<Message, Message>) start(caller);

        checkLimitOf(number -> client.watch(new Amount(0), _ -> delivered.add(number)), client, caller);
    }

    @ParameterizedTest
    @EnumSource
    void observers_of_locks(Caller caller) throws InterruptedException {
        GroupHandle<Message, Message> group = start(caller);
        Locks locks = keep(Locks.on(group).sessionTimeout(LockRules.TIMEOUT_MAX).start());

        checkLimitOf(number -> locks.observe("lock " + number, _ -> delivered.add(number)), group, caller);
        assertThat(locks.tryAcquire("another")).isPresent();
    }

    @ParameterizedTest
    @EnumSource(names = {"PAXOS_CLIENT", "HOST_CLIENT"})
    void observers_of_locks_in_the_state_machine(Caller caller) throws InterruptedException {
        GroupHandle<Message, Message> group = start(caller);
        Locks locks = keep(Shop.locks(group).startupDelay(Duration.ZERO).start());

        checkLimitOf(number -> locks.observe("lock " + number, _ -> delivered.add(number)), group, caller);
        assertThat(locks.tryAcquire("another")).isPresent();
    }

    @ParameterizedTest
    @EnumSource
    void observers_of_one_lock_count_once(Caller caller) {
        GroupHandle<Message, Message> group = start(caller);
        Locks locks = keep(Locks.on(group).start());

        IntStream.range(0, 2 * LIMIT).forEach(number -> locks.observe("leader", _ -> delivered.add(number)));

        await(() -> delivered.size() == 2 * LIMIT);
        checkServesCalls(group);
    }

    @ParameterizedTest
    @EnumSource
    void reads_at_the_end_of_the_change_feed(Caller caller) {
        GroupHandle<Message, Message> group = start(caller);
        checkServesCalls(group);
        ChangeFeed<Message> feed = group.changeFeed();
        ChangeFeed.Position end = feed.openCursor("reader").join().position();
        List<CompletableFuture<?>> reads = new ArrayList<>();
        // A read waits for 5 s at most, so a slow machine may need more than the limit.
        while (reads.isEmpty() || !reads.getLast().isCompletedExceptionally()) {
            reads.add(feed.read(end, Cluster.LONG));
        }

        checkRefused(reads.removeLast(), caller);
        assertThat(reads).hasSizeGreaterThanOrEqualTo(LIMIT);
        checkServesCalls(group);
        reads.forEach(CompletableFuture::join);
        assertThat(feed.read(end, Cluster.LONG)).succeedsWithin(Cluster.LONG);
    }
}
