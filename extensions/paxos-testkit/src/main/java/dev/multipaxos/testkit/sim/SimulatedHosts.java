package dev.multipaxos.testkit.sim;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs complete hosts in one thread and in simulated time. The entire run is determined by the seed and by the methods
 * that are called on this object. Subclasses supply the application: its group types and its calls.
 *
 * @param <H> the kind of host
 */
abstract class SimulatedHosts<H extends SimulatedHost> extends SimulatedCluster<H> {

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final SimulatedNetwork.Latency LATENCY = new SimulatedNetwork.Latency(200, true, 50_000);

    final long seed;
    final SplittableRandom random;
    final HostInvariantChecker witness;
    final SimulatedNetwork network;
    final PlacedGroups placed = new PlacedGroups(this);

    // A host reads these settings when it starts.
    Timing timing = Timing.defaults();
    Limits limits = Limits.defaults().withAlpha(16).withRing(64).withMemoryBytes(256 << 20);
    int segmentBytes = 64 << 10;
    Retention retention = Retention.defaults().withSnapshotEveryBytes(64 << 10).withKeepBytes(0);
    final Map<Integer, String> zones = new HashMap<>(); // by host
    final Set<Integer> witnesses = new HashSet<>();

    private final Observer observer;
    private final FirstSlotCheck firstSlotCheck = new FirstSlotCheck(this, this::member, witnesses::contains);
    private final List<H> hosts = new ArrayList<>();
    private final Set<Integer> retired = new HashSet<>();
    private @Nullable Scenario scenario; // null if a test injects all faults itself
    private long faultsFrom = Long.MAX_VALUE;
    private int initialMemberCount;

    SimulatedHosts(long seed, int hostsMax) {
        this.seed = seed;
        random = new SplittableRandom(seed);
        observer = new Observer(hostsMax);
        observer.coverage().countForHosts();
        witness = new HostInvariantChecker(this);
        network = new SimulatedNetwork(this, hostsMax, LATENCY, random.split());
    }

    // ---- the application

    abstract H newHost(int id, @Nullable JoinConfig joinConfig);

    /** {@return a type for a group that is created with the given name} */
    abstract GroupType<?, ?, ?> typeFor(SimulatedHost at, String name, SplittableRandom choice);

    /** {@return a type whose commands fill the journal quickly, and whose snapshots are small} */
    abstract GroupType<?, ?, ?> fillerType(SimulatedHost at);

    /** Proposes a command at a host, as a {@code PaxosGroup} does. The result is checked when it arrives. */
    abstract CompletableFuture<Long> propose(int at, String name, Duration deadline);

    /** Makes a linearizable read at a host. The result is checked when it arrives. */
    abstract CompletableFuture<Long> read(int at, String name, Duration deadline);

    // ---- the cluster

    @Override
    final List<H> nodes() {
        return hosts;
    }

    @Override
    final SimulatedNetwork network() {
        return network;
    }

    @Override
    final Observer observer() {
        return observer;
    }

    @Override
    void afterEvent() {}

    /** {@return the milliseconds since the injection of faults began, and at least 1} */
    @Override
    final long progress() {
        return now() <= faultsFrom ? 1 : (now() - faultsFrom + 999) / 1_000;
    }

    /**
     * Traces a message. The heartbeats of the catalog are left out. Other groups stop their heartbeats when they are
     * idle, but the catalog never does.
     */
    @Override
    final long sent(int from, int to, SimulatedNetwork.Parcel parcel) {
        firstSlotCheck.sent(from, to, parcel);
        Message message = parcel.message();
        boolean isIdle = message instanceof Message.Heartbeat
                || message instanceof Message.HeartbeatAck
                || message instanceof Message.Holds;
        return message == null || (isIdle && parcel.group().equals(HostInvariantChecker.CATALOG))
                ? 0
                : observer.traceSent(from, to, message, parcel.group());
    }

    @Override
    final Bytes arrives(SimulatedNetwork.Flight flight) {
        firstSlotCheck.arrives(flight.from(), flight.to(), flight.parcel());
        Message message = flight.parcel().message();
        if (message != null && flight.number() != 0) {
            observer.traceArrived(
                    flight.number(),
                    flight.from(),
                    flight.to(),
                    message,
                    flight.again(),
                    flight.parcel().group());
        }
        return flight.frame();
    }

    private @Nullable GroupRuntime<?, ?> member(int id, String group) {
        H host = host(id);
        if (host.isUp() && group.equals(HostInvariantChecker.CATALOG)) {
            return host.runtime().catalogNode();
        }
        HostedGroup.Open<?, ?, ?> open = host.running(group);
        return open == null ? null : open.node();
    }

    // ---- faults

    /**
     * Applies a run's random choices to the hosts that are created from now on. The choices determine each host's zone,
     * whether the host is a witness, and the faults of its clock and disk.
     */
    final void follow(HostSwarm chosen) {
        scenario = chosen;
        for (int id = 1; id <= observer.nodes(); id++) {
            zones.put(id, chosen.zone(id));
            if (chosen.isWitness(id)) {
                witnesses.add(id);
            }
        }
    }

    final @Nullable Scenario scenario() {
        return scenario;
    }

    final void beginFaults() {
        faultsFrom = now();
    }

    final boolean isInjecting() {
        return now() >= faultsFrom && !faultsStopped();
    }

    final boolean injects(Fault fault) {
        return scenario != null && scenario.has(fault) && isInjecting();
    }

    /** {@return a random duration of up to about three seconds, usually shorter than the election timeout} */
    static long randomMicros(SplittableRandom random) {
        return 1 + random.nextLong(50_000L << random.nextInt(7));
    }

    @Override
    final void restartLater(H host) {
        restartLater(host.id);
    }

    final void restartLater(int id) {
        at(now() + randomMicros(random), Event.Kind.START, null, 0, id, () -> {
            if (!faultsStopped()) {
                host(id).start();
            }
        });
    }

    final void note(String what) {
        observer.world(() -> what);
    }

    // ---- time

    public final long nanoTime() {
        return now() * 1_000;
    }

    final void pass(Duration time) {
        hosts.forEach(SimulatedHost::wakeLoop);
        throwIfViolated();
        runUntil(now() + time.toNanos() / 1_000);
    }

    static String hostName(int id) {
        return "host" + id;
    }

    Duration elections(int count) {
        return timing.electionTimeout().multipliedBy(count);
    }

    /** Advances the time until the condition holds. Fails if the condition does not hold within the time limit. */
    void await(String what, Duration within, BooleanSupplier isTrue) {
        await(what, within, isTrue, group -> true);
    }

    /** Advances the time until the condition holds. On a timeout, describes only groups that match {@code isLate}. */
    void await(String what, Duration within, BooleanSupplier isTrue, Predicate<GroupEntry> isLate) {
        await(what, () -> within, isTrue, isLate);
    }

    /** Waits for a time that depends on what happens meanwhile. */
    void await(String what, Supplier<Duration> within, BooleanSupplier isTrue, Predicate<GroupEntry> isLate) {
        long start = nanoTime();
        while (!isTrue.getAsBoolean()) {
            Duration limit = within.get();
            if (nanoTime() - start >= limit.toNanos()) {
                String state = describe(isLate);
                throw new AssertionError("liveness: timed out after " + limit.toMillis() + " ms waiting until " + what
                        + lateOrNever(start / 1_000, isTrue) + "\n" + state);
            }
            pass(timing.tick());
        }
    }

    <T> T await(CompletableFuture<T> call) {
        await("a call completes", TIMEOUT, call::isDone);
        return call.join();
    }

    /** Waits for a call that is made while no faults are injected. */
    void awaitSuccess(CompletableFuture<?> call) {
        try {
            await(call);
        } catch (CompletionException e) {
            throw new AssertionError("liveness: a call fails without a fault: " + e.getCause() + "\n" + this, e);
        }
    }

    void awaitQuiescence() {
        await("all groups are quiescent", TIMEOUT, this::allQuiescent);
    }

    boolean allQuiescent() {
        return up().stream()
                .allMatch(host -> host.runtime().groups().stream()
                        .allMatch(group -> group.status().state() == GroupStatus.State.RESTING));
    }

    // ---- hosts

    /** Bootstraps the given number of hosts, and waits until the catalog lists all of them. */
    void bootstrap(int count) {
        initialMemberCount = count;
        for (int id = 1; id <= count; id++) {
            hosts.add(newHost(id, null));
        }
        hosts.forEach(SimulatedHost::start);
        await(
                "the hosts are bootstrapped",
                TIMEOUT,
                () -> hosts.stream()
                        .allMatch(host -> host.runtime().catalog().hosts().size() == count));
    }

    Membership initialMembers() {
        return Membership.of(IntStream.rangeClosed(1, initialMemberCount)
                .mapToObj(id -> new Member(id, address(id)))
                .toList());
    }

    private static String address(int id) {
        return hostName(id) + ":1";
    }

    /**
     * Starts an additional host. A real host would ask a running host for the information that it needs to join. This
     * method supplies that information directly.
     */
    H join() {
        int id = hosts.size() + 1;
        Bytes bootstrapRecord = BootstrapConfigCodec.encode(
                up().get(0).runtime().catalogNode().identity().bootstrapConfig());
        List<Contact> contacts = hosts.stream()
                .map(host -> new Contact(host.id, address(host.id), 0))
                .toList();
        H host = newHost(id, new JoinConfig(address(id), bootstrapRecord, contacts, List.of()));
        hosts.add(host);
        host.start();
        return host;
    }

    CompletableFuture<Integer> retire(SimulatedHost at, int id) {
        retired.add(id);
        return at.calls().retire(id);
    }

    /** {@return whether the retirement of the host has been requested} */
    boolean isRetired(int id) {
        return retired.contains(id);
    }

    H host(int id) {
        return hosts.get(id - 1);
    }

    List<H> all() {
        return hosts;
    }

    List<H> up() {
        return hosts.stream().filter(SimulatedHost::isUp).toList();
    }

    /** {@return the most up-to-date catalog among the running hosts} */
    Catalog catalog() {
        return up().stream()
                .map(SimulatedHost::runtime)
                .max(Comparator.comparingLong(
                        host -> host.catalogNode().replica().slotOut()))
                .orElseThrow()
                .catalog();
    }

    /** {@return the number of hosts in the catalog that are not retired} */
    long activeHosts() {
        return catalog().hosts().stream().filter(host -> !host.retired()).count();
    }

    // ---- groups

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
        for (H host : hosts) {
            HostedGroup.Open<?, ?, ?> open = host.running(name);
            if (open != null && open.node().replica().isLeader()) {
                highest = highest.max(open.node().replica().ballot());
            }
        }
        return Placement.hostOf(highest.node());
    }

    /** Proposes commands to a group until the host's journal has grown by the given number of segments. */
    void write(int at, String name, int segments) {
        long until = host(at).position() + (long) segments * segmentBytes;
        while (host(at).position() < until) {
            Stream.generate(() -> propose(at, name)).limit(8).toList().forEach(this::await);
        }
    }

    /** Proposes a command with the default deadline. */
    final CompletableFuture<Long> propose(int at, String name) {
        return propose(at, name, timing.callDeadline());
    }

    @Override
    public String toString() {
        return describe(group -> true);
    }

    private String describe(Predicate<GroupEntry> which) {
        StringBuilder text = new StringBuilder("at " + nanoTime() / 1_000_000 + " ms\n");
        for (H host : up()) {
            HostStatus status = host.runtime().status();
            text.append(String.format(
                    Locale.ROOT,
                    "host %d of %s, reachable hosts %s, %d pending calls, catalog %s%n",
                    host.id,
                    status.hosts(),
                    status.inTouch(),
                    status.pendingCalls(),
                    host.runtime().catalogNode().replica()));
            host.runtime().groups().stream()
                    .filter(group -> which.test(group.entry()))
                    .limit(8)
                    .forEach(group -> text.append(describe(group)));
        }
        return text.toString();
    }

    private static String describe(HostedGroup<?, ?, ?> group) {
        HostedGroup.Open<?, ?, ?> open = group.running();
        GroupEntry entry = group.entry();
        List<String> members = entry.placements().stream()
                .map(one -> one.member() + (one.leaving() ? " (leaving)" : ""))
                .toList();
        GroupMachine machine = GroupMachine.of(open);
        Object state = open == null
                ? group.failure()
                : open.node().replica()
                        + (machine == null
                                ? ""
                                : ", " + machine.count + " of "
                                        + machine.checker().history().size() + " entries");
        return String.format(
                Locale.ROOT,
                "  %s #%d %s %s %s, leader %d: %s%n",
                entry.name(),
                entry.id(),
                entry.type(),
                members,
                group.status().state(),
                group.status().leader(),
                state);
    }

    /**
     * {@return whether a state machine may keep setting timers} Each timer wakes the group, so such a group never stays
     * quiescent.
     */
    boolean mayHavePeriodicTimers() {
        return false;
    }
}
