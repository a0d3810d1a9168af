package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeed.Change;
import dev.multipaxos.ChangeFeed.Cursor;
import dev.multipaxos.ChangeFeed.Position;
import dev.multipaxos.ChangeFeedException;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeFeedTest {
    private static final Retention SHORT = Retention.defaults().withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);

    @TempDir
    Path directory;

    private static <C> List<C> readAll(ChangeFeed<C> feed, Position from) {
        Position end = feed.end().join();
        List<C> commands = new ArrayList<>();
        AtomicReference<Position> next = new AtomicReference<>(from);
        await(() -> {
            try {
                ChangeFeed.Page<C> page =
                        feed.read(requireNonNull(next.get()), Duration.ZERO).join();
                page.changes().forEach(change -> commands.add(change.command()));
                next.set(page.next());
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof PaxosException.Unavailable)) {
                    throw e;
                }
            }
            return requireNonNull(next.get()).compareTo(end) >= 0;
        });
        return commands;
    }

    private static void assertFails(Runnable call, ChangeFeedException.Reason reason) {
        assertThatThrownBy(call::run)
                .cause()
                .isInstanceOfSatisfying(
                        ChangeFeedException.class, e -> assertThat(e.reason()).isEqualTo(reason));
    }

    private static void proposeAll(GroupHandle<Long, Long> group, int from, int to) {
        LongStream.range(from, to).mapToObj(group::propose).toList().forEach(CompletableFuture::join);
    }

    private static void restartFromSnapshots(Cluster cluster) {
        for (int id : List.copyOf(cluster.nodes.keySet())) {
            cluster.node(id).propose(0L).join();
            cluster.node(id).snapshot().join();
            cluster.node(id).close();
            cluster.start(id);
        }
    }

    /** Submits commands in a raw client frame, so that the test controls their sessions and sequence numbers. */
    private static long submit(Cluster cluster, Command... commands) throws WireException {
        CompletableFuture<Bytes> response = new CompletableFuture<>();
        LocalTransport transport = (LocalTransport) requireNonNull(cluster.transports.get(1));
        long connection = transport.connectClient(HelloCodec.encode(new Hello.Client(1, 0, 1)), response::complete);
        transport.fromClient(
                connection, ClientCodec.frame(new ClientMessage.Submit(1, Commands.encode(List.of(commands)))));
        return ((ClientMessage.Results) ClientCodec.decode(response.join()))
                .results()
                .get(0)
                .payload()
                .toByteBuffer()
                .getLong();
    }

    private static Command add(long session, long sequence) {
        return new Command(
                Command.Kind.APPLY, session, sequence, 1, Codec.int64().encode(sequence));
    }

    @Test
    void retries_and_commands_of_expired_sessions_are_omitted_even_after_a_restart() throws WireException {
        try (Cluster cluster = new Cluster(1).onFiles(directory)) {
            cluster.retention = SHORT;
            Cursor cursor = cluster.start(1).changeFeed().openCursor("index").join();
            long session = submit(cluster, new Command(Command.Kind.OPEN, -5, 0, 0, Bytes.EMPTY));
            submit(cluster, add(session, 1), add(session, 2), add(session, 1), add(session + 99, 9), add(session, 3));
            submit(cluster, add(session, 3), add(session, 4));
            assertThat(readAll(cluster.node(1).changeFeed(), new Position(1, 0)))
                    .containsExactly(1L, 2L, 3L, 4L);

            restartFromSnapshots(cluster);

            ChangeFeed<Long> feed = cluster.node(1).changeFeed();
            assertThat(feed.openCursor("index").join()).isEqualTo(cursor);
            assertThat(readAll(feed, cursor.position())).containsExactly(1L, 2L, 3L, 4L, 0L);
            Change<Long> first =
                    feed.read(cursor.position(), Duration.ZERO).join().changes().get(0);
            assertThat(readAll(feed, first.position().next())).containsExactly(2L, 3L, 4L, 0L);
            assertFails(() -> feed.commit(cursor, new Position(1_000, 0)).join(), ChangeFeedException.Reason.AFTER_END);
            assertThat(feed.deleteCursor("index").join()).isTrue();
            feed.openCursor("index").join();
            assertFails(() -> feed.commit(cursor, first.position()).join(), ChangeFeedException.Reason.CURSOR_DELETED);
        }
    }

    @Test
    void an_idle_subscription_commits_when_a_few_large_slots_without_changes_fill_its_limit() throws WireException {
        try (Cluster cluster = new Cluster(1).startAll()) {
            ChangeFeed<Long> feed = cluster.node(1).changeFeed().withRetainedBytes(64 << 10);
            Cursor opened = feed.openCursor("index").join();
            List<Change<Long>> seen = new CopyOnWriteArrayList<>();
            Watch subscription = feed.subscribe("index", seen::addAll);
            for (int i = 0; i < 5; i++) { // The session is unknown, so the commands are not executed.
                submit(
                        cluster,
                        new Command(Command.Kind.OPEN, -5 - i, 0, 0, Bytes.EMPTY),
                        new Command(Command.Kind.APPLY, 999, 1, 1, Bytes.wrap(new byte[8 << 10])));
            }

            await(() -> feed.cursors().join().get(0).position().compareTo(opened.position()) > 0);
            assertThat(seen).isEmpty();
            subscription.close();
        }
    }

    @Test
    @Tag("extended")
    void a_cursor_retains_the_log_up_to_its_limit_and_a_new_member_can_read_that_log() {
        try (Cluster cluster = new Cluster(3).onFiles(directory)) {
            cluster.retention = SHORT;
            Cursor small = cluster.startAll()
                    .node(2)
                    .changeFeed()
                    .withRetainedBytes(64 << 10)
                    .openCursor("small")
                    .join();
            IntStream.range(0, 80).forEach(i -> proposeAll(cluster.node(1), 0, 1_000));
            Cursor large = cluster.node(3).changeFeed().openCursor("large").join();
            IntStream.range(0, 80).forEach(i -> proposeAll(cluster.node(1), 1_000 * i + 1, 1_000 * i + 1_001));
            restartFromSnapshots(cluster);
            cluster.join(4, cluster.address(1)).members().add(4).future().join();

            ChangeFeed<Long> feed = cluster.node(4).changeFeed();
            assertThat(feed.openCursor("small").join().retainedBytesMax()).isEqualTo(64 << 10);
            assertThat(feed.cursors().join()).extracting(Cursor::isOverLimit).containsExactly(false, true);
            assertThat(cluster.counter(4).restored).isPositive();
            assertThat(readAll(feed, large.position()).stream()
                            .filter(value -> value > 0)
                            .sorted()
                            .toList())
                    .isEqualTo(LongStream.rangeClosed(1, 80_000).boxed().toList());
            assertFails(() -> readAll(feed, small.position()), ChangeFeedException.Reason.TRUNCATED);
        }
    }

    /**
     * Checks that changes are delivered again if the subscriber throws, and that a second subscription resumes where
     * the first one stopped.
     */
    private static void checkSubscriptions(
            GroupHandle<Long, Long> writer, GroupHandle<Long, Long> reader, Runnable fault) {
        reader.changeFeed().openCursor("index").join();
        List<Long> seen = new CopyOnWriteArrayList<>();
        AtomicBoolean failed = new AtomicBoolean();
        for (int round = 0; round < 2; round++) {
            Watch subscription = reader.changeFeed().subscribe("index", changes -> {
                if (!failed.getAndSet(true)) {
                    throw new IOException("the index is down");
                }
                changes.forEach(change -> seen.add(change.command()));
            });
            long last = 2L * round + 1;
            writer.propose(last - 1).join();
            fault.run();
            writer.propose(last).join();
            await(() -> seen.contains(last));
            subscription.close();
            // The closed subscription is still waiting for a new slot. Opening the cursor again adds a slot to the log,
            // which lets the subscription end.
            writer.changeFeed().openCursor("index").join();
            subscription.ended().join();
        }
        assertThat(seen).containsExactly(0L, 1L, 2L, 3L);
        reader.changeFeed().deleteCursor("index").join();
    }

    @Test
    void a_remote_subscription_continues_across_failovers() {
        try (Cluster cluster = new Cluster(3).overTcp().startAll();
                PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                        .servers(cluster.addresses.values().toArray(String[]::new))
                        .deadline(Cluster.LONG)
                        .start()) {
            checkSubscriptions(client, client, () -> {
                int leader = cluster.awaitLeader();
                cluster.crash(leader);
                cluster.start(leader);
            });
        }
    }

    @Test
    @Tag("slow")
    void a_hosted_group_has_a_feed_on_every_host_and_for_clients() {
        GroupType<Counter, Long, Long> type =
                GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
        List<String> addresses = Ports.freeAddresses(2);
        IntFunction<PaxosHost> start = id -> PaxosHost.builder()
                .member(id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1)))
                .types(type)
                .storage(FileStorage.at(directory.resolve("host-" + id)).withSegmentBytes(1 << 20))
                .retention(SHORT.withSnapshotEveryBytes(256 << 10))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .transport(NettyTransport.tcp())
                .start();
        Cursor cursor;
        try (PaxosHost one = start.apply(1);
                PaxosHost two = start.apply(2);
                HostClient client = HostClient.builder()
                        .servers(addresses.get(0))
                        .deadline(Cluster.LONG)
                        .start()) {
            PaxosGroup<Counter, Long, Long> group = one.create(type, "a", 2).join();
            checkSubscriptions(group, two.group(type, "a"), () -> {});
            checkSubscriptions(two.group(type, "a"), group, () -> {});
            checkSubscriptions(group, client.group("a", Codec.int64(), Codec.int64()), () -> {});
            cursor = group.changeFeed().openCursor("index").join();
            IntStream.range(0, 160).forEach(i -> proposeAll(group, 0, 500));
        }
        try (PaxosHost one = start.apply(1);
                PaxosHost two = start.apply(2)) {
            assertThat(readAll(one.group(type, "a").changeFeed(), cursor.position()))
                    .hasSize(80_000)
                    .isEqualTo(readAll(two.group(type, "a").changeFeed(), cursor.position()));
        }
    }
}
