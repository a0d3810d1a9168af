package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;
import static java.util.Objects.requireNonNull;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.LongToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates nodes or hosts with default settings and limited resources: links, disks and {@code apply} take time. The
 * efficiency tests use it to measure throughput, latency and traffic. Times are in microseconds.
 */
final class ResourceCluster extends SimulatedCluster<ResourceProcess> {

    static final long MILLI = 1_000;
    static final long SECOND = 1_000_000;

    private static final long WATCH_MICROS = 5 * MILLI;

    final long seed;
    final SplittableRandom random;

    // A process reads these settings when it starts. The default memory limit would depend on the JVM's heap.
    Timing timing = Timing.defaults();
    Limits limits = Limits.defaults().withMemoryBytes(256 << 20);
    Retention retention = Retention.defaults();
    int snapshotBytes;
    boolean isOrdered;
    int refusedEvery; // If not 0, the state machine is ordered, and its admit refuses one of this many commands.
    LongToIntFunction resultBytes = position -> Long.BYTES;

    /** Whether {@link #propose} uses remote clients, each of which runs on a member's machine. */
    boolean hasRemoteCallers;

    long admitCalls;
    long admitMicros; // takes effect only while apply has a cost
    IntUnaryOperator costFactor = commandBytes -> 1; // multiplies the cost of apply

    Duration deadline = timing.callDeadline();

    private final boolean hasHosts;
    private final Observer observer;
    private final SimulatedNetwork network;
    private final List<ResourceProcess> processes = new ArrayList<>();
    private final List<Calls.Call> calls = new ArrayList<>();
    private final Map<List<Integer>, Long> applied = new HashMap<>(); // by member and group
    private final Map<Integer, Ballot> ballots = new HashMap<>(); // the highest that has led, by group
    private final Map<List<Integer>, ResourceClient> clients = new HashMap<>(); // by member and group
    private int groups = 1;
    private int leader = 1;
    private int elections;

    ResourceCluster(long seed, int size, boolean hasHosts) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.hasHosts = hasHosts;
        this.observer = new Observer(size);
        this.network = new SimulatedNetwork(this, size, new SimulatedNetwork.Latency(1, true, 50_000), random.split());
        for (int id = 1; id <= size; id++) {
            processes.add(hasHosts ? new ResourceHost(this, id) : new ResourceNode(this, id));
        }
        roundTrip(200);
    }

    Membership membership() {
        return Membership.of(processes.stream()
                .map(process -> new Member(process.id(), process.hostName() + ":1"))
                .toList());
    }

    // ---- resources

    private void forEachLinkOf(int member, Consumer<SimulatedLink> action) {
        for (int other : others(member)) {
            action.accept(network.link(member, other));
            action.accept(network.link(other, member));
        }
    }

    /** Sets the round trip between all members. */
    void roundTrip(long micros) {
        processes.forEach(process -> roundTrip(process.id(), micros));
    }

    /** Sets the round trip between one member and the others. */
    void roundTrip(int member, long micros) {
        forEachLinkOf(member, link -> link.delay(micros / 2));
    }

    /** Limits each direction between all members; see {@link SimulatedLink#limit}. */
    void limitLinks(long bytesPerSecond, long queueMicros) {
        processes.forEach(process -> limitLinks(process.id(), bytesPerSecond, queueMicros));
    }

    /** Limits each direction between one member and the others. */
    void limitLinks(int member, long bytesPerSecond, long queueMicros) {
        forEachLinkOf(member, link -> link.limit(bytesPerSecond, queueMicros));
    }

    /** Sets the cost of a command at all members. */
    void applyCost(long micros) {
        processes.forEach(process -> process.applyMicros = micros);
    }

    // ---- running

    /** Starts a cluster with one group; see {@link #start(int)}. */
    void start() {
        start(1);
    }

    /**
     * Starts all members, and waits until each has completed a command in each group. Standalone nodes always have one
     * group. If hosts have several groups, host 1 is the preferred leader of all of them.
     */
    void start(int groupsOfHosts) {
        processes.stream().filter(process -> !process.isUp()).forEach(ResourceProcess::start);
        groups = hasHosts ? groupsOfHosts : 1;
        watch();
        if (node(1) instanceof ResourceHost first) {
            await(
                    "the hosts are bootstrapped",
                    () -> first.runtime().catalog().hosts().size() == processes.size());
            IntStream.range(0, groups).mapToObj(first::create).toList().forEach(this::await);
            await("the groups are open", () -> processes.stream().allMatch(this::hasAllGroups));
            if (groups > 1) {
                IntStream.range(0, groups)
                        .mapToObj(group -> first.prefer(group, 1))
                        .toList()
                        .forEach(this::await);
                await("host 1 leads", () -> IntStream.range(0, groups).allMatch(group -> leads(first, group)));
            }
        }
        for (ResourceProcess process : processes) {
            IntStream.range(0, groups).forEach(group -> propose(process.id(), group, Integer.BYTES));
        }
        awaitCalls();
        check(calls().successes().count() == calls.size(), () -> "the first commands fail: " + calls());
        pass(SECOND);
    }

    private boolean hasAllGroups(ResourceProcess process) {
        return IntStream.range(0, groups).allMatch(group -> process.replica(group) != null);
    }

    static boolean leads(ResourceProcess process, int group) {
        Replica replica = process.isUp() ? process.replica(group) : null;
        return replica != null && replica.isLeader();
    }

    /** Notices new leaders, now and periodically. */
    private void watch() {
        for (ResourceProcess process : processes) {
            for (int group = 0; group < groups && process.isUp(); group++) {
                Replica replica = process.replica(group);
                if (replica != null && isNewLeader(group, replica) && group == 0) {
                    leader = process.id();
                }
            }
            if (process instanceof ResourceHost host && host.isUp()) {
                isNewLeader(-1, host.runtime().catalogNode().replica());
            }
        }
        after(WATCH_MICROS, this::watch);
    }

    private boolean isNewLeader(int group, Replica replica) {
        Ballot highest = ballots.getOrDefault(group, Ballot.ZERO);
        if (!replica.isLeader() || highest.max(replica.ballot()).equals(highest)) {
            return false;
        }
        ballots.put(group, replica.ballot());
        elections++;
        return true;
    }

    void pass(long micros) {
        runUntil(now() + micros);
    }

    /** Advances the time until a condition holds or a time limit has passed, and returns whether it holds. */
    boolean passUntil(long microsMax, BooleanSupplier condition) {
        long until = now() + microsMax;
        while (!condition.getAsBoolean() && now() < until) {
            pass(WATCH_MICROS);
        }
        return condition.getAsBoolean();
    }

    void await(String what, BooleanSupplier condition) {
        check(passUntil(60 * SECOND, condition), () -> "liveness: timed out after 60 s waiting until " + what);
    }

    void await(CompletableFuture<?> request) {
        await("a request completes", request::isDone);
        request.join();
    }

    /** Waits until all calls so far have ended. */
    void awaitCalls() {
        for (Calls.Call call : List.copyOf(calls)) {
            await("all calls have ended", () -> call.endedAt >= 0);
        }
    }

    /** Ends the threads of all processes. */
    void close() {
        processes.forEach(ResourceProcess::stop);
    }

    // ---- calls

    Calls.Call propose(int member, int group, int commandBytes) {
        return propose(member, group, commandBytes, deadline);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback records the outcome.
    Calls.Call propose(int member, int group, int commandBytes, Duration timeout) {
        Calls.Call call = new Calls.Call(now());
        calls.add(call);
        Bytes command = CostlyMachine.command(calls.size() - 1, commandBytes);
        BiConsumer<@Nullable Long, @Nullable Throwable> outcome = (position, failure) -> {
            call.endedAt = now();
            if (failure != null) {
                Throwable cause = failure instanceof CompletionException ? requireNonNull(failure.getCause()) : failure;
                call.failure = cause.getClass();
                call.isRefused = cause instanceof PaxosException known && !known.mayHaveBeenApplied();
            } else if (requireNonNull(position) != call.position) {
                found(new AssertionError("calls: command " + call.position + " has the result " + position));
            }
            checkRefusal(call);
        };
        if (hasRemoteCallers) {
            clients.computeIfAbsent(List.of(member, group), none -> new ResourceClient(this, member, group))
                    .propose(command, timeout, outcome);
            return call;
        }
        // whenComplete would create another exception for each failure.
        node(member).propose(group, command, timeout).handle((position, failure) -> {
            outcome.accept(position, failure);
            return call;
        });
        node(member).wakeLoop();
        return call;
    }

    void onApplied(int number, long position) {
        Calls.Call call = calls.get(number);
        if (call.position != 0 && call.position != position) {
            found(new AssertionError("exactly once: a command is applied at " + call.position + " and " + position));
        }
        call.position = position;
        checkRefusal(call);
    }

    private void checkRefusal(Calls.Call call) {
        if (call.position != 0 && call.isRefused) {
            found(new AssertionError("calls: a command is applied although its call failed with " + call.failure));
        }
    }

    void onProgress(int member, int group, long count) {
        applied.put(List.of(member, group), count);
    }

    // ---- measurements

    Calls calls() {
        return new Calls(calls);
    }

    int groups() {
        return groups;
    }

    /** {@return the latest leader of the first group} */
    int leader() {
        return leader;
    }

    /** {@return whether a process is a host that leads the catalog} */
    boolean leadsCatalog(int member) {
        return node(member) instanceof ResourceHost host
                && host.runtime().catalogNode().replica().isLeader();
    }

    /** {@return the ids of all members but one} */
    List<Integer> others(int member) {
        return processes.stream()
                .map(ResourceProcess::id)
                .filter(id -> id != member)
                .toList();
    }

    /** {@return how often a member has become leader, in all groups and in the catalog of hosts} */
    int elections() {
        return elections;
    }

    /** {@return the number of commands in a member's state machines} */
    long applied(int member) {
        return IntStream.range(0, groups)
                .mapToLong(group -> applied.getOrDefault(List.of(member, group), 0L))
                .sum();
    }

    /** {@return the bytes that the other members have sent to a member} */
    long bytesTo(int member) {
        return others(member).stream()
                .mapToLong(from -> network.link(from, member).carriedBytes())
                .sum();
    }

    // ---- the view of the network and the event queue

    @Override
    List<ResourceProcess> nodes() {
        return processes;
    }

    @Override
    SimulatedNetwork network() {
        return network;
    }

    @Override
    Observer observer() {
        return observer;
    }

    @Override
    void restartLater(ResourceProcess process) {
        after(SECOND, process::start);
    }

    @Override
    long sent(int from, int to, SimulatedNetwork.Parcel parcel) {
        return 0;
    }

    @Override
    Bytes arrives(SimulatedNetwork.Flight flight) {
        return flight.frame();
    }

    @Override
    void afterEvent() {}
}
