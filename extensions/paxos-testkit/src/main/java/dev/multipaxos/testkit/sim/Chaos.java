package dev.multipaxos.testkit.sim;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;

/**
 * Injects faults at random intervals, and repairs them after a while. Only the faults that were selected for the run
 * are injected.
 *
 * @param <P> the kind of process
 */
abstract class Chaos<P extends SimulatedProcess> {

    private static final List<Class<? extends Message>> LATE_KINDS = List.of(
            Message.Promise.class,
            Message.Accept.class,
            Message.Accepted.class,
            Message.HeartbeatAck.class,
            Message.CatchUpReply.class,
            Message.Rejected.class);

    private final SimulatedCluster<P> simulation;
    private final Scenario swarm;
    private final SortedSet<Integer> skipped;
    private final SplittableRandom schedule;
    private final SimulatedNetwork network;
    private final List<Fault> drawn;
    // The random generator of the current strike. Each strike has its own generator, so that skipping a strike does not
    // change the other strikes.
    private SplittableRandom random;
    private int strikes;
    private long calmUntil; // Random strikes have no effect before this time.

    /** Whether half of the strikes of {@link Fault#ROT} delete a file. */
    boolean deletesFiles;

    /** Creates an injector for the faults that are both in {@code scheduled} and selected for the run. */
    Chaos(
            SimulatedCluster<P> simulation,
            Scenario swarm,
            List<Fault> scheduled,
            SimulationConfig config,
            SplittableRandom random) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.skipped = config.skipped();
        this.schedule = random;
        this.random = random;
        this.network = simulation.network();
        this.drawn = scheduled.stream().filter(swarm::drew).toList();
    }

    /** Limits the links in a run that clogs them; see {@link SimulatedNetwork#limitAll}. */
    final void limitLinks(long heartbeatMicros) {
        if (swarm.drew(Fault.CLOG) || swarm.drew(Fault.SWIZZLE_CLOG)) {
            SplittableRandom choice = schedule.split();
            if (swarm.has(Fault.CLOG) || swarm.has(Fault.SWIZZLE_CLOG)) {
                network.limitAll(choice, heartbeatMicros);
            }
        }
    }

    /** {@return a random duration of a fault, in microseconds} */
    abstract long duration();

    abstract boolean isLeader(P node);

    /** {@return the number of initial members} */
    abstract int initialMemberCount();

    /** {@return the random generator of the current strike} */
    final SplittableRandom random() {
        return random;
    }

    /** {@return the number of strikes so far, including skipped strikes} */
    int strikes() {
        return strikes;
    }

    /** Schedules the next strike. Does nothing if the run has no fault that is injected at a point in time. */
    void plan() {
        if (!drawn.isEmpty()) {
            simulation.after(schedule.nextInt(2 * swarm.chaosMicros()), this::strike);
        }
    }

    private void strike() {
        if (simulation.faultsStopped()) {
            return;
        }
        plan();
        random = schedule.split();
        if (skipped.contains(++strikes) || simulation.now() < calmUntil) {
            return;
        }
        if (random.nextInt(3) == 0) {
            network.heal();
        }
        Fault fault = drawn.get(random.nextInt(drawn.size()));
        P node = simulation.node(1 + random.nextInt(simulation.nodes().size()));
        if (!swarm.has(fault)) {
            return;
        }
        simulation.observer().struck(fault);
        simulation.observer().world(() -> "strike " + strikes + ": " + fault + ", node " + node.id());
        inject(fault, node);
    }

    /** Counts a strike that is not part of the random schedule, and returns whether the configuration allows it. */
    final boolean beginStrike(Fault fault) {
        if (skipped.contains(++strikes) || !swarm.has(fault)) {
            return false;
        }
        simulation.observer().struck(fault);
        simulation.observer().world(() -> "strike " + strikes + ": " + fault + ", aimed at the leader");
        return true;
    }

    /** Restores all links and suspends the random strikes, which would disturb a strike that has several steps. */
    final void calmUntil(long time) {
        network.heal();
        calmUntil = time;
    }

    /** Injects a fault that affects nodes and hosts in the same way. Subclasses add their own faults. */
    void inject(Fault fault, P node) {
        switch (fault) {
            case ONE_WAY_CUT ->
                network.cut(node.id(), 1 + random.nextInt(simulation.nodes().size()));
            case PARTITION -> partition();
            case CLOG -> network.clog(node.id(), simulation.now() + duration());
            case SWIZZLE_CLOG -> swizzle();
            case LEADER_CUT_OFF -> cutOffLeaders();
            case LATE_MESSAGES -> delayMessages(node);
            case KILL -> down(node, false);
            case POWER_LOSS -> losePower(node);
            case POWER_LOSS_OF_ALL -> losePowerEverywhere();
            case POWER_LOSS_AT_START -> losePowerAtStart(node);
            case ROLLING_RESTART -> rollingRestart();
            case IO_ERROR, LYING_PAGE_CACHE -> node.disk().failIn(random.nextInt(20));
            case READ_ERROR -> failRead(node);
            case DISK_FULL -> fillDisk(node);
            case PAUSE -> node.pauseUntil(simulation.now() + duration());
            case CLOCK_JUMP -> node.clock().setWallClock(random.nextInt(40_000) - 20_000);

            default -> throw new IllegalStateException(fault + " cannot be scheduled");
        }
    }

    /**
     * Cuts the power of all nodes. If clock jumps are enabled, the wall clocks also advance by more than the session
     * timeout.
     */
    private void losePowerEverywhere() {
        simulation.nodes().forEach(each -> down(each, true));
        if (swarm.has(Fault.CLOCK_JUMP)) {
            simulation.nodes().forEach(each -> each.clock().skip(Timing.SESSION_TIMEOUT.multipliedBy(2)));
        }
    }

    final void rot(P node) {
        if (deletesFiles && random.nextBoolean()) {
            node.disk().loseFile(random);
        } else {
            node.disk().rot(random);
        }
    }

    private void partition() {
        long side = random.nextLong();
        for (P from : simulation.nodes()) {
            for (P to : simulation.nodes()) {
                if ((side >> from.id() & 1) != (side >> to.id() & 1)) {
                    network.cut(from.id(), to.id());
                }
            }
        }
    }

    /**
     * Holds back the messages to and from each node, one node after another. Then releases the nodes in a different
     * order.
     */
    private void swizzle() {
        long step = duration() / 4 + 1;
        long allClogged = simulation.now() + step * initialMemberCount();
        long delay = 0;
        for (P node : shuffled()) {
            long until = allClogged + step * random.nextInt(initialMemberCount() + 1);
            simulation.after(delay, () -> {
                if (!simulation.faultsStopped()) {
                    network.clog(node.id(), until);
                }
            });
            delay += step;
        }
    }

    private void cutOffLeaders() {
        boolean in = random.nextBoolean();
        boolean out = !in || random.nextBoolean();
        for (P leader : simulation.nodes()) {
            for (P other : simulation.nodes()) {
                if (isLeader(leader) && in) {
                    network.cut(other.id(), leader.id());
                }
                if (isLeader(leader) && out) {
                    network.cut(leader.id(), other.id());
                }
            }
        }
    }

    /**
     * Delays one kind of message to one node. Half of the time, a leader (if there is one) is chosen instead of the
     * given node, because a leader receives most responses.
     */
    private void delayMessages(P node) {
        Class<? extends Message> kind = LATE_KINDS.get(random.nextInt(LATE_KINDS.size()));
        boolean toLeader = random.nextBoolean();
        P receiver = simulation.nodes().stream()
                .filter(each -> toLeader && isLeader(each))
                .findFirst()
                .orElse(node);
        network.delay(receiver.id(), simulation.now() + duration(), kind::isInstance);
    }

    /**
     * Cuts a node's power at one of three moments: immediately, during one of the node's next disk operations, or soon
     * after the node renames a file.
     */
    private void losePower(P node) {
        if (random.nextBoolean()) {
            down(node, true);
        } else if (node.isUp() && random.nextBoolean()) {
            node.disk().losePowerIn(random.nextInt(60));
        } else if (node.isUp()) {
            node.disk().losePowerAfterRename(random.nextInt(4));
        }
    }

    final void down(P node, boolean powerLost) {
        if (node.isUp()) {
            simulation.crash(node, powerLost);
            simulation.restartLater(node);
        }
    }

    /** Cuts a node's power, and cuts it again while the node is starting. */
    private void losePowerAtStart(P node) {
        if (node.isUp()) {
            simulation.crash(node, true);
        }
        node.disk().losePowerIn(random.nextInt(60));
        simulation.restartLater(node);
    }

    private void failRead(P node) {
        if (random.nextBoolean()) {
            down(node, random.nextBoolean());
        }
        node.disk().failReadIn(random.nextInt(20));
    }

    /**
     * Fills a node's disk and keeps it full for a long time. The disk may therefore still be full when the node starts,
     * or when the node creates a journal segment. The method often leaves a little free space, to test whether the node
     * notices the shortage before any write fails.
     */
    private void fillDisk(P node) {
        if (random.nextBoolean()) {
            down(node, random.nextBoolean());
        }
        node.disk().fill(random.nextInt(swarm.segmentBytes() * (1 + random.nextInt(6))));
        simulation.after(4 * duration(), node.disk()::freeSpace);
    }

    private void rollingRestart() {
        long delay = 0;
        long step = duration();
        for (P node : shuffled()) {
            simulation.after(delay, () -> {
                if (node.isUp() && !simulation.faultsStopped()) {
                    node.stop();
                    simulation.restartLater(node);
                }
            });
            delay += step;
        }
    }

    private List<P> shuffled() {
        List<P> left = new ArrayList<>(simulation.nodes());
        List<P> shuffled = new ArrayList<>();
        while (!left.isEmpty()) {
            shuffled.add(left.remove(random.nextInt(left.size())));
        }
        return shuffled;
    }
}
