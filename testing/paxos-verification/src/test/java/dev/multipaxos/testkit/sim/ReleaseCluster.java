package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import dev.multipaxos.wire.FeatureLevels;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Nodes, or hosts with one group, in simulated time. Each member announces a release of its own. */
final class ReleaseCluster {

    static final Duration DEADLINE = Duration.ofSeconds(10);
    private static final String GROUP = "group";
    private static final Limits LIMITS = Limits.defaults().withAlpha(16).withRing(64);

    /** A running member. */
    final class Member {
        final int id;
        boolean losesFrames;
        private final AddressNetwork.Endpoint endpoint = network.new Endpoint();
        private final GroupType<StateMachine<Long, Long>, Long, Long> type =
                GroupType.of("type", name -> machines.get(), Codec.int64(), Codec.int64());
        private @Nullable SteppedNode<Long, Long> node;
        private @Nullable HostRuntime host;

        private Member(int id, int level, int version) throws IOException {
            this.id = id;
            SimulatedDisk disk = disks.computeIfAbsent(id, none -> new SimulatedDisk("disk"));
            FileStorage storage =
                    FileStorage.on(disk, Runnable::run, random::nextLong).withSegmentBytes(64 << 10);
            MemberOptions options = new MemberOptions();
            options.member(id, membership);
            options.bind = address(id);
            options.storage = storage;
            options.transport = transport();
            options.libraryLevel = level;
            options.limits = LIMITS;
            options.version = version;
            options.responseFormat = responseFormat;
            if (kind == Kind.HOSTS) {
                options.groupsMax = 10;
                host = HostRuntime.open(
                        new HostSettings(options, List.of(type), new HostListener() {}, null, "", false), network);
                return;
            }
            node = SteppedNode.start(
                    new NodeSettings<>(options, new NodeListener() {}, machines.get(), Codec.int64(), Codec.int64()),
                    new Wiring() {
                        @Override
                        public TimeSource time() {
                            return network;
                        }
                    });
        }

        private Transport transport() {
            return proxy(
                    Transport.class,
                    (unused, method, arguments) ->
                            losesFrames && method.getName().equals("send") ? true : method.invoke(endpoint, arguments));
        }

        CompletableFuture<Long> propose(long command) {
            return node != null
                    ? node.propose(command, DEADLINE)
                    : requireNonNull(host)
                            .calls()
                            .whenOpen(
                                    type,
                                    GROUP,
                                    DEADLINE,
                                    (open, left) -> open.node().propose(command, left));
        }

        /** {@return the result of a command that is proposed as soon as the replica runs, like that of a handle} */
        CompletableFuture<Long> proposeDirectly(long command) {
            HostedGroup.Open<StateMachine<Long, Long>, Long, Long> open = requireNonNull(open());
            requireNonNull(host).calls().releaseEarlyCalls(type, GROUP, open);
            return open.node().propose(command, DEADLINE);
        }

        GroupRuntime<Long, Long> group() {
            return node != null ? node.group() : requireNonNull(open()).node();
        }

        HostedGroup.@Nullable Open<StateMachine<Long, Long>, Long, Long> open() {
            HostedGroup<StateMachine<Long, Long>, Long, Long> group =
                    requireNonNull(host).calls().find(type, GROUP);
            return group == null ? null : group.running();
        }

        boolean leads() {
            if (node != null) {
                return node.replica().isLeader();
            }
            HostedGroup.Open<StateMachine<Long, Long>, Long, Long> open = open();
            return open != null && open.node().replica().isLeader();
        }

        private void step() throws IOException {
            while (node != null && (node.hasEvents() || node.nextTickNanos() <= network.nanoTime())) {
                node.turn();
                while (node.hasRecords()) {
                    node.write();
                    node.sync();
                }
                while (node.hasChosen()) {
                    node.execute(64);
                }
                while (node.hasCatchUpRequests()) {
                    node.serveCatchUpRequest();
                }
            }
            while (host != null && (host.hasEvents() || host.nextTickNanos() <= network.nanoTime())) {
                assertThat(host.turn()).isNull();
                while (host.storage().hasWork()) {
                    host.storage().write();
                    host.storage().sync();
                }
                for (WorkerPool pool : host.pools()) {
                    while (pool.hasWork()) {
                        pool.work();
                    }
                }
            }
        }
    }

    final AddressNetwork network = new AddressNetwork(Duration.ofMillis(1));
    final Kind kind;
    /** Creates the state machines of the members that start from now on. */
    Supplier<StateMachine<Long, Long>> machines;
    /** The format with which members start from now on. */
    int responseFormat;

    private final Membership membership;
    private final SplittableRandom random = new SplittableRandom(1);
    private final Map<Integer, SimulatedDisk> disks = new HashMap<>();
    private final Map<Integer, Member> running = new TreeMap<>();

    ReleaseCluster(Kind kind, int size, Supplier<StateMachine<Long, Long>> machines) {
        this.kind = kind;
        this.machines = machines;
        this.membership = Membership.of(IntStream.rangeClosed(1, size)
                .mapToObj(id -> id + "=" + address(id))
                .toArray(String[]::new));
    }

    static String address(int id) {
        return "m" + id + ":1";
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /** Starts or restarts members with the current library. */
    void start(int version, int... ids) {
        for (int id : ids) {
            startAtLevel(id, FeatureLevels.KNOWN, version);
        }
    }

    void startAtLevel(int id, int level, int version) {
        kill(id);
        try {
            running.put(id, new Member(id, level, version));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void kill(int id) {
        Member member = running.remove(id);
        if (member != null) {
            member.endpoint.close();
            requireNonNull(disks.get(id)).release();
        }
    }

    Member member(int id) {
        return requireNonNull(running.get(id));
    }

    /** Creates the group with three replicas, if the members are hosts. */
    CompletableFuture<?> create() {
        Member first = member(1);
        return first.host == null
                ? CompletableFuture.completedFuture(0)
                : first.host.calls().create(first.type, GROUP, 3);
    }

    Member leader() {
        await("there is a leader", () -> running.values().stream().anyMatch(Member::leads));
        return running.values().stream().filter(Member::leads).findFirst().orElseThrow();
    }

    Member follower() {
        Member leader = leader();
        return running.values().stream()
                .filter(member -> member.id != leader.id && (member.host == null || member.open() != null))
                .findFirst()
                .orElseThrow();
    }

    void pass(Duration time) {
        long until = network.nanoTime() + time.toNanos();
        await("the time has passed", () -> network.nanoTime() >= until);
    }

    <T> CompletableFuture<T> await(CompletableFuture<T> call) {
        await("a call ends", call::isDone);
        return call;
    }

    void await(String what, BooleanSupplier condition) {
        long until = network.nanoTime() + Duration.ofMinutes(1).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(network.nanoTime()).as("the time until %s", what).isLessThan(until);
            network.pass(Timing.defaults().tick());
            try {
                do {
                    for (Member member : running.values()) {
                        member.step();
                    }
                } while (network.deliver());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
