package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A node, host or client closes its work and waits for it, and its subscriptions miss none of its later commands. */
class WorkOwnerTest {
    private static final int CALLS_MAX = 64;
    private static final GroupType<Counter, Long, Long> OTHER_TYPE =
            GroupType.of("other", name -> new Counter(), Codec.int64(), Codec.int64());

    enum Kind {
        NODE,
        HOST,
        CLIENT,
        HOST_CLIENT
    }

    /** A handle, and the node, host or client to which it belongs. */
    private record Owner(GroupHandle<Long, Long> group, Runnable close) {}

    private final String address = Ports.freeAddresses(1).getFirst();
    private final List<Long> seen = new CopyOnWriteArrayList<>();
    private final List<Runnable> closers = new ArrayList<>();
    private boolean hasServer;

    @TempDir
    private Path directory;

    @AfterEach
    void closeAll() {
        closers.reversed().forEach(Runnable::run);
    }

    private Owner owner(GroupHandle<Long, Long> group, Runnable close) {
        closers.add(close);
        return new Owner(group, close);
    }

    /** Starts an owner. After it was closed, the next one finds the same cluster. */
    private Owner start(Kind kind) {
        if (!hasServer && (kind == Kind.CLIENT || kind == Kind.HOST_CLIENT)) {
            hasServer = true;
            start(kind == Kind.CLIENT ? Kind.NODE : Kind.HOST, Limits.defaults());
        }
        return start(kind, Limits.defaults().withPendingCalls(CALLS_MAX));
    }

    private Owner start(Kind kind, Limits limits) {
        FileStorage storage = FileStorage.at(directory).withSegmentBytes(Hosts.SEGMENT_BYTES);
        Timing timing = Timing.defaults().withCallDeadline(LONG);
        return switch (kind) {
            case NODE -> {
                PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(1, Membership.of("1=" + address))
                        .storage(storage)
                        .transport(NettyTransport.tcp())
                        .timing(timing)
                        .limits(limits)
                        .start();
                yield owner(node, node::close);
            }
            case HOST -> {
                PaxosHost host = startHost(limits);
                yield owner(host.create(Hosts.COUNTER, "a").join(), host::close);
            }
            case CLIENT -> {
                PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                        .servers(address)
                        .deadline(LONG)
                        .inFlight(CALLS_MAX, 64 << 20)
                        .start();
                yield owner(client, client::close);
            }
            case HOST_CLIENT -> {
                HostClient client = HostClient.builder()
                        .servers(address)
                        .deadline(LONG)
                        .inFlight(CALLS_MAX, 64 << 20)
                        .start();
                yield owner(client.group("a", Codec.int64(), Codec.int64()), client::close);
            }
        };
    }

    private PaxosHost startHost(Limits limits) {
        PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=" + address))
                .types(Hosts.COUNTER, OTHER_TYPE)
                .storage(FileStorage.at(directory).withSegmentBytes(Hosts.SEGMENT_BYTES))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(LONG))
                .limits(limits)
                .start();
        closers.add(host::close);
        return host;
    }

    private void record(List<ChangeFeed.Change<Long>> changes) {
        changes.forEach(change -> seen.add(change.command()));
    }

    /** Closes an owner on a new thread, and returns once that thread waits for the work, or has ended. */
    private static Thread beginClose(Owner owner) {
        Thread closer = Thread.ofPlatform().start(owner.close());
        await(() -> closer.getState() == Thread.State.TIMED_WAITING || !closer.isAlive());
        return closer;
    }

    // ---- close

    @ParameterizedTest
    @EnumSource(Kind.class)
    void close_waits_for_a_handler_that_still_calls_the_cluster_and_saves_its_position(Kind kind) throws Exception {
        Owner first = start(kind);
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        first.group().changeFeed().openCursor("mail").join();
        Watch subscription = first.group().changeFeed().subscribe("mail", changes -> {
            record(changes);
            mayReturn.join();
            first.group().propose(2L).join();
        });
        first.group().propose(1L).join();
        await(() -> !seen.isEmpty());

        Thread closer = beginClose(first);
        mayReturn.complete(null);
        closer.join();

        assertThatThrownBy(subscription.ended()::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        Owner second = start(kind);
        second.group().changeFeed().subscribe("mail", this::record);
        second.group().propose(3L).join();
        await(() -> seen.contains(3L));
        assertThat(seen).containsExactly(1L, 2L, 3L);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void close_interrupts_leader_work_and_waits_for_it_even_if_it_was_closed_before(Kind kind) throws Exception {
        Owner owner = start(kind);
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        LocalGroup<Long, Long> group = (LocalGroup<Long, Long>) owner.group();
        List<Watch> works = LongStream.of(1, 2)
                .mapToObj(id -> group.whileLeading(term -> {
                    seen.add(id);
                    mayReturn.join();
                    seen.add(Thread.interrupted() ? group.propose(0L).join() : -1);
                }))
                .toList();
        await(() -> seen.size() == 2);

        works.getFirst().close();
        Thread closer = beginClose(owner);
        await(() -> works.getLast().ended().isDone());
        mayReturn.complete(null);
        closer.join();

        assertThat(seen).containsExactlyInAnyOrder(1L, 2L, 0L, 0L);
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void handlers_that_close_their_owner_do_not_wait_for_each_other(Kind kind) {
        Owner owner = start(kind);
        try (Warnings warnings = new Warnings()) {
            for (String name : List.of("a", "b")) {
                owner.group().changeFeed().subscribe(name, changes -> {
                    seen.add(0L);
                    await(() -> seen.size() >= 2);
                    owner.close().run();
                    seen.add(1L);
                });
            }
            var unused = owner.group().propose(1L);

            await(() -> seen.size() == 4);
            assertThat(warnings.has("has not returned")).isFalse();
        }
    }

    @Test
    void close_does_not_wait_for_the_deadline_of_a_position_that_cannot_be_saved() {
        try (Cluster cluster = new Cluster(2)) {
            cluster.timing = Timing.defaults().withCallDeadline(Duration.ofHours(1));
            PaxosNode<Long, Long> node = cluster.startAll().node(1);
            CompletableFuture<Void> mayReturn = new CompletableFuture<>();
            Watch subscription = node.changeFeed().subscribe("mail", changes -> {
                record(changes);
                mayReturn.join();
            });
            node.propose(1L).join();
            await(() -> !seen.isEmpty());
            cluster.crash(2);
            subscription.close();
            mayReturn.complete(null);

            node.close();

            assertThatThrownBy(subscription.ended()::join).hasCauseInstanceOf(PaxosException.class);
        }
    }

    @Test
    @Tag("slow")
    void close_names_the_work_that_never_returns() {
        Owner owner = start(Kind.CLIENT);
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        owner.group().changeFeed().subscribe("mail", changes -> {
            record(changes);
            mayReturn.join();
        });
        owner.group().propose(1L).join();
        await(() -> !seen.isEmpty());
        try (Warnings warnings = new Warnings()) {
            owner.close().run();

            assertThat(warnings.has("the subscription of cursor \"mail\" has not returned"))
                    .isTrue();
        } finally {
            mayReturn.complete(null);
        }
    }

    /** Exits from the subscription of a term, while a shutdown hook closes the node. */
    public static final class Exiting {
        private Exiting() {}

        public static void main(String[] args) {
            PaxosNode<Long, Long> node = new Cluster(1).startAll().node(1);
            Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            node.whileLeading(term -> {
                term.changeFeed().subscribe("mail", changes -> System.exit(7));
                var unused = term.propose(1L);
            });
        }
    }

    @Test
    @Tag("slow")
    void a_shutdown_hook_does_not_wait_for_work_that_has_called_exit() {
        assertThat(Launcher.java(Exiting.class)
                        .options(Launcher.SHORT_RUN)
                        .run()
                        .assertCode(7))
                .doesNotContain("the shutdown continues");
    }

    // ---- new cursors

    @ParameterizedTest
    @EnumSource(Kind.class)
    void a_subscription_receives_the_later_commands_in_order_although_they_fill_the_budget(Kind kind) {
        GroupHandle<Long, Long> group = start(kind).group();
        group.propose(1_000L).join();

        group.changeFeed().subscribe("mail", this::record);
        List<CompletableFuture<Long>> calls =
                LongStream.range(0, 2 * CALLS_MAX).mapToObj(group::propose).toList();

        List<Long> accepted = LongStream.range(0, calls.size())
                .filter(i -> calls.get((int) i)
                        .handle((sum, failure) -> failure == null)
                        .join())
                .boxed()
                .toList();
        await(() -> seen.contains(accepted.getLast()));
        assertThat(seen).isEqualTo(accepted).hasSizeGreaterThan(CALLS_MAX / 8);
    }

    @Test
    void a_subscription_from_before_the_group_existed_receives_its_first_command() {
        PaxosHost host = startHost(Limits.defaults());
        host.group(Hosts.COUNTER, "a").changeFeed().subscribe("mail", this::record);

        host.create(Hosts.COUNTER, "a").join().propose(1L).join();
        host.group(Hosts.COUNTER, "a").propose(2L).join();

        await(() -> seen.contains(2L));
        assertThat(seen).containsExactly(1L, 2L);
    }

    @Test
    void a_subscription_holds_back_no_other_group_and_no_command_after_its_end() {
        PaxosHost host = startHost(Limits.defaults());
        host.group(Hosts.COUNTER, "missing").changeFeed().subscribe("mail", this::record);
        host.group(OTHER_TYPE, "a").changeFeed().subscribe("mail", this::record);
        GroupHandle<Long, Long> group = host.create(Hosts.COUNTER, "a").join();
        Hosts.all(64, i -> group.changeFeed().openCursor("cursor-" + i));

        group.changeFeed().subscribe("closed", this::record).close();
        Watch refused = group.changeFeed().subscribe("one-too-many", this::record);

        assertThat(group.propose(1L).join()).isEqualTo(1);
        assertThatThrownBy(refused.ended()::join).hasMessageContaining("the maximum of 64 cursors");
    }

    @Test
    void a_command_outlasts_the_failed_attempts_to_create_a_cursor_or_ends_at_its_own_deadline() {
        try (Cluster cluster = new Cluster(2).overTcp()) {
            cluster.timing = Timing.defaults().withCallDeadline(Duration.ofMillis(50));
            PaxosNode<Long, Long> node = cluster.start(1);
            try (PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                    .servers(cluster.address(1), cluster.address(2))
                    .deadline(Duration.ofMillis(500))
                    .start()) {
                List<Long> seenByClient = new CopyOnWriteArrayList<>();
                node.changeFeed().subscribe("node", this::record);
                client.changeFeed()
                        .subscribe("client", changes -> changes.forEach(one -> seenByClient.add(one.command())));
                List<CompletableFuture<Long>> patient = List.of(node.propose(1L, LONG), client.propose(2L, LONG));
                for (GroupHandle<Long, Long> group : List.of(node, client)) {
                    assertThatThrownBy(group.propose(9L)::join)
                            .hasCauseInstanceOf(PaxosException.Unavailable.class)
                            .hasMessageContaining("the cursor of an earlier subscription");
                }

                cluster.start(2);

                patient.forEach(CompletableFuture::join);
                await(() -> seen.contains(1L) && seenByClient.contains(2L));
                assertThat(node.propose(0L, LONG).join()).isEqualTo(3);
            }
        }
    }

    @Test
    void a_command_that_waits_for_a_cursor_fails_when_its_node_does() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            node.propose(1L).join();
            cluster.disk(1).fail("the disk is gone");

            node.changeFeed().subscribe("mail", this::record);

            assertThatThrownBy(node.propose(1L, Duration.ofHours(1))::join)
                    .hasCauseInstanceOf(PaxosException.NodeStopped.class);
        }
    }

    @Test
    void a_subscription_ends_only_after_the_creation_of_its_cursor() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            ChangeFeed<Long> feed = cluster.node(1).changeFeed();
            cluster.node(1).propose(1L).join();
            long lastSlot = feed.end().join().slot() - 1;
            cluster.disk(1).hold();
            Watch subscription = feed.subscribe("stream", changes -> {});
            await(() -> cluster.node(1).lastSlots(1).join().getFirst().slot() > lastSlot);

            subscription.close();
            CompletableFuture<Boolean> deleted = subscription.ended().thenCompose(_ -> feed.deleteCursor("stream"));
            await(() -> Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().equals("paxos-feed-stream")));
            assertThat(subscription.ended()).isNotDone();
            cluster.disk(1).release();

            assertThat(deleted.join()).isTrue();
        }
    }
}
