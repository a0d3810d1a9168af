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
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs random schedules with arbitrary membership changes. Meanwhile, messages are lost, nodes crash, disks are slow,
 * and removed nodes keep sending messages. Some node ids are also used by two processes, which are called twins. {@link
 * Cluster} checks safety after every event, using the configuration that applies to each slot. At the end all faults
 * are healed, and the remaining members must choose a new value.
 *
 * <p>{@code -Dchanging.seeds=N} runs N seeds, starting at {@code -Dchanging.first=F}. {@code -Dchanging.seed=S} runs
 * only seed S.
 */
@Tag("long")
@Tag("slow")
@Tag("search")
class ChangingMembersTest {

    private static final int EVENTS = 4_000;
    private static final long SEEDS = 400;
    private static final int NODES_MAX = 9;
    private static final long TICK_NANOS = 1_000;

    @Test
    void random_membership_changes_preserve_agreement() {
        run(false);
    }

    @Test
    void random_membership_changes_with_zones_preserve_agreement() {
        run(true);
    }

    private static void run(boolean zones) {
        Long only = Long.getLong("changing.seed");
        long seeds = only == null ? Long.getLong("changing.seeds", SEEDS) : 1;
        long first = only == null ? Long.getLong("changing.first", 1) : only;
        long choices = 0;
        long changes = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            Run run = new Run(seed, zones);
            try {
                choices += run.run();
                changes += run.cluster.register(Long.MAX_VALUE).changes().size();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        assertThat(choices).as("the schedules must allow values to be chosen").isGreaterThan(seeds * 10);
        assertThat(changes).as("the schedules must allow membership changes").isGreaterThan(seeds);
    }

    private static final class Run {
        final SplittableRandom random;
        final boolean zones; // If true, most changes assign random zones, and quorums count zones.
        final Cluster cluster;
        final int founders;
        final Map<Integer, Cluster.Node> inactiveTwins = new HashMap<>(); // The inactive twin of each duplicated node.
        final Set<Integer> deletedNodes = new HashSet<>(); // Removed nodes whose disks have been deleted.
        final Map<Long, Long> acknowledgedBefore = new HashMap<>();
        final double loss;
        final double crashes;
        final double cuts;
        final double changes;
        final double twins;
        final double slowDisk;
        final boolean[][] cut = new boolean[NODES_MAX + 1][NODES_MAX + 1];
        final double transferRate;
        int nodes;
        long now;
        int values;
        long tokens;
        long settled; // The version of the last complete change that was checked.

        Run(long seed, boolean zones) {
            this.zones = zones;
            random = new SplittableRandom(seed);
            founders = 1 + random.nextInt(4);
            int alpha = 1 + random.nextInt(6);
            int heartbeat = 1 + random.nextInt(4);
            Parameters parameters = new Parameters(
                    alpha,
                    2 * alpha + random.nextInt(2 * alpha),
                    heartbeat,
                    heartbeat * (2 + random.nextInt(5)),
                    seed,
                    10 + 10 * random.nextInt(30),
                    1 + random.nextInt(60),
                    random.nextInt(100));
            if (random.nextBoolean()) {
                long lease = (2L + random.nextInt(6)) * heartbeat * TICK_NANOS;
                parameters = parameters.withLease(lease, lease);
            }
            int[] members = new int[founders];
            for (int i = 0; i < founders; i++) {
                members[i] = i + 1;
            }
            nodes = founders;
            cluster = new Cluster(Configuration.majority(members), parameters);
            cluster.checkQuorums = true;
            for (Cluster.Node node : cluster.nodes()) {
                node.storage = 100L * node.id;
                restart(node.id);
            }
            cluster.syncAtOnce = random.nextBoolean();
            loss = random.nextInt(3) == 0 ? random.nextDouble() * 0.2 : 0;
            crashes = random.nextInt(2) == 0 ? random.nextDouble() * 0.01 : 0;
            cuts = random.nextInt(2) == 0 ? random.nextDouble() * 0.02 : 0;
            changes = 0.005 + random.nextDouble() * 0.02;
            twins = random.nextInt(2) == 0 ? 0.003 : 0;
            slowDisk = random.nextDouble();
            transferRate = random.nextBoolean() ? 0.01 : 0;
        }

        long run() {
            for (int i = 0; i < EVENTS; i++) {
                event();
                checkReads();
                checkSettled();
            }
            heal();
            return cluster.choices.size();
        }

        private void event() {
            double dice = random.nextDouble();
            int id = 1 + random.nextInt(nodes);
            Cluster.Node node = cluster.node(id);
            if (deletedNodes.contains(id)) {
                return;
            } else if (dice < crashes) {
                if (node.isUp()) {
                    node.crash(random.nextInt(1 + node.cache.size()));
                } else {
                    restart(id);
                }
            } else if (dice < crashes + cuts) {
                cut[id][1 + random.nextInt(nodes)] ^= true;
            } else if (dice < crashes + cuts + changes) {
                change(node);
            } else if (node.isUp() && isReleased(node) && random.nextInt(100) == 0) {
                node.crash(0);
                deletedNodes.add(id);
            } else if (dice < crashes + cuts + changes + twins) {
                switchToTwin(node);
            } else if (node.isUp() && random.nextDouble() < transferRate) {
                cluster.step(id, new Input.HandOver(random.nextInt(nodes + 1)));
            } else if (dice < 0.65) {
                deliverOne();
            } else if (!node.isUp()) {
                if (random.nextInt(50) == 0) {
                    restart(id);
                }
            } else if (dice < 0.78) {
                now += random.nextLong(2 * TICK_NANOS / nodes);
                tick(id);
            } else if (dice < 0.88) {
                if (random.nextDouble() > slowDisk) {
                    cluster.force(id);
                }
            } else if (dice < 0.98) {
                if (node.replica().openSlots() > 0) {
                    cluster.propose(id, "v" + values++);
                }
            } else {
                acknowledgedBefore.put(++tokens, cluster.choices.isEmpty() ? 0L : cluster.choices.lastKey());
                cluster.step(id, tokens % 2 == 0 ? new Input.Read(tokens) : new Input.QuorumRead(tokens));
            }
        }

        private void tick(int id) {
            cluster.step(id, new Input.Now(now));
            cluster.tick(id);
        }

        /**
         * Restarts a node. The node makes no promise until all leases that it granted before the crash have expired.
         */
        private void restart(int id) {
            cluster.restart(id);
            long lease = cluster.parameters.leaseNanos();
            cluster.step(id, new Input.Now(now));
            cluster.step(id, new Input.AwaitLeases(lease));
            cluster.step(id, new Input.MayGrantLeases(lease));
        }

        /**
         * Requests a change whose new membership is a random set of current members and new nodes. The request uses the
         * storage ids that the leader knows.
         */
        private void change(Cluster.Node node) {
            if (!node.isUp() || !node.replica().isLeader()) {
                return;
            }
            Replica leader = node.replica();
            if (nodes < NODES_MAX && random.nextInt(3) == 0) {
                nodes++;
                cluster.join(nodes, 100L * nodes);
                restart(nodes);
                cluster.step(node.id, new Input.Met(nodes, 100L * nodes));
            }
            TreeSet<Integer> members = new TreeSet<>();
            for (int i = random.nextInt(zones ? 9 : 4); i >= 0; i--) {
                int next = 1 + random.nextInt(nodes);
                if (!leader.register().isRemoved(next) && leader.storage(next) != 0) {
                    members.add(next);
                }
            }
            if (members.isEmpty()) {
                return;
            }
            List<Voter> voters = new ArrayList<>();
            int zoned = zones && random.nextInt(8) != 0 ? 1 + random.nextInt(4) : 0;
            members.forEach(member -> voters.add(
                    new Voter(member, leader.storage(member), zoned == 0 ? "" : "zone " + random.nextInt(zoned))));
            int count = zoned == 0
                    ? voters.size()
                    : (int) voters.stream().map(Voter::zone).distinct().count();
            long base = random.nextInt(20) == 0 ? 0 : leader.register().version();
            int phase2 = 1 + random.nextInt(count);
            Quorums quorums =
                    random.nextInt(3) == 0 ? new Quorums(count, count + 1 - phase2, phase2) : Quorums.majority(count);
            cluster.step(
                    node.id,
                    new Input.Change(
                            new Value.Reconfigure(random.nextInt(1_000), base, new Configuration(quorums, voters))));
        }

        /**
         * Replaces a node with its twin, or switches back to the original node. A twin is a second process with the
         * same id and another data directory. Initial members have no twins, because the storage id of an initial
         * member is recorded at bootstrap, and its peers would reject a twin.
         */
        private void switchToTwin(Cluster.Node node) {
            if (node.id <= founders) {
                return;
            }
            node.crash(random.nextInt(1 + node.cache.size()));
            Cluster.Node other = inactiveTwins.remove(node.id);
            if (other == null) {
                cluster.join(node.id, 100L * node.id + 1);
            } else {
                cluster.put(other);
            }
            inactiveTwins.put(node.id, node);
            restart(node.id);
        }

        /**
         * {@return whether any node reports that the given node's removal is complete} An operator may then delete the
         * removed node's disk.
         */
        private boolean isReleased(Cluster.Node node) {
            for (Cluster.Node other : cluster.nodes()) {
                Register register = other.isUp() ? other.replica().register() : null;
                if (register != null && register.isSettled() && register.isRemoved(node.id)) {
                    return true;
                }
            }
            return false;
        }

        private void deliverOne() {
            if (cluster.network.isEmpty()) {
                return;
            }
            int index = random.nextInt(random.nextInt(cluster.network.size()) + 1);
            Cluster.Flight flight = cluster.network.get(index);
            if (cut[flight.from()][flight.to()] || random.nextDouble() < loss) {
                cluster.network.remove(index);
                return;
            }
            if (cluster.node(flight.to()).isUp()) {
                cluster.step(flight.to(), new Input.Now(now));
            }
            cluster.deliver(flight);
            if (random.nextInt(20) == 0) {
                cluster.network.add(flight); // Deliver a duplicate later.
            }
        }

        /**
         * Once a change is settled (complete), an operator is allowed to delete the removed members' disks. This method
         * checks that, by then, a quorum of the new members has durably stored all slots of the old configuration.
         */
        private void checkSettled() {
            Register said = cluster.register(Long.MAX_VALUE);
            if (!said.isSettled() || said.version() == settled) {
                return;
            }
            settled = said.version();
            long last = said.version() + cluster.parameters.alpha() - 1;
            long holding = 0;
            for (Voter voter : said.members().voters()) {
                Cluster.Node node = cluster.node(voter.node());
                Cluster.Node other = inactiveTwins.get(voter.node());
                Cluster.Node named = other != null && other.storage == voter.storage() ? other : node;
                holding |= named.durableChosenUpTo >= last ? said.members().bit(voter.node()) : 0;
            }
            Cluster.check(
                    said.members().isPhase2Quorum(holding),
                    () -> "the change of slot " + settled + " is settled, but too few of " + said.members()
                            + " hold slot " + last);
        }

        /**
         * Checks that enough of the current voters have granted the leader's lease. The remaining voters must be too
         * few to elect another leader before the lease expires. A node that is down counts as a grantor, because it
         * waits for leases to expire after a restart.
         */
        private void checkLease(Cluster.Node leader) {
            long until = leader.replica().leaseUntil();
            Configuration electing = cluster.register(leader.replica().chosenUpTo())
                    .at(leader.replica().chosenUpTo() + 1, cluster.parameters.alpha());
            long free = 0;
            for (Voter voter : electing.voters()) {
                Cluster.Node node = cluster.node(voter.node());
                boolean isBound = !node.isUp() || node == leader;
                if (!isBound && node.replica().state().memory().lease() instanceof Lease.State lease) {
                    isBound = lease.awaitedUntil() >= until
                            || (lease.grantedTo().node() == leader.id && lease.grantedUntil() >= until);
                }
                free |= isBound ? 0 : electing.bit(voter.node());
            }
            Cluster.check(
                    !electing.isPhase1Quorum(free),
                    () -> "node " + leader.id + " relies on a lease until " + until + ", but enough of " + electing
                            + " could elect another leader before then");
        }

        private void checkReads() {
            long acknowledged = cluster.choices.isEmpty() ? 0 : cluster.choices.lastKey();
            for (Cluster.Node node : cluster.nodes()) {
                node.readyReads.forEach((token, slot) -> Cluster.check(
                        slot >= acknowledgedBefore.getOrDefault(token, 0L),
                        () -> "read " + token + " may run after slot " + slot + ", but slot "
                                + acknowledgedBefore.get(token) + " was acknowledged before it"));
                node.readyReads.clear();
                node.refusedReads.clear();
                Cluster.check(
                        !node.isUp()
                                || node.replica().leaseUntil() <= now
                                || node.replica().chosenUpTo() >= acknowledged,
                        () -> "node " + node.id + " may serve lease reads, but has not learned acknowledged slot "
                                + acknowledged);
                if (node.isUp() && node.replica().leaseUntil() > now) {
                    checkLease(node);
                }
            }
        }

        /** Heals all faults. The current members must then elect a stable leader and choose a new value. */
        private void heal() {
            cluster.syncAtOnce = true;
            for (boolean[] row : cut) {
                Arrays.fill(row, false);
            }
            for (Cluster.Node node : cluster.all()) {
                if (!node.isUp() && !deletedNodes.contains(node.id)) {
                    restart(node.id);
                }
                if (node.isUp()) {
                    cluster.force(node.id);
                }
            }
            do {
                cluster.settle();
                for (Cluster.Node node : runningNodes()) { // Every node knows an address of every other node.
                    for (Cluster.Node other : runningNodes()) {
                        cluster.step(node.id, new Input.Met(other.id, other.storage));
                    }
                }
                tickAll(100);
            } while (endTwins());
            List<Integer> leaders = new ArrayList<>();
            for (Cluster.Node node : runningNodes()) {
                if (node.replica().isLeader()) {
                    leaders.add(node.id);
                }
            }
            assertThat(leaders)
                    .as("leaders of a healed group: %s", cluster.register(Long.MAX_VALUE))
                    .hasSize(1);
            int leader = leaders.get(0);
            Register register = cluster.register(Long.MAX_VALUE);
            assertThat(register.isSettled()).as("%s", register).isTrue();
            assertThat(register.isMember(leader)).as("%s", register).isTrue();
            cluster.propose(leader, "last");
            cluster.settle();
            tickAll(10);
            for (Cluster.Node node : cluster.all()) {
                if (register.isMember(node.id)) {
                    assertThat(node.executed).as("node %d", node.id).isEqualTo(cluster.choices);
                    assertThat(node.executed.lastEntry().getValue()).isEqualTo(Cluster.value("last"));
                }
            }
        }

        private List<Cluster.Node> runningNodes() {
            return cluster.all().stream().filter(Cluster.Node::isUp).toList();
        }

        /**
         * Stops every node whose storage id differs from the storage id in the log, and starts that node's twin
         * instead.
         */
        private boolean endTwins() {
            Register register = cluster.register(Long.MAX_VALUE);
            boolean found = false;
            for (Cluster.Node node : runningNodes()) {
                if (register.storage(node.id) != 0 && register.storage(node.id) != node.storage) {
                    switchToTwin(node);
                    found = true;
                }
            }
            return found;
        }

        private void tickAll(int elections) {
            for (int i = 0; i < elections * cluster.parameters.electionTicks(); i++) {
                now += TICK_NANOS;
                for (Cluster.Node node : cluster.all()) {
                    if (node.isUp()) {
                        tick(node.id);
                    }
                }
                cluster.settle();
            }
        }
    }
}
