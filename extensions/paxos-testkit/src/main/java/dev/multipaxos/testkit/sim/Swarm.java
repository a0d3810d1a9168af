package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.wire.FeatureLevels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The random choices of one run: a cluster, usually with tiny limits, and a few fault types. Times are in microseconds
 * of the simulated clock, and a tick is one millisecond.
 *
 * @param quorums the sizes of the phase-1 and phase-2 quorums
 * @param parameters the protocol parameters
 * @param segmentBytes the size of a journal segment
 * @param limits the limits of a node
 * @param theme the scenario that the run focuses on
 * @param retention the policy for snapshots and log retention. Snapshot transfers use a clock that runs faster than the
 *     node's, and the policy's transfer rate refers to that clock.
 * @param scrubMicros the time between two rounds of the scrubber, or 0 to disable the scrubber
 * @param snapshotPaddingBytes the padding added to a snapshot
 * @param sessions the rules of the session table
 * @param remoteClients the number of clients that are not members
 * @param paddingBytesMax the maximum padding added to a command
 * @param proposalMicros the mean time between two commands
 * @param delayMicros the maximum message delay without faults
 * @param chaosMicros the mean time between two injections of faults that occur at a point in time, such as a crash
 * @param probability the probability of each per-message fault
 * @param faults the enabled faults
 * @param without the faults that were chosen but are suppressed; they still consume random numbers, so that the run's
 *     other random choices stay the same
 * @param unbounded whether any disk may be corrupted, in which case only safety is checked
 * @param forcesOnLoop whether the event loops fsync the journals themselves
 * @param newcomers the number of nodes that may join
 */
record Swarm(
        Quorums quorums,
        Parameters parameters,
        int segmentBytes,
        Limits limits,
        ScenarioProfile theme,
        Retention retention,
        int scrubMicros,
        int snapshotPaddingBytes,
        SessionRules sessions,
        int remoteClients,
        int paddingBytesMax,
        int proposalMicros,
        int delayMicros,
        int chaosMicros,
        double probability,
        Set<Fault> faults,
        Set<Fault> without,
        boolean unbounded,
        boolean forcesOnLoop,
        int newcomers)
        implements Scenario {

    static final int TICK_MICROS = 1_000;

    /**
     * Tests store seeds whose runs find deliberately injected bugs, in order to replay those runs. This is the upper
     * bound for such <i>recorded seeds</i>.
     */
    private static final long RECORDED_MAX = 1_000_000;

    private static final int HEARTBEAT_TICKS_MAX = 4;
    private static final int PAGE_BYTES = 4_096;
    private static final long KEEP_ALIVE_BYTES = 100; // in the journal, with the records of its slot
    private static final int OVERHEAD_BYTES = 64; // per command, in addition to the workload's bytes
    private static final int FRAME_OVERHEAD_BYTES = 256;
    private static final int VOTERS_SPARE_TWO = 3; // a cluster with more voters than this can spare two of them
    private static final int FRAME_BYTES_MAX = 1 << 20;
    /**
     * These faults never occur in a run with membership changes. The simulation does not replace a node that loses its
     * disk. Instead it counts the remaining nodes to make sure that they still form a quorum. That count assumes a
     * fixed membership.
     */
    private static final Set<Fault> NEED_FIXED_MEMBERS = EnumSet.of(
            Fault.UPGRADES,
            Fault.ROT,
            Fault.LOST_WRITE,
            Fault.MISDIRECTED_WRITE,
            Fault.WIPED_DISK,
            Fault.OLD_DISK,
            Fault.TWIN);

    private static final List<Fault> WITH_DUELS =
            List.of(Fault.LOSS, Fault.DUPLICATION, Fault.REORDERING, Fault.DRIFT, Fault.LATE_MESSAGES);

    static Swarm draw(SplittableRandom random, SimulationConfig config, long seed, int commandBytesMax) {
        int size = config.sizeMin() + random.nextInt(config.sizeMax() - config.sizeMin() + 1);
        Quorums quorums = Quorums.majority(size);
        if (size > 1 && random.nextInt(4) == 0) {
            int phase2 = 1 + random.nextInt(size);
            quorums = new Quorums(size, size + 1 - phase2, phase2);
        }
        ScenarioProfile theme = ScenarioProfile.draw(random, quorums.phase1() < size && quorums.phase2() < size);
        boolean generous = random.nextInt(4) == 0 && !theme.isScarce();
        int alpha = 1 + random.nextInt(generous ? 64 : 8);
        int heartbeat = 1 + random.nextInt(HEARTBEAT_TICKS_MAX);
        Parameters parameters = new Parameters(
                alpha,
                2 * alpha + random.nextInt(2 * alpha),
                heartbeat,
                heartbeat * (3 + random.nextInt(5)),
                seed | 1,
                10 + random.nextInt(generous ? 4_000 : 300),
                1 + random.nextInt(generous ? 10_000 : 200),
                random.nextInt(generous ? 10_000 : 300));
        List<Fault> left = new ArrayList<>(config.faults());
        left.remove(Fault.LATE_GRANTS); // chosen only in runs with leases
        left.remove(Fault.UPGRADES);
        left.remove(Fault.HAND_OVER);
        left.remove(Fault.LEADER_RETURNS);
        left.remove(Fault.NEW_MEMBERS);
        left.remove(Fault.WITNESS);
        left.remove(Fault.ZONES);
        left.removeIf(Fault::isForeign);
        left.removeIf(Fault::needsHosts);
        Set<Fault> drawn = EnumSet.noneOf(Fault.class);
        for (int i = random.nextInt(6); i > 0 && !left.isEmpty(); i--) {
            drawn.add(left.remove(random.nextInt(left.size())));
        }
        boolean duels = size > 2
                && random.nextInt(theme.duelsEvery()) == 0
                && config.faults().contains(Fault.LEADER_CUT_OFF)
                && config.faults().containsAll(WITH_DUELS);
        if (duels) { // repeatedly isolating leaders leaves conflicting votes for the same slots
            drawn.add(Fault.LEADER_CUT_OFF);
            drawn.add(random.nextBoolean() ? Fault.LOSS : WITH_DUELS.get(random.nextInt(WITH_DUELS.size())));
        }
        if (size > VOTERS_SPARE_TWO && random.nextInt(8) == 0 && config.faults().contains(Fault.LATE_VOTER)) {
            // LATE_VOTER has an effect only in a large cluster. Chance alone would rarely select this fault together
            // with a large cluster, so add the fault explicitly.
            drawn.add(Fault.LATE_VOTER);
        }
        drawn.addAll(theme.faults(random, config.faults()));
        double leaseElections = duels ? 0 : leaseElections(seed); // a lease would prevent the repeated leader changes
        if (leaseElections > 0) {
            drawn.addAll(leaseFaults(seed, config.faults()));
        }
        if (hasUpgrades(seed) && config.faults().contains(Fault.UPGRADES)) {
            drawn.add(Fault.UPGRADES);
        }
        if (hasLeadershipTransfers(seed) && config.faults().contains(Fault.HAND_OVER)) {
            drawn.add(Fault.HAND_OVER);
        }
        if (size > 1 && hasReturningLeaders(seed) && config.faults().contains(Fault.LEADER_RETURNS)) {
            drawn.add(Fault.LEADER_RETURNS);
        }
        if (hasNewMembers(seed) && config.faults().contains(Fault.NEW_MEMBERS)) {
            drawn.removeAll(NEED_FIXED_MEMBERS);
            drawn.add(Fault.NEW_MEMBERS);
        }
        if (size > 1 && hasWitness(seed) && config.faults().contains(Fault.WITNESS)) {
            drawn.add(Fault.WITNESS);
        }
        if (size > 2 && hasZones(seed) && config.faults().contains(Fault.ZONES)) {
            drawn.remove(Fault.LATE_VOTER); // the delayed node could be one of only two members of a zone
            drawn.add(Fault.ZONES);
        }
        if (hasForeignState(seed)) {
            config.faults().stream().filter(Fault::isForeign).forEach(drawn::add);
        }
        boolean unbounded = config.unboundedEvery() > 0
                && drawn.stream().anyMatch(Fault::isDamage)
                && random.nextInt(config.unboundedEvery()) == 0;
        if (config.forced().contains(Fault.NEW_MEMBERS)) {
            drawn.removeAll(NEED_FIXED_MEMBERS);
        }
        drawn.addAll(config.forced());
        boolean changesMembers = drawn.contains(Fault.NEW_MEMBERS);
        Set<Fault> happening = EnumSet.copyOf(drawn);
        happening.removeAll(config.without());
        drawn.removeAll(happening);
        int chaosMicros = 2_000 + random.nextInt(random.nextBoolean() ? 15_000 : 100_000);
        int pages = 4 + random.nextInt(13);
        int paddingBytesMax = 1 + random.nextInt(random.nextInt(8) == 0 ? 5_000 : 200);
        int remoteClients = random.nextInt(4);
        SessionRules sessions = new SessionRules(
                50 + random.nextInt(random.nextBoolean() ? 500 : 20_000),
                2 << random.nextInt(6),
                1 + size + random.nextInt(8),
                resultBytesMax(seed, size + remoteClients));
        int batchBytesMax = 1 + random.nextInt(generous ? 4_000 : 500);
        int largestBytes = Math.max(batchBytesMax, paddingBytesMax + commandBytesMax + OVERHEAD_BYTES);
        Retention retention = theme.retention(random);
        int snapshotPaddingBytes = theme.snapshotPaddingBytes(random);
        int scrubMicros = random.nextInt(4) == 0 ? 0 : 1_000 + random.nextInt(20_000);
        return new Swarm(
                quorums,
                withLeases(parameters, leaseElections, happening.contains(Fault.DRIFT))
                        .withElectionGrowthMax(electionGrowthMax(seed)),
                // A starting node scans every segment, so make a segment large enough for several commands.
                PAGE_BYTES * (pages + largestBytes / 250),
                limits(
                        random,
                        alpha,
                        parameters.chunkBytes(),
                        batchBytesMax,
                        paddingBytesMax + commandBytesMax + OVERHEAD_BYTES),
                theme,
                retention,
                scrubMicros,
                snapshotPaddingBytes,
                sessions,
                remoteClients,
                paddingBytesMax,
                100 + random.nextInt(random.nextBoolean() ? 400 : 5_000),
                20 + random.nextInt(500),
                duels ? parameters.electionTicks() * TICK_MICROS : chaosMicros,
                random.nextDouble() * 0.3,
                happening,
                drawn,
                unbounded,
                forcesOnLoop(seed),
                changesMembers ? config.newcomers() : 0);
    }

    /**
     * {@return the limit on the bytes of results that the sessions cache} The limit is usually low enough to cause the
     * eviction of sessions, but it allows one result per client. This method uses a separate random generator, so the
     * run's other random choices stay unchanged.
     */
    private static long resultBytesMax(long seed, int clients) {
        SplittableRandom random = new SplittableRandom(~seed);
        long most = random.nextInt(random.nextBoolean() ? 200 : 5_000);
        return random.nextInt(4) == 0 ? 1 << 20 : clients * 160L + most;
    }

    /**
     * Decides whether the event loops fsync the journals. Uses a separate random generator, so that the run's other
     * random choices stay unchanged.
     */
    private static boolean forcesOnLoop(long seed) {
        return new SplittableRandom(Long.reverse(seed)).nextInt(4) == 0;
    }

    /**
     * Chooses the maximum election backoff with a separate random generator. Most runs have no backoff, because rapid
     * elections expose the most bugs.
     */
    private static int electionGrowthMax(long seed) {
        SplittableRandom random = new SplittableRandom(Long.rotateLeft(seed, 40));
        return random.nextInt(4) == 0 ? 1 + random.nextInt(8) : 1;
    }

    /**
     * {@return whether the run's faults also cause {@link AimedStrikes} and {@linkplain SimulatedNetwork#repeatsVotes
     * repeated votes}} A separate random generator decides.
     */
    boolean aimsFaults() {
        return new SplittableRandom(Long.rotateLeft(parameters.jitterSeed(), 12)).nextBoolean();
    }

    /** Decides whether the run has upgrades. Uses a separate random generator. */
    private static boolean hasUpgrades(long seed) {
        return new SplittableRandom(Long.rotateLeft(seed, 52)).nextInt(8) == 0;
    }

    /**
     * Decides whether the run has leadership transfers. The result is always false for seeds from 0 to {@link
     * #RECORDED_MAX}. Tests replay such seeds to find known bugs, and a transfer could change a run so that it misses
     * its bug. For other seeds, a separate random generator decides.
     */
    private static boolean hasLeadershipTransfers(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 36)).nextInt(4) == 0;
    }

    /**
     * Decides whether the leadership leaves and returns at once. The decision is made in the same way as {@link
     * #hasLeadershipTransfers}.
     */
    private static boolean hasReturningLeaders(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 58)).nextInt(4) == 0;
    }

    /**
     * Decides whether the nodes of the run encounter another cluster's store or data directory. The decision is made in
     * the same way as {@link #hasLeadershipTransfers}.
     */
    private static boolean hasForeignState(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 47)).nextInt(4) == 0;
    }

    /**
     * Decides whether the run has membership changes. The decision is made in the same way as {@link
     * #hasLeadershipTransfers}.
     */
    private static boolean hasNewMembers(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 11)).nextInt(8) == 0;
    }

    /**
     * Decides whether the run has a witness member. The decision is made in the same way as {@link
     * #hasLeadershipTransfers}.
     */
    private static boolean hasWitness(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 23)).nextInt(8) == 0;
    }

    /**
     * Decides whether the network {@linkplain SimulatedNetwork#reportsExits reports exited processes}. The decision is
     * made in the same way as {@link #hasLeadershipTransfers}.
     */
    static boolean reportsExits(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 5)).nextBoolean();
    }

    /**
     * Decides whether {@link Fault#ROT} also deletes files. The decision is made in the same way as {@link
     * #hasLeadershipTransfers}.
     */
    static boolean deletesFiles(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 43)).nextBoolean();
    }

    /**
     * Decides whether each start of a process selects a {@link ResponseStyle}. The decision is made in the same way as
     * {@link #hasLeadershipTransfers}.
     */
    static boolean variesResponses(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 59)).nextInt(3) == 0;
    }

    /** Decides whether a host that is stopped first finishes its writes. The recorded seeds drop them. */
    static boolean drainsHosts(long seed) {
        return seed < 0 || seed > RECORDED_MAX;
    }

    /**
     * Decides whether a run of nodes has a frozen phase, which checks the {@link Assurances}. The phase lasts for
     * thousands of heartbeats, so only the runs with the fewest heartbeats have it. Recorded seeds have none.
     */
    boolean freezesNodes(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && parameters.heartbeatTicks() == HEARTBEAT_TICKS_MAX;
    }

    /**
     * Decides whether a run of hosts has a frozen phase. The decision is made in the same way as {@link
     * #hasLeadershipTransfers}.
     */
    static boolean freezesHosts(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 8)).nextInt(4) > 0;
    }

    /** Decides whether a run of hosts has {@linkplain PlacedGroups placed groups}. */
    static boolean placesGroups(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 31)).nextBoolean();
    }

    /** Decides whether the built-in workload of standalone nodes keeps its state in a store. */
    static boolean hasStore(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 20)).nextInt(8) == 0;
    }

    /** Decides whether a run with zones has only two, so that it may tolerate no failure. */
    static boolean hasTwoZones(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed | 1, 26)).nextInt(4) == 0;
    }

    /** Decides whether the run has zones. The decision is made in the same way as {@link #hasLeadershipTransfers}. */
    private static boolean hasZones(long seed) {
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 17)).nextInt(8) == 0;
    }

    /**
     * {@return the interval, in log time, at which members compare their states, or 0 for never} As in {@link
     * #hasLeadershipTransfers}, the comparison is disabled for recorded seeds.
     */
    long intervalMillis() {
        return intervalMillis(parameters.jitterSeed());
    }

    static long intervalMillis(long seed) {
        SplittableRandom random = new SplittableRandom(Long.rotateLeft(seed, 41));
        return (seed < 0 || seed > RECORDED_MAX) && random.nextInt(4) == 0 ? 1 + random.nextInt(200) : 0;
    }

    /**
     * {@return the node's zone, or an empty string if there are no zones} In most runs, the first three nodes are in
     * different zones, so the cluster tolerates the failure of any one node.
     */
    String zone(int node) {
        if (!drew(Fault.ZONES)) {
            return "";
        } else if (hasTwoZones(parameters.jitterSeed())) {
            return "zone-" + (1 + node % 2);
        }
        SplittableRandom random = new SplittableRandom(Long.rotateLeft(parameters.jitterSeed(), 17) ^ node);
        return "zone-" + (node <= 3 ? node : 1 + random.nextInt(4));
    }

    /** {@return the initial quorums, counted in members or in zones} */
    private Quorums deciding() {
        int size = quorums.voters();
        if (!drew(Fault.ZONES)) {
            return quorums;
        }
        int zones = (int)
                IntStream.rangeClosed(1, size).mapToObj(this::zone).distinct().count();
        return quorums.phase1() == size
                ? new Quorums(zones, zones, 1)
                : quorums.phase2() == size ? new Quorums(zones, 1, zones) : Quorums.majority(zones);
    }

    /** {@return whether a node has no state machine} */
    boolean isWitness(int node) {
        return drew(Fault.WITNESS) && node == quorums.voters();
    }

    /** {@return whether a node is an initial member} */
    boolean isInitialMember(int node) {
        return node <= quorums.voters();
    }

    /** {@return the maximum number of nodes; the initial members have the lowest ids} */
    int nodes() {
        return quorums.voters() + newcomers;
    }

    /** {@return the maximum time that one node needs to send a snapshot to all nodes, including retransmissions} */
    long transferMicros() {
        long bytes = 4L * nodes() * (snapshotPaddingBytes + PAGE_BYTES);
        return bytes * 1_000_000 / (retention.transferBytesPerSecond() * transferSpeedUp());
    }

    /**
     * {@return the factor by which the clock for snapshot transfers runs faster than a node's clock} Short sessions
     * need the fastest transfers. Their keep-alives would otherwise outgrow the log that a sender keeps, which is a few
     * times the size of its snapshot, and the receivers would never catch up.
     */
    int transferSpeedUp() {
        long keepAliveBytesPerSecond = nodes() * 3L * KEEP_ALIVE_BYTES * 1_000 / sessions.timeoutMillis();
        long bytesPerSecondOfEach = retention.transferBytesPerSecond() * theme.transferSpeedUp() / nodes();
        return (keepAliveBytesPerSecond > bytesPerSecondOfEach ? ScenarioProfile.TRANSFERS : theme).transferSpeedUp();
    }

    /**
     * {@return whether the node is upgraded to the next application version at a given start} The number {@code
     * incarnation} identifies that start.
     */
    boolean isUpgraded(int node, int incarnation) {
        long drawn = Long.rotateLeft(parameters.jitterSeed(), 52) ^ (long) node << 32 ^ incarnation;
        return has(Fault.UPGRADES) && new SplittableRandom(drawn).nextInt(3) == 0;
    }

    /** {@return the feature levels that a node supports after this many upgrades} */
    FeatureLevels levels(int libraryLevel, int version, int upgrades) {
        return new FeatureLevels(
                libraryLevel, version, upgrades == 0 ? 0 : limits(upgrades).valueBytes(), 0);
    }

    /** {@return a node's limits after this many upgrades} */
    Limits limits(int upgrades) {
        return limits.withValueBytes(limits.valueBytes() + upgrades);
    }

    /** {@return the lease duration in election timeouts, or 0 for no leases} Uses a separate generator. */
    private static double leaseElections(long seed) {
        SplittableRandom random = new SplittableRandom(Long.rotateLeft(seed, 24));
        if (random.nextInt(3) != 0) {
            return 0;
        }
        return random.nextInt(3) == 0 ? 1 : 0.7 + 3 * random.nextDouble();
    }

    /** {@return the faults that test whether leases are honored} */
    private static Set<Fault> leaseFaults(long seed, List<Fault> drawable) {
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        SplittableRandom random = new SplittableRandom(~Long.rotateLeft(seed, 24));
        List.of(Fault.DRIFT, Fault.LATE_GRANTS).stream()
                .filter(fault -> random.nextBoolean() && drawable.contains(fault))
                .forEach(faults::add);
        return faults;
    }

    /**
     * Adds leases. In the simulation, a lease may be longer than the election timeout, although {@code Timing} does not
     * allow this. Other nodes then time out while the lease is still valid, and only the lease prevents their election.
     * The leader treats each lease as shorter than it is, to allow for the clock drift of {@link #clockRate}.
     */
    private static Parameters withLeases(Parameters parameters, double elections, boolean drift) {
        long nanos = (long) (elections * parameters.electionTicks() * TICK_MICROS * 1_000);
        return parameters.withLease(nanos, (long) (nanos * (drift ? 0.7 / 1.3 : 0.99 / 1.01)));
    }

    private static Limits limits(
            SplittableRandom random, int alpha, int chunkBytes, int batchBytesMax, int valueBytesMax) {
        // A node validates its limits. The frames that it exchanges with clients and with members must be able to hold
        // the largest value.
        int largestFrame = chunkBytes + Math.max(batchBytesMax, valueBytesMax) + FRAME_OVERHEAD_BYTES;
        boolean tight = random.nextInt(4) == 0;
        return Limits.defaults()
                .withAlpha(alpha)
                .withRing(2 * alpha)
                .withBatchBytes(batchBytesMax)
                .withValueBytes(valueBytesMax)
                .withFrameBytes(FRAME_BYTES_MAX)
                .withPendingCalls(tight ? 1 + random.nextInt(20) : 1_000)
                .withMemoryBytes(2 * Limits.SESSION_ANSWERS_BYTES_MAX
                        + (tight ? 14 * largestFrame + random.nextInt(20_000) + random.nextInt(20_000) : 7 << 20));
    }

    /** {@return the initial membership} */
    Membership membership() {
        List<Member> members = new ArrayList<>();
        for (int id = 1; id <= quorums.voters(); id++) {
            members.add(new Member(id, "node-" + id + ":1", zone(id)));
        }
        return Membership.of(members)
                .withQuorums(deciding().phase1(), deciding().phase2());
    }

    /** {@return a node's timing settings; the protocol itself uses the ticks of {@link #parameters}} */
    Timing timing() {
        Duration tick = Duration.ofNanos(TICK_MICROS * 1_000L);
        return Timing.defaults()
                .withTick(tick)
                .withHeartbeat(tick.multipliedBy(parameters.heartbeatTicks()))
                .withElectionTimeout(tick.multipliedBy(parameters.electionTicks()))
                .withCallDeadline(tick.multipliedBy(40L * parameters.electionTicks()))
                .withLease(Duration.ofNanos(parameters.leaseNanos()));
    }

    /**
     * {@return whether some reads are leaderless or have bounded staleness} The decision is made in the same way as
     * {@link #hasLeadershipTransfers}.
     */
    boolean readsAnywhere() {
        long seed = parameters.jitterSeed();
        return (seed < 0 || seed > RECORDED_MAX) && new SplittableRandom(Long.rotateLeft(seed, 29)).nextInt(4) == 0;
    }

    /** {@return the consistency for a query, which is never weaker than linearizable} */
    Consistency consistency(long call) {
        if (call % 3 == 0 && readsAnywhere()) {
            return Consistency.QUORUM;
        }
        return parameters.leaseNanos() > 0 && call % 4 != 0 ? Consistency.LEASE : Consistency.LINEARIZABLE;
    }

    Configuration configuration() {
        return new Configuration(
                deciding(),
                IntStream.rangeClosed(1, quorums.voters())
                        .mapToObj(node -> new Voter(node, 0, zone(node)))
                        .toList());
    }

    /** {@return the smallest number n such that any n running nodes form both a phase-1 and a phase-2 quorum} */
    int needed() {
        if (!drew(Fault.ZONES)) {
            return Math.max(quorums.phase1(), quorums.phase2());
        }
        Configuration initialMembers = configuration();
        int missing = 0; // the size of the largest set that lacks a quorum
        for (long some = 0; some < 1L << initialMembers.size(); some++) {
            if (!initialMembers.isPhase1Quorum(some) || !initialMembers.isPhase2Quorum(some)) {
                missing = Math.max(missing, Long.bitCount(some));
            }
        }
        return missing + 1;
    }
}
