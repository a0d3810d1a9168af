package dev.multipaxos.testkit.sim;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.loop.JoinConfig;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs complete hosts in one thread and in simulated time. The seed and the test's calls determine the entire run. */
final class SteppedHosts implements TimeSource {

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final boolean TRACES = Boolean.getBoolean("hosts.trace");

    private record Due(long nanos, long order, Runnable action) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            return nanos != other.nanos ? Long.compare(nanos, other.nanos) : Long.compare(order, other.order);
        }
    }

    final SplittableRandom random;
    final HostInvariantChecker witness = new HostInvariantChecker();
    final HostNetwork network = new HostNetwork(this);

    // A host reads these settings when it starts.
    Timing timing = Timing.defaults();
    Limits limits = Limits.defaults().withAlpha(16).withRing(64).withMemoryBytes(256 << 20);
    int segmentBytes = 64 << 10;
    List<GroupType<?, ?, ?>> otherTypes = List.of(); // The group types other than the Ledger types.
    Retention retention = Retention.defaults().withSnapshotEveryBytes(64 << 10).withKeepBytes(0);

    private final List<SteppedHost> hosts = new ArrayList<>();
    private final Set<Integer> retired = new HashSet<>();
    private final PriorityQueue<Due> events = new PriorityQueue<>();
    private int founders;
    private long nowNanos;
    private long order;

    SteppedHosts(long seed) {
        random = new SplittableRandom(seed);
    }

    // ---- time

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long currentTimeMillis() {
        return 1_700_000_000_000L + nowNanos / 1_000_000;
    }

    void later(long nanos, Runnable action) {
        events.add(new Due(nowNanos + nanos, order++, action));
    }

    Duration elections(int count) {
        return timing.electionTimeout().multipliedBy(count);
    }

    void pass(Duration time) {
        long until = nowNanos + time.toNanos();
        hosts.forEach(SteppedHost::wakeLoop);
        while (!events.isEmpty() && events.element().nanos() <= until) {
            Due next = events.remove();
            nowNanos = Math.max(nowNanos, next.nanos());
            next.action().run();
            witness.throwIfViolated();
        }
        nowNanos = Math.max(nowNanos, until);
    }

    /** Advances the clock without running events, as if the current step took this long. */
    void spend(Duration time) {
        nowNanos += time.toNanos();
    }

    /** Advances the time until the condition holds. Fails if the condition does not hold within the time limit. */
    void await(String what, Duration within, BooleanSupplier isTrue) {
        long until = nowNanos + within.toNanos();
        while (!isTrue.getAsBoolean()) {
            if (nowNanos >= until) {
                throw new AssertionError(
                        "timed out after " + within.toMillis() + " ms waiting until " + what + "\n" + this);
            }
            pass(timing.tick());
        }
    }

    <T> T await(CompletableFuture<T> call) {
        await("a call completes", TIMEOUT, call::isDone);
        return call.join();
    }

    void awaitQuiescence() {
        await("all groups are quiescent", TIMEOUT, this::allQuiescent);
    }

    boolean allQuiescent() {
        return up().stream()
                .map(host -> host.runtime().status())
                .allMatch(status -> status.resting() == status.groups());
    }

    void note(String what) {
        if (TRACES) {
            System.out.println(nowNanos / 1_000_000 + " ms: " + what);
        }
    }

    // ---- hosts

    /** Bootstraps the given number of hosts, and waits until the catalog lists all of them. */
    void bootstrap(int count) {
        founders = count;
        for (int id = 1; id <= count; id++) {
            hosts.add(new SteppedHost(this, id, null));
        }
        hosts.forEach(SteppedHost::start);
        await(
                "the hosts are bootstrapped",
                TIMEOUT,
                () -> hosts.stream()
                        .allMatch(host -> host.runtime().catalog().hosts().size() == count));
    }

    Membership founders() {
        return Membership.of(IntStream.rangeClosed(1, founders)
                .mapToObj(id -> new Member(id, address(id)))
                .toList());
    }

    private static String address(int id) {
        return "host" + id + ":1";
    }

    /**
     * Starts an additional host. The new host is given the join information that it would otherwise have received from
     * a running host.
     */
    SteppedHost join() {
        int id = hosts.size() + 1;
        Bytes founding = BootstrapConfigCodec.encode(
                up().get(0).runtime().catalogNode().identity().founding());
        List<Contact> contacts = hosts.stream()
                .map(host -> new Contact(host.id, address(host.id), 0))
                .toList();
        SteppedHost host = new SteppedHost(this, id, new JoinConfig(address(id), founding, contacts, List.of()));
        hosts.add(host);
        host.start();
        return host;
    }

    CompletableFuture<Integer> retire(SteppedHost at, int id) {
        retired.add(id);
        return at.calls().retire(id);
    }

    /** {@return whether the retirement of the host has been requested} */
    boolean isRetired(int id) {
        return retired.contains(id);
    }

    SteppedHost host(int id) {
        return hosts.get(id - 1);
    }

    List<SteppedHost> all() {
        return hosts;
    }

    List<SteppedHost> up() {
        return hosts.stream().filter(SteppedHost::isUp).toList();
    }

    /** {@return the most up-to-date catalog among the running hosts} */
    Catalog catalog() {
        return up().stream()
                .map(SteppedHost::runtime)
                .max(Comparator.comparingLong(
                        host -> host.catalogNode().replica().slotOut()))
                .orElseThrow()
                .catalog();
    }

    // ---- groups

    /** Creates a group on three hosts, waits for its leader, and returns the group's id. */
    int create(Ledger.Kind kind, String name) {
        SteppedHost at = up().get(0);
        int id = await(at.calls().create(at.type(kind), name, 3));
        await(name + " has a leader", TIMEOUT, () -> leader(name) != 0);
        return id;
    }

    /** Creates small groups on three hosts each, waits until they are quiescent, and returns their names. */
    List<String> createMany(int count) {
        List<String> names = IntStream.range(0, count).mapToObj(i -> "g" + i).toList();
        names.stream()
                .map(name -> host(1).calls().create(host(1).type(Ledger.Kind.SMALL), name, 3))
                .toList()
                .forEach(this::await);
        await("all groups have leaders", TIMEOUT, () -> names.stream().allMatch(name -> leader(name) != 0));
        awaitQuiescence();
        return names;
    }

    /** Makes a host the preferred leader of a group, and waits until that host leads the group. */
    void lead(int host, String name) {
        await(host(host).calls().prefer(name, host));
        await("the preferred host leads", elections(20), () -> leader(name) == host);
    }

    /**
     * {@return the id of the host that leads the group, or 0 if the group has no leader; if several members act as
     * leaders, the member with the highest ballot counts}
     */
    int leader(String name) {
        Ballot highest = Ballot.ZERO;
        for (SteppedHost host : hosts) {
            HostedGroup.Open<?, ?, ?> open = host.running(name);
            if (open != null && open.node().replica().isLeader()) {
                highest = highest.max(open.node().replica().ballot());
            }
        }
        return Placement.hostOf(highest.node());
    }

    CompletableFuture<Long> propose(int at, String name) {
        return propose(at, name, Duration.ZERO, timing.callDeadline());
    }

    CompletableFuture<Long> propose(int at, String name, Duration timer, Duration deadline) {
        return call(host(at), name, deadline, (open, left) -> witness.propose(open, timer, left));
    }

    CompletableFuture<Long> read(int at, String name, Duration deadline) {
        return call(host(at), name, deadline, witness::read);
    }

    /** Makes a call in the same way as a {@code PaxosGroup}. */
    private static CompletableFuture<Long> call(
            SteppedHost at,
            String name,
            Duration deadline,
            BiFunction<HostedGroup.Open<Ledger, Long, Long>, Duration, CompletableFuture<Long>> call) {
        HostedGroup.Open<Ledger, Long, Long> open = at.open(name);
        return open == null ? at.calls().whenOpen(at.typeOf(name), name, deadline, call) : call.apply(open, deadline);
    }

    /** Proposes commands to a group until the host's journal has grown by the given number of segments. */
    void write(int at, String name, int segments) {
        long until = host(at).position() + (long) segments * segmentBytes;
        while (host(at).position() < until) {
            Stream.generate(() -> propose(at, name)).limit(8).toList().forEach(this::await);
        }
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("at " + nowNanos / 1_000_000 + " ms\n");
        for (SteppedHost host : up()) {
            HostStatus status = host.runtime().status();
            text.append(String.format(
                    "host %d of %s, reachable hosts %s, %d pending calls, catalog %s%n",
                    host.id,
                    status.hosts(),
                    status.inTouch(),
                    status.pendingCalls(),
                    host.runtime().catalogNode().replica()));
            host.runtime().groups().stream().limit(8).forEach(group -> text.append(describe(group)));
        }
        return text.toString();
    }

    private static String describe(HostedGroup<?, ?, ?> group) {
        HostedGroup.Open<?, ?, ?> open = group.running();
        GroupEntry entry = group.entry();
        List<String> members = entry.placements().stream()
                .map(one -> one.member() + (one.leaving() ? " (leaving)" : ""))
                .toList();
        Object state = open == null ? group.failure() : open.node().replica();
        return String.format(
                "  %s #%d %s %s %s, leader %d: %s%n",
                entry.name(),
                entry.id(),
                entry.type(),
                members,
                group.status().state(),
                group.status().leader(),
                state);
    }
}
