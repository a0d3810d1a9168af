package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs random schedules of events on real replicas. Messages are lost, duplicated and reordered, and links fail. Disks
 * and state machines are slow, and crashes lose unsynced records. {@link Cluster} checks safety after every event. At
 * the end all faults are healed, and the group must choose a new value.
 *
 * <p>{@code -Drandom.seeds=N} runs N seeds, starting at {@code -Drandom.first=F}. {@code -Drandom.seed=S} runs only
 * seed S.
 */
@Tag("long")
class RandomSchedulesTest {

    private static final int EVENTS = 4_000;
    /**
     * Large enough to include seed 1560, the first seed that detects the following bug: a leader learns that a value
     * other than its own was chosen, but does not step down.
     */
    private static final long SEEDS = 1_600;

    private static final int KEPT = 200;

    @Test
    @Tag("slow")
    @Tag("search")
    void no_schedule_breaks_agreement_and_a_healed_group_makes_progress() {
        search(SEEDS, false);
    }

    @Test
    @Tag("slow")
    @Tag("search")
    void agreement_holds_if_a_host_reports_a_lost_leader_or_evicts_slots_from_memory_at_any_time() {
        search(SEEDS / 4, true);
    }

    /** The sample of the default build. */
    @Test
    void the_first_schedules_keep_agreement_on_nodes_and_on_hosts() {
        run(1, 40, false);
        run(1, 10, true);
    }

    private static void search(long usualSeeds, boolean isHosted) {
        Long only = Long.getLong("random.seed");
        long seeds = only == null ? Long.getLong("random.seeds", usualSeeds) : 1;
        long first = only == null ? Long.getLong("random.first", 1) : only;
        run(first, seeds, isHosted);
    }

    private static void run(long first, long seeds, boolean isHosted) {
        long choices = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                choices += new Run(seed, isHosted).run();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        if (seeds > 1) {
            assertThat(choices)
                    .as("the schedules must allow values to be chosen")
                    .isGreaterThan(seeds * 10);
        }
    }

    private static final class Run {
        final SplittableRandom random;
        // A separate generator, so that runs without leadership transfers are unaffected.
        final SplittableRandom transferRandom;
        final double transferRate;
        final boolean isHosted;
        final Cluster cluster;
        final int size;
        final int needed; // The size of the larger of the two quorums.
        final long[] executed;
        final boolean[][] cut;
        final Map<Long, Long> acknowledgedBefore = new HashMap<>();
        final double loss;
        final double crashes;
        final double cuts;
        final double slowDisk;
        final double mutes;
        final double partitionRate;
        final boolean[] onLeaderSide;
        int partitionEvents;
        final double keeps;
        final int corruptNode; // The only node whose disk corrupts records, or 0.
        boolean hasCorruption;
        final double installs;
        final Set<String> muted = new HashSet<>(); // Message types that temporarily do not reach a node.
        final List<Cluster.Flight> kept = new ArrayList<>(); // Old messages that are redelivered much later.
        int values;
        long tokens;

        Run(long seed, boolean isHosted) {
            this.isHosted = isHosted;
            random = new SplittableRandom(seed);
            transferRandom = new SplittableRandom(-seed);
            transferRate = seed % 4 == 3 ? 0.01 : 0;
            size = 1 + random.nextInt(5);
            int alpha = 1 + random.nextInt(8);
            int heartbeat = 1 + random.nextInt(4);
            Parameters parameters = new Parameters(
                    alpha,
                    2 * alpha + random.nextInt(2 * alpha),
                    heartbeat,
                    heartbeat * (2 + random.nextInt(5)),
                    random.nextInt(4) == 0 ? 0 : seed,
                    10 + 10 * random.nextInt(30),
                    1 + random.nextInt(60),
                    random.nextInt(100));
            int[] members = new int[size];
            for (int i = 0; i < size; i++) {
                members[i] = i + 1;
            }
            Quorums quorums = Quorums.majority(size);
            if (size > 1 && random.nextInt(3) == 0 && !isHosted) { // Groups on hosts use majority quorums.
                int phase2 = 1 + random.nextInt(size);
                quorums = new Quorums(size, size + 1 - phase2, phase2);
            }
            needed = Math.max(quorums.phase1(), quorums.phase2());
            cluster = new Cluster(new Configuration(quorums, members), parameters);
            cluster.checkQuorums = true;
            cluster.syncAtOnce = random.nextBoolean();
            cluster.executeAtOnce = random.nextBoolean();
            executed = new long[size + 1];
            cut = new boolean[size + 1][size + 1];
            loss = random.nextInt(3) == 0 ? random.nextDouble() * 0.3 : 0;
            crashes = random.nextInt(2) == 0 ? random.nextDouble() * 0.01 : 0;
            cuts = random.nextInt(2) == 0 ? random.nextDouble() * 0.02 : 0;
            slowDisk = random.nextDouble();
            mutes = random.nextInt(2) == 0 ? random.nextDouble() * 0.02 : 0;
            partitionRate = random.nextInt(2) == 0 ? 0.005 : 0;
            onLeaderSide = new boolean[size + 1];
            keeps = random.nextInt(2) == 0 ? random.nextDouble() * 0.3 : 0;
            boolean othersElect = size >= 3 && quorums.phase1() < size; // Otherwise lost records may be unrecoverable.
            installs = random.nextInt(3) == 0 ? 0.005 : 0;
            corruptNode = othersElect && random.nextInt(2) == 0 ? 1 + random.nextInt(size) : 0;
        }

        long run() {
            for (int i = 0; i < EVENTS; i++) {
                event();
                checkReads();
            }
            heal();
            return cluster.choices.size();
        }

        private void event() {
            if (partitionEvents > 0) {
                partitionEvents--;
                if (random.nextInt(20) == 0) {
                    redeliverOldPreVote();
                }
            } else if (random.nextDouble() < partitionRate) {
                partitionEvents = partitionLeader() ? 500 + random.nextInt(1_500) : 0;
            }
            double dice = random.nextDouble();
            int id = 1 + random.nextInt(size);
            Cluster.Node node = cluster.node(id);
            if (node.isUp() && transferRate > 0 && transferRandom.nextDouble() < transferRate) {
                cluster.step(id, new Input.HandOver(transferRandom.nextInt(size + 1)));
            }
            if (isHosted && node.isUp() && transferRandom.nextInt(20) == 0) {
                cluster.step(
                        id,
                        transferRandom.nextInt(4) == 0
                                ? new Input.LeaderLost(transferRandom.nextBoolean())
                                : new Input.Shed());
            }
            if (dice < crashes) {
                if (node.isUp()) {
                    node.crash(random.nextInt(1 + node.cache.size()));
                } else {
                    restart(id);
                }
            } else if (dice < crashes + cuts) {
                cut[id][1 + random.nextInt(size)] ^= true;
            } else if (dice < crashes + cuts + mutes) {
                mute(id);
            } else if (dice < crashes + cuts + mutes + installs) {
                install(node);
            } else if (dice < 0.60) {
                if (!kept.isEmpty() && random.nextInt(20) == 0) {
                    cluster.deliver(kept.get(random.nextInt(kept.size())));
                } else {
                    deliverOne();
                }
            } else if (!node.isUp()) {
                if (random.nextInt(50) == 0) {
                    restart(id);
                }
            } else if (dice < 0.72) {
                if (partitionEvents == 0 || !onLeaderSide[id] || random.nextInt(8) == 0) {
                    cluster.tick(id);
                }
            } else if (dice < 0.84) {
                if (random.nextDouble() > slowDisk) {
                    cluster.force(id);
                }
            } else if (dice < 0.90) {
                executeSome(node);
            } else if (dice < 0.98) {
                if (node.replica().openSlots() > 0) {
                    cluster.propose(id, "v" + values++);
                }
            } else {
                acknowledgedBefore.put(++tokens, cluster.choices.isEmpty() ? 0L : cluster.choices.lastKey());
                cluster.step(id, tokens % 2 == 0 ? new Input.Read(tokens) : new Input.QuorumRead(tokens));
            }
        }

        /** Keeps some message types from reaching one node, so that it must learn of progress from the other types. */
        private void mute(int id) {
            if (random.nextInt(3) == 0) {
                muted.clear();
            }
            List<String> kinds = new ArrayList<>(
                    List.of("Prepare", "Accept", "Accepted", "Heartbeat", "HeartbeatAck", "Rejected", "Promise"));
            for (int i = random.nextInt(5); i >= 0; i--) {
                muted.add(kinds.remove(random.nextInt(kinds.size())) + " to " + id);
            }
        }

        /**
         * Separates a leader, and possibly one follower, from the other nodes. The clocks on the leader's side of the
         * partition are slowed down. That side receives no message from the new leader, but can learn the values that
         * are chosen under the new leader. The old leader thus learns chosen values that it never proposed.
         */
        private boolean partitionLeader() {
            Arrays.fill(onLeaderSide, false);
            boolean pitched = false;
            for (Cluster.Node node : cluster.nodes()) {
                if (!pitched && node.isUp() && node.replica().isLeader()) {
                    onLeaderSide[node.id] = true;
                    onLeaderSide[1 + random.nextInt(size)] |= random.nextBoolean();
                    pitched = true;
                }
            }
            return pitched;
        }

        /**
         * Redelivers a pre-vote request of the first campaign. From the response, the partitioned leader learns how far
         * the log has been chosen.
         */
        private void redeliverOldPreVote() {
            int from = 1 + random.nextInt(size);
            int to = 1 + random.nextInt(size);
            if (onLeaderSide[from] && !onLeaderSide[to] && cluster.node(to).isUp()) {
                cluster.deliver(new Cluster.Flight(from, to, new Message.PreVote(new Ballot(1, from), 0)));
            }
        }

        private boolean crossesPartition(Cluster.Flight flight) {
            Message message = flight.message();
            return partitionEvents > 0
                    && onLeaderSide[flight.from()] != onLeaderSide[flight.to()]
                    && !(message instanceof Message.PreVote)
                    && !(message instanceof Message.PreVoteReply)
                    && !(message instanceof Message.CatchUpRequest)
                    && !(message instanceof Message.CatchUpReply);
        }

        private boolean isMuted(Cluster.Flight flight) {
            return !muted.isEmpty()
                    && muted.contains(flight.message().getClass().getSimpleName() + " to " + flight.to())
                    && random.nextInt(10) != 0;
        }

        private void restart(int id) {
            if (id == corruptNode && random.nextBoolean()) {
                corruptJournal(cluster.node(id));
            }
            cluster.restart(id);
            executed[id] = cluster.node(id).lastExecuted;
        }

        /**
         * Installs a snapshot on a node. The snapshot comes from another node or from this node's own earlier state.
         * The node may already have executed slots beyond the snapshot.
         */
        private void install(Cluster.Node node) {
            Cluster.Node from = cluster.node(1 + random.nextInt(size));
            if (node.isUp() && from.lastExecuted > node.snapshot.size()) {
                long upTo = from.lastExecuted - random.nextInt(3);
                if (upTo > node.snapshot.size()) {
                    cluster.install(node.id, from.id, upTo);
                    executed[node.id] = Math.max(
                            executed[node.id], Math.min(upTo, node.replica().slotOut() - 1));
                }
            }
        }

        /** Corrupts a range of the journal, usually near its end. */
        private void corruptJournal(Cluster.Node node) {
            int records = node.disk.size();
            int from = records - 1 - random.nextInt(1 + random.nextInt(1 + records));
            for (int i = Math.max(0, from); i < Math.min(records, from + 1 + random.nextInt(6)); i++) {
                node.corruptRecords.add(node.disk.get(i));
                hasCorruption = true;
            }
        }

        private void executeSome(Cluster.Node node) {
            if (cluster.executeAtOnce || node.lastExecuted <= executed[node.id]) {
                return;
            }
            executed[node.id] += 1 + random.nextLong(node.lastExecuted - executed[node.id]);
            cluster.step(node.id, new Input.Executed(executed[node.id]));
        }

        private void deliverOne() {
            if (cluster.network.isEmpty()) {
                return;
            }
            // Prefer the front of the queue, so that old messages do not accumulate.
            int index = random.nextInt(random.nextInt(cluster.network.size()) + 1);
            Cluster.Flight flight = cluster.network.get(index);
            if (random.nextDouble() < keeps) {
                if (kept.size() < KEPT) {
                    kept.add(flight);
                } else {
                    kept.set(random.nextInt(KEPT), flight);
                }
            }
            if (cut[flight.from()][flight.to()]
                    || crossesPartition(flight)
                    || isMuted(flight)
                    || random.nextDouble() < loss) {
                cluster.network.remove(index);
            } else if (random.nextInt(20) == 0) {
                cluster.deliver(flight);
                cluster.network.add(flight); // Deliver a duplicate later.
            } else {
                cluster.deliver(flight);
            }
        }

        private void checkReads() {
            for (Cluster.Node node : cluster.nodes()) {
                node.readyReads.forEach((token, slot) -> Cluster.check(
                        slot >= acknowledgedBefore.getOrDefault(token, 0L),
                        () -> "read " + token + " may run after slot " + slot + ", but slot "
                                + acknowledgedBefore.get(token) + " was acknowledged before it"));
                node.readyReads.clear();
                node.refusedReads.clear();
            }
        }

        /**
         * Restarts enough nodes to form a phase-1 and a phase-2 quorum. Those nodes must elect a stable leader and
         * choose a new value.
         */
        private void heal() {
            cluster.syncAtOnce = true;
            cluster.executeAtOnce = true;
            int away = hasCorruption ? 0 : random.nextInt(1 + size - needed);
            for (Cluster.Node node : cluster.nodes()) {
                if (away > 0 && random.nextInt(size) < size - needed) {
                    away--;
                    if (node.isUp()) {
                        node.crash(random.nextInt(1 + node.cache.size()));
                    }
                    continue;
                }
                if (!node.isUp()) {
                    cluster.restart(node.id);
                }
                cluster.force(node.id);
            }
            cluster.settle();
            tickLive(60 * cluster.parameters.electionTicks());
            List<Integer> leaders = new ArrayList<>();
            for (Cluster.Node node : cluster.nodes()) {
                if (node.isUp() && node.replica().isLeader()) {
                    leaders.add(node.id);
                }
            }
            assertThat(leaders)
                    .as("leaders of a healed group: %s", cluster.nodes())
                    .hasSize(1);
            int leader = leaders.get(0);
            Ballot ballot = cluster.replica(leader).ballot();
            cluster.propose(leader, "last");
            acknowledgedBefore.put(++tokens, cluster.choices.isEmpty() ? 0L : cluster.choices.lastKey());
            cluster.step(leader, new Input.Read(tokens));
            cluster.settle();
            cluster.tickAll(10 * cluster.parameters.electionTicks());
            assertThat(cluster.replica(leader).ballot())
                    .as("a leader that reaches all running nodes keeps its ballot")
                    .isEqualTo(ballot);
            assertThat(cluster.node(leader).readyReads)
                    .as("a leader serves reads")
                    .containsKey(tokens);
            checkReads();
            for (Cluster.Node node : cluster.nodes()) {
                if (node.isUp()) {
                    assertThat(node.executed).as("node %d", node.id).isEqualTo(cluster.choices);
                    assertThat(node.executed.lastEntry().getValue()).isEqualTo(Cluster.value("last"));
                    assertThat(node.replica().isAtRest())
                            .as("node %d is quiescent", node.id)
                            .isTrue();
                }
            }
        }

        /**
         * Ticks the running nodes. With equal timeouts candidates could tie indefinitely, so a run without jitter skips
         * ticks at random.
         */
        private void tickLive(int times) {
            for (int i = 0; i < times; i++) {
                for (Cluster.Node node : cluster.nodes()) {
                    if (node.isUp() && (cluster.parameters.jitterSeed() != 0 || random.nextBoolean())) {
                        cluster.tick(node.id);
                    }
                }
                cluster.sendSnapshots();
                cluster.settle();
            }
        }
    }
}
