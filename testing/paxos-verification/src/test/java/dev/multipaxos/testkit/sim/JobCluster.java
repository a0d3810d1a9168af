package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.LeaderTerm;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import dev.multipaxos.testkit.sim.JobProcess.Machine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs a small job scheduler on three nodes or four hosts, in simulated time. Every replica proposes jobs. Leader work
 * proposes further jobs through its term, and consumes the feed. A second consumer runs only occasionally, so that its
 * cursor lags. Three contenders take turns with one lock.
 */
final class JobCluster {
    static final Duration TICK = Timing.defaults().tick();

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** One run of the leader work. */
    record Work(JobProcess at, int sender, LeaderTerm<Job, Bytes> term) {}

    final SplittableRandom random;
    final AddressNetwork network;
    final JobHistory history = new JobHistory();
    final JobConsumer nightly;
    final JobConsumer live;
    final List<JobProcess> processes = new ArrayList<>(); // the last process of each machine

    /** Whether jobs are proposed. */
    boolean isLoaded;

    boolean runsNightly;

    private final boolean onHosts;
    private final int slotsPerCommit;
    private final List<Work> works = new ArrayList<>(); // in the order of their starts
    private final Map<GroupRuntime<Job, Bytes>, Integer> senders = new HashMap<>();
    private final List<JobLockContender> contenders;
    private final List<String> events = new ArrayList<>();
    private long highestToken;

    JobCluster(boolean onHosts, boolean hasStore, long seed) {
        this.onHosts = onHosts;
        this.random = new SplittableRandom(seed);
        this.slotsPerCommit = hasStore ? 1 << (3 * random.nextInt(3)) : 0;
        this.network = new AddressNetwork(TICK.multipliedBy(random.nextInt(3)));
        this.nightly = new JobConsumer("nightly", history, random.split());
        this.live = new JobConsumer("live", history, random.split());
        this.contenders = Stream.generate(() -> new JobLockContender(network::nanoTime, random.split()))
                .limit(3)
                .toList();
        network.reportsExits = random.nextBoolean();
    }

    /** Starts the machines, opens the cursors, and starts the load. */
    void bootstrap() {
        List<String> list = IntStream.range(0, onHosts ? 4 : 3)
                .mapToObj(i -> "m" + i + ":1")
                .toList();
        list.forEach(address ->
                processes.add(launch(new Machine(new Config(address, list, "", new SimulatedDisk("disk"), true)))));
        awaitReady();
        if (onHosts) {
            JobProcess first = processes.get(0);
            await("the group is created", first.host().calls().create(first.application.type(), JobProcess.GROUP, 3));
        }
        runsNightly = true;
        await("the cursors are open", () -> nightly.hasCursor() && live.hasCursor());
        runsNightly = false;
        isLoaded = true;
    }

    private JobProcess launch(Machine machine) {
        return new JobProcess(machine, onHosts, slotsPerCommit, history, network, random.split());
    }

    /** Starts the next process of a machine whose process has ended. */
    void start(JobProcess ended, Machine machine) {
        processes.set(processes.indexOf(ended), launch(machine));
    }

    <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    /** {@return the processes that run a member of the group} */
    List<JobProcess> replicas() {
        return processes.stream().filter(process -> process.replica() != null).toList();
    }

    /** {@return the runs of the leader work that have not been told to end} */
    List<Work> working() {
        return works.stream()
                .filter(work -> work.at().isRunning() && !work.term().ended().isDone())
                .toList();
    }

    /** {@return the fencing token of the last holder of the lock} */
    long highestToken() {
        return highestToken;
    }

    List<Work> works() {
        return works;
    }

    CompletableFuture<Bytes> propose(JobProcess at, Job.Kind kind) {
        GroupRuntime<Job, Bytes> replica = requireNonNull(at.replica());
        return history.propose(sender(at), kind, job -> replica.propose(job, JobProcess.DEADLINE));
    }

    CompletableFuture<Bytes> propose(Work work) {
        return history.propose(work.sender(), Job.Kind.OF_TERM, work.term()::propose);
    }

    /** {@return a plain job, or one time in five a forbidden one} */
    Job.Kind anyKind() {
        return random.nextInt(5) == 0 ? Job.Kind.FORBIDDEN : Job.Kind.PLAIN;
    }

    private int sender(JobProcess at) {
        return senders.computeIfAbsent(requireNonNull(at.replica()), none -> senders.size());
    }

    // ---- time

    void pass(Duration time) {
        for (long until = network.nanoTime() + time.toNanos(); network.nanoTime() < until; ) {
            tick();
        }
    }

    void await(String what, BooleanSupplier condition) {
        long until = network.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            Checks.check(network.nanoTime() < until, () -> "liveness: timed out waiting until " + what);
            pass(TICK.multipliedBy(5));
        }
    }

    <T> T await(String what, CompletableFuture<T> call) {
        await(what, call::isDone);
        return call.join();
    }

    /** Waits, as an operator would, until each machine runs a member of the cluster that reports that it is ready. */
    void awaitReady() {
        await("all processes are ready", () -> AutomaticCluster.isWhole(processes));
    }

    private void tick() {
        network.pass(TICK);
        // A process occasionally misses a tick, so that the members do not run in lockstep.
        List<JobProcess> scheduled =
                processes.stream().filter(process -> random.nextInt(8) > 0).toList();
        do {
            scheduled.forEach(JobProcess::step);
        } while (network.deliver());
        for (JobProcess process : processes) {
            Throwable failure = process.failure();
            if (failure != null) {
                throw new AssertionError("unexpected stop: " + process.config.address() + ": " + failure, failure);
            }
            process.superviseWork(term -> {
                note("the work starts on " + process.config.address() + " with token " + term.token());
                works.add(new Work(process, sender(process), term));
                live.restart();
            });
        }
        runApplication();
        checkLock();
        history.rethrow();
    }

    private void runApplication() {
        for (JobProcess process : replicas()) {
            if (isLoaded && random.nextInt(10) == 0) {
                CompletableFuture<?> unused = propose(process, anyKind());
            }
        }
        for (Work work : working()) {
            if (isLoaded && random.nextInt(20) == 0) {
                CompletableFuture<?> unused = propose(work);
            }
            if (random.nextInt(10) == 0) {
                live.step(work.at(), work.term().changeFeed());
            }
        }
        for (JobLockContender contender : contenders) {
            if (!replicas().isEmpty() && random.nextInt(25) == 0) {
                contender.step(any(replicas()));
            }
        }
        if (runsNightly && !replicas().isEmpty() && random.nextInt(5) == 0) {
            JobProcess at = any(replicas());
            nightly.step(at, at.changeFeed());
        }
    }

    private void checkLock() {
        List<Long> tokens = contenders.stream()
                .map(JobLockContender::heldToken)
                .filter(token -> token != 0)
                .toList();
        history.check(tokens.size() <= 1, () -> "locks: the lock has several holders, with the tokens " + tokens);
        for (long token : tokens) {
            history.check(token >= highestToken, () -> "locks: token " + token + " follows " + highestToken);
            highestToken = token;
        }
    }

    void note(String event) {
        events.add(network.nanoTime() / 1_000_000 + " ms: " + event);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("slots per commit: " + slotsPerCommit + "\n");
        events.forEach(event -> text.append(event).append('\n'));
        text.append("at ").append(network.nanoTime() / 1_000_000).append(" ms:");
        processes.forEach(process -> text.append("\n  ").append(process));
        return text + "\n  " + nightly + "\n  " + live;
    }
}
