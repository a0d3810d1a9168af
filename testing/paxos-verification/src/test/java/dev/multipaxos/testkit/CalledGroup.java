package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateReader;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * One group with three replicas, real files and local sockets. A test calls the group in one of four ways: through a
 * {@code PaxosNode}, a {@code PaxosGroup}, a {@code PaxosClient} or a {@code HostClient}.
 */
final class CalledGroup implements AutoCloseable {
    static final int VALUE_BYTES = 4_096;
    static final int PENDING_CALLS = 256;
    static final List<Integer> MEMBERS = List.of(1, 2, 3);

    /** A command that the members cannot decode. */
    static final String MALFORMED = "malformed";

    enum Way {
        PAXOS_NODE,
        PAXOS_GROUP,
        PAXOS_CLIENT,
        HOST_CLIENT
    }

    /** Counts its commands. The query {@code fail} throws, and every other query returns the count. */
    static class Tally implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Long query(String query) {
            if (query.equals("fail")) {
                throw new IllegalStateException("no such query");
            }
            return count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }

    interface Reads {
        CompletableFuture<Long> read(Freshness freshness, String query, Duration deadline);
    }

    interface Watches {
        Watch watch(String query, Consumer<Long> listener);
    }

    /** An application's view of the group. {@code close} closes the client, or the member that the application uses. */
    record Caller(GroupHandle<String, Long> group, Reads reads, Watches watches, Runnable close) {
        static Caller of(LocalGroup<String, Long> group, Runnable close) {
            StateReader<Tally> reader = group.reader(Tally.class);
            return new Caller(
                    group,
                    (freshness, query, deadline) -> reader.read(freshness, tally -> tally.query(query), deadline),
                    (query, listener) -> reader.watch(tally -> tally.query(query), listener),
                    close);
        }

        static Caller of(RemoteGroup<String, Long> group, Runnable close) {
            return new Caller(group, group::read, group::watch, close);
        }

        long count(Freshness freshness) {
            return reads.read(freshness, "count", LONG).join();
        }

        long count() {
            return count(Freshness.of(Consistency.LINEARIZABLE));
        }
    }

    private record Running(LocalGroup<String, Long> group, IntSupplier leader, Runnable close) {}

    private static final Codec<String> COMMANDS = Codec.of(text -> text.getBytes(UTF_8), bytes -> {
        String text = new String(bytes, UTF_8);
        if (text.equals(MALFORMED)) {
            throw new IllegalArgumentException("no such command");
        }
        return text;
    });

    private static final Limits LIMITS =
            Limits.defaults().withValueBytes(VALUE_BYTES).withPendingCalls(PENDING_CALLS);
    private static final Timing TIMING = Timing.defaults().withCallDeadline(LONG);

    private final Way way;
    private final Supplier<Tally> machines;
    private final GroupType<Tally, String, Long> type;
    private final Path directory;
    private final List<String> addresses = Ports.freeAddresses(3);
    private final Map<Integer, Running> running = new TreeMap<>();
    private Runnable create = () -> {};

    CalledGroup(Way way, Path directory) {
        this(way, directory, Tally::new);
    }

    CalledGroup(Way way, Path directory, Supplier<Tally> machines) {
        this.machines = machines;
        this.type = GroupType.of("tally", name -> machines.get(), COMMANDS, Codec.int64());
        this.way = way;
        this.directory = directory;
        MEMBERS.forEach(this::start);
        create.run();
        awaitAll();
    }

    private void start(int id) {
        Membership members = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        FileStorage storage = FileStorage.at(directory.resolve("member-" + id)).withSegmentBytes(Hosts.SEGMENT_BYTES);
        if (way == Way.PAXOS_NODE || way == Way.PAXOS_CLIENT) {
            PaxosNode<String, Long> node = PaxosNode.builder(machines.get(), COMMANDS, Codec.int64())
                    .member(id, members)
                    .storage(storage)
                    .transport(NettyTransport.tcp())
                    .limits(LIMITS)
                    .timing(TIMING)
                    .start();
            running.put(id, new Running(node, () -> node.status().leader(), node::close));
        } else {
            PaxosHost host = PaxosHost.builder()
                    .types(type)
                    .member(id, members)
                    .storage(storage)
                    .transport(NettyTransport.tcp())
                    .limits(LIMITS)
                    .timing(TIMING)
                    .start();
            var group = host.group(type, "tally");
            create = () -> host.create(type, "tally", 3).join();
            running.put(
                    id,
                    new Running(
                            group, () -> group.status().map(GroupStatus::leader).orElse(0), host::close));
        }
    }

    /** Restarts the stopped members, and waits until all members can execute commands. */
    void restartAll() {
        MEMBERS.stream().filter(id -> !running.containsKey(id)).toList().forEach(this::start);
        awaitAll();
    }

    private void awaitAll() {
        running.values().forEach(member -> Cluster.await(() -> reads(member.group())));
        leader();
    }

    /** {@return whether a read succeeds; false while earlier calls still fill the member's queue} */
    private static boolean reads(LocalGroup<?, ?> member) {
        try {
            return member.reader(Tally.class)
                    .read(Consistency.LINEARIZABLE, tally -> true)
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof PaxosException.Overloaded) {
                return false;
            }
            throw e;
        }
    }

    void stop(int id) {
        Running member = running.remove(id);
        if (member != null) {
            member.close().run();
        }
    }

    LocalGroup<String, Long> member(int id) {
        return requireNonNull(running.get(id)).group();
    }

    /** Waits until the running members agree on a leader, and returns its id. */
    int leader() {
        int[] agreed = {0};
        await(() -> {
            List<Integer> leaders = running.values().stream()
                    .map(member -> member.leader().getAsInt())
                    .distinct()
                    .toList();
            agreed[0] = leaders.get(0);
            return leaders.size() == 1 && running.containsKey(agreed[0]);
        });
        return agreed[0];
    }

    /** {@return a caller in the process of the given member, or a client whose only seed is that member} */
    Caller caller(int id) {
        String seed = addresses.get(id - 1);
        return switch (way) {
            case PAXOS_NODE, PAXOS_GROUP -> Caller.of(member(id), () -> stop(id));
            case PAXOS_CLIENT -> {
                var client = PaxosClient.builder(COMMANDS, Codec.int64())
                        .servers(seed)
                        .deadline(LONG)
                        .valueBytes(VALUE_BYTES)
                        .inFlight(PENDING_CALLS / 8, 1 << 20)
                        .start();
                yield Caller.of(client, client::close);
            }
            case HOST_CLIENT -> {
                var client = HostClient.builder()
                        .servers(seed)
                        .deadline(LONG)
                        .valueBytes(VALUE_BYTES)
                        .inFlight(PENDING_CALLS / 8, 1 << 20)
                        .start();
                yield Caller.of(client.group("tally", COMMANDS, Codec.int64()), client::close);
            }
        };
    }

    @Override
    public void close() {
        MEMBERS.forEach(this::stop);
    }
}
