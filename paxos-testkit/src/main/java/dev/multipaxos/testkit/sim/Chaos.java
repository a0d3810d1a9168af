package dev.multipaxos.testkit.sim;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Injects faults at random intervals, and repairs them after a while. Only the faults that were selected for the run
 * are injected. One injection is called a <i>strike</i>.
 */
final class Chaos {

    /** The faults that are injected at a point in time. The other faults are properties of a message, disk or clock. */
    private static final List<Fault> SCHEDULED_FAULTS = List.of(
            Fault.ONE_WAY_CUT,
            Fault.PARTITION,
            Fault.CLOG,
            Fault.SWIZZLE_CLOG,
            Fault.LEADER_CUT_OFF,
            Fault.LATE_MESSAGES,
            Fault.LEADER_UNTOLD,
            Fault.LATE_VOTER,
            Fault.LATE_GRANTS,
            Fault.KILL,
            Fault.POWER_LOSS,
            Fault.POWER_LOSS_OF_ALL,
            Fault.POWER_LOSS_AT_START,
            Fault.ROLLING_RESTART,
            Fault.IO_ERROR,
            Fault.READ_ERROR,
            Fault.DISK_FULL,
            Fault.ROT,
            Fault.LOST_WRITE,
            Fault.MISDIRECTED_WRITE,
            Fault.LYING_PAGE_CACHE,
            Fault.WIPED_DISK,
            Fault.OLD_DISK,
            Fault.TWIN,
            Fault.PAUSE,
            Fault.CLOCK_JUMP,
            Fault.NEW_MEMBERS,
            Fault.FOREIGN_STORE,
            Fault.FOREIGN_DIRECTORY,
            Fault.FOREIGN_JOINER);

    private static final List<Class<? extends Message>> LATE_KINDS = List.of(
            Message.Promise.class,
            Message.Accept.class,
            Message.Accepted.class,
            Message.HeartbeatAck.class,
            Message.CatchUpReply.class,
            Message.Rejected.class);

    private final Simulation simulation;
    private final Swarm swarm;
    private final SortedSet<Integer> skipped;
    private final SplittableRandom schedule;
    private final SimulatedNetwork network;
    private final List<Fault> drawn;
    // A separate generator, so that leadership transfers do not affect other random choices.
    private final SplittableRandom transferRandom;

    // The random generator of the current strike. Each strike has its own generator, so that skipping a strike does not
    // change the other strikes.
    private SplittableRandom random;
    private int strikes;

    Chaos(
            Simulation simulation,
            Swarm swarm,
            SimulationConfig config,
            SplittableRandom random,
            SimulatedNetwork network) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.skipped = config.skipped();
        this.schedule = random;
        this.random = random;
        this.network = network;
        this.drawn = SCHEDULED_FAULTS.stream().filter(swarm::drew).toList();
        this.transferRandom = new SplittableRandom(swarm.parameters().jitterSeed());
        if (swarm.has(Fault.HAND_OVER)) {
            scheduleTransfer();
        }
    }

    private void scheduleTransfer() {
        simulation.later(1 + transferRandom.nextInt(4 * swarm.chaosMicros()), this::handOver);
    }

    private void handOver() {
        if (simulation.isCalm()) {
            return;
        }
        scheduleTransfer();
        int to = transferRandom.nextInt(1 + swarm.quorums().voters());
        for (SimulatedNode node : simulation.nodes()) {
            if (node.isLeader()) {
                simulation.observer().struck(Fault.HAND_OVER);
                node.handOver(to);
            }
        }
    }

    /** {@return the number of strikes (fault injections) so far, including skipped strikes} */
    int strikes() {
        return strikes;
    }

    /** Schedules the next strike, if any of the run's faults is injected at a point in time. */
    void plan() {
        if (!drawn.isEmpty()) {
            simulation.later(schedule.nextInt(2 * swarm.chaosMicros()), this::strike);
        }
    }

    private void strike() {
        if (simulation.isCalm()) {
            return;
        }
        plan();
        random = schedule.split();
        if (skipped.contains(++strikes)) {
            return;
        }
        if (random.nextInt(3) == 0) {
            network.heal();
        }
        Fault fault = drawn.get(random.nextInt(drawn.size()));
        SimulatedNode node = simulation.node(1 + random.nextInt(swarm.nodes()));
        if (!swarm.has(fault)) {
            return;
        }
        simulation.observer().struck(fault);
        simulation.observer().world(() -> "strike " + strikes + ": " + fault + ", node " + node.id());
        switch (fault) {
            case ONE_WAY_CUT -> network.cut(node.id(), 1 + random.nextInt(swarm.nodes()));
            case PARTITION -> partition();
            case CLOG -> network.clog(node.id(), simulation.now() + duration());
            case SWIZZLE_CLOG -> swizzle();
            case LEADER_CUT_OFF -> cutOffLeaders();
            case LATE_MESSAGES -> delayMessages(node);
            case LEADER_UNTOLD -> hideNewBallotFromLeader(node);
            case LATE_VOTER -> delayVoter(node);
            case LATE_GRANTS -> delayGrants();
            case KILL -> down(node, false);
            case POWER_LOSS -> losePower(node);
            case POWER_LOSS_OF_ALL -> losePowerEverywhere();
            case POWER_LOSS_AT_START -> losePowerAtStart(node);
            case ROLLING_RESTART -> rollingRestart();
            case IO_ERROR, LYING_PAGE_CACHE -> node.disk().failIn(random.nextInt(20));
            case READ_ERROR -> failRead(node);
            case DISK_FULL -> fillDisk(node);
            case ROT, LOST_WRITE, MISDIRECTED_WRITE -> damage(fault, node);
            case WIPED_DISK -> simulation.impostorFaults().wipe(node);
            case OLD_DISK -> simulation.impostorFaults().restoreOldCopy(node, random.split());
            case TWIN -> simulation.impostorFaults().startTwin(node, random.split());
            case FOREIGN_STORE, FOREIGN_DIRECTORY, FOREIGN_JOINER ->
                simulation.foreignState().strike(fault, node, random);
            case PAUSE -> node.pauseUntil(simulation.now() + duration());
            case CLOCK_JUMP -> node.clock().setWallClock(random.nextInt(40_000) - 20_000);
            case NEW_MEMBERS -> simulation.changes().strike(node, random);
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

    /** Returns a random duration between one microsecond and ten election timeouts. */
    private long duration() {
        return 1L + random.nextInt(10 * swarm.parameters().electionTicks() * Swarm.TICK_MICROS);
    }

    private void partition() {
        long side = random.nextLong();
        for (SimulatedNode from : simulation.nodes()) {
            for (SimulatedNode to : simulation.nodes()) {
                if ((side >> from.id() & 1) != (side >> to.id() & 1)) {
                    network.cut(from.id(), to.id());
                }
            }
        }
    }

    /**
     * Clogs the nodes one after another, which holds back their messages. Then unclogs the nodes in a different order.
     */
    private void swizzle() {
        long step = duration() / 4 + 1;
        long allClogged = simulation.now() + step * swarm.quorums().voters();
        long delay = 0;
        for (SimulatedNode node : shuffled()) {
            long until = allClogged + step * random.nextInt(swarm.quorums().voters() + 1);
            simulation.later(delay, () -> {
                if (!simulation.isCalm()) {
                    network.clog(node.id(), until);
                }
            });
            delay += step;
        }
    }

    private void cutOffLeaders() {
        boolean in = random.nextBoolean();
        boolean out = !in || random.nextBoolean();
        for (SimulatedNode leader : simulation.nodes()) {
            for (SimulatedNode other : simulation.nodes()) {
                if (leader.isLeader() && in) {
                    network.cut(other.id(), leader.id());
                }
                if (leader.isLeader() && out) {
                    network.cut(leader.id(), other.id());
                }
            }
        }
    }

    /**
     * Delays one kind of message to one node. A leader is preferred as that node, because it receives most responses.
     */
    private void delayMessages(SimulatedNode node) {
        Class<? extends Message> kind = LATE_KINDS.get(random.nextInt(LATE_KINDS.size()));
        boolean toLeader = random.nextBoolean();
        SimulatedNode receiver = simulation.nodes().stream()
                .filter(each -> toLeader && each.isLeader())
                .findFirst()
                .orElse(node);
        network.delay(receiver.id(), simulation.now() + duration(), kind::isInstance);
    }

    private void hideNewBallotFromLeader(SimulatedNode witness) {
        int election = swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        long asleep = (3L + random.nextInt(6)) * election;
        long othersLost = asleep - random.nextInt(3 * election);
        simulation.nodes().stream().filter(SimulatedNode::isLeader).findFirst().ifPresent(leader -> {
            leader.pauseUntil(simulation.now() + asleep);
            network.delay(
                    leader.id(),
                    simulation.now() + asleep + 2L * election,
                    message -> leader.ledBallot().isBelow(ballotOf(message)));
            simulation.later(othersLost, () -> {
                for (SimulatedNode later : simulation.nodes()) {
                    if (later != leader && later.isLeader() && !simulation.isCalm()) {
                        network.cut(later.id(), witness.id());
                    }
                }
            });
        });
    }

    /**
     * Delays lease grants, so that they may arrive after they have expired. The granting nodes may also restart in the
     * meantime.
     */
    private void delayGrants() {
        long heartbeat = (long) swarm.parameters().heartbeatTicks() * Swarm.TICK_MICROS;
        long election = (long) swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        long awake = heartbeat + random.nextInt((int) heartbeat);
        long asleep = (2L + random.nextInt(5)) * election;
        boolean late = random.nextBoolean();
        boolean startedAgain = random.nextBoolean();
        simulation.nodes().stream().filter(SimulatedNode::isLeader).findFirst().ifPresent(leader -> {
            if (late) {
                network.delay(leader.id(), simulation.now() + awake + 1, Message.HeartbeatAck.class::isInstance);
            }
            simulation.later(awake, () -> {
                if (simulation.isCalm()) {
                    return;
                }
                leader.pauseUntil(simulation.now() + asleep);
                for (SimulatedNode granter : simulation.nodes()) {
                    if (startedAgain && granter != leader && granter.isUp()) {
                        simulation.crash(granter, false);
                        granter.start();
                    }
                }
            });
        });
    }

    /**
     * Delays the {@code Prepare} and {@code Accept} messages to one voter, and cuts the leader off from every node
     * except that voter. The remaining nodes may choose values without the leader and the voter. The voter learns the
     * chosen values, and only then receives the delayed proposals of the old leader.
     */
    private void delayVoter(SimulatedNode voter) {
        long election = (long) swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        long lasts = (3L + random.nextInt(6)) * election;
        if (network.isDelaying() || voter.isLeader()) {
            return;
        }
        network.delay(
                voter.id(),
                simulation.now() + lasts,
                message -> message instanceof Message.Prepare || message instanceof Message.Accept);
        for (SimulatedNode leader : simulation.nodes()) {
            for (SimulatedNode other : simulation.nodes()) {
                if (leader.isLeader() && other != voter) {
                    network.cut(leader.id(), other.id());
                }
            }
        }
    }

    /** {@return the ballot in a message; a node that receives this ballot abandons all lower ballots} */
    private static Ballot ballotOf(Message message) {
        if (message instanceof Message.Prepare prepare) {
            return prepare.ballot();
        } else if (message instanceof Message.Accept accept) {
            return accept.ballot();
        } else if (message instanceof Message.Heartbeat heartbeat) {
            return heartbeat.ballot();
        } else if (message instanceof Message.Rejected rejected) {
            return rejected.promised();
        }
        return Ballot.ZERO;
    }

    /**
     * Cuts a node's power at one of three moments: immediately, during one of the node's next disk operations, or soon
     * after the node renames a file.
     */
    private void losePower(SimulatedNode node) {
        if (random.nextBoolean()) {
            down(node, true);
        } else if (node.isUp() && random.nextBoolean()) {
            node.disk().losePowerIn(random.nextInt(60));
        } else if (node.isUp()) {
            node.disk().losePowerAfterRename(random.nextInt(4));
        }
    }

    private void down(SimulatedNode node, boolean powerLost) {
        if (node.isUp()) {
            simulation.crash(node, powerLost);
            simulation.restartLater(node);
        }
    }

    /** Cuts a node's power, and cuts it again while the node is starting. */
    private void losePowerAtStart(SimulatedNode node) {
        if (node.isUp()) {
            simulation.crash(node, true);
        }
        node.disk().losePowerIn(random.nextInt(60));
        simulation.restartLater(node);
    }

    private void failRead(SimulatedNode node) {
        if (random.nextBoolean()) {
            down(node, random.nextBoolean());
        }
        node.disk().failReadIn(random.nextInt(20));
    }

    /**
     * Fills a node's disk and keeps it full for a long time. The disk may therefore still be full when the node starts,
     * or when the node creates a journal segment. The method often leaves a little free space, to test that the node
     * notices the shortage before a write fails.
     */
    private void fillDisk(SimulatedNode node) {
        if (random.nextBoolean()) {
            down(node, random.nextBoolean());
        }
        node.disk().fill(random.nextInt(swarm.segmentBytes() * (1 + random.nextInt(6))));
        simulation.later(4 * duration(), node.disk()::freeSpace);
    }

    /**
     * Corrupts a disk, either immediately or in one of its next writes. If corrupting another disk would leave too many
     * disks corrupt, this method picks a disk that is already corrupt. Often the node then loses power, so that it
     * encounters the corruption when it restarts. No disk is corrupted until bootstrap is complete, because bootstrap
     * needs more nodes than normal operation does.
     */
    private void damage(Fault fault, SimulatedNode drawn) {
        boolean founded = simulation.nodes().stream().allMatch(SimulatedNode::isConfirmed);
        Stream.concat(Stream.of(drawn), simulation.nodes().stream())
                .filter(node -> founded && node.impostor() == null && !node.isGone() && mayBeDamaged(node))
                .findFirst()
                .ifPresent(node -> damageOf(fault, node));
    }

    private boolean mayBeDamaged(SimulatedNode node) {
        long others = simulation.nodes().stream()
                .filter(other -> other != node && other.countsAsFaulty())
                .count();
        return swarm.unbounded() || others < swarm.quorums().voters() - swarm.needed();
    }

    private void damageOf(Fault fault, SimulatedNode node) {
        if (fault == Fault.ROT) {
            node.disk().rot(random);
        } else {
            SplittableRandom itsRandom = random.split();
            boolean misdirects = fault == Fault.MISDIRECTED_WRITE;
            if (random.nextBoolean()) {
                holdBackVotes();
                node.work().atNextVote(() -> {
                    node.disk().loseNextWrite(itsRandom, misdirects);
                    node.disk().losePowerWhenMarked();
                });
                return;
            }
            node.disk().loseNextWrite(itsRandom, misdirects);
        }
        if (random.nextBoolean()) {
            simulation.later(duration(), () -> {
                if (!simulation.isCalm()) {
                    down(node, true);
                }
            });
        }
    }

    /**
     * Delays the votes on their way to the leader, so that no value is chosen for a while. If a node's disk loses one
     * of its votes during that time, the node cannot know whether the vote was needed to choose a value.
     */
    private void holdBackVotes() {
        for (SimulatedNode leader : simulation.nodes()) {
            if (leader.isLeader() && !network.isDelaying()) {
                network.delay(
                        leader.id(),
                        simulation.now() + 2L * election(),
                        message -> message instanceof Message.Accepted);
            }
        }
    }

    private int election() {
        return swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
    }

    private void rollingRestart() {
        long delay = 0;
        long step = duration();
        for (SimulatedNode node : shuffled()) {
            simulation.later(delay, () -> {
                if (node.isUp() && !simulation.isCalm()) {
                    node.stop();
                    simulation.restartLater(node);
                }
            });
            delay += step;
        }
    }

    private List<SimulatedNode> shuffled() {
        List<SimulatedNode> left = new ArrayList<>(simulation.nodes());
        List<SimulatedNode> shuffled = new ArrayList<>();
        while (!left.isEmpty()) {
            shuffled.add(left.remove(random.nextInt(left.size())));
        }
        return shuffled;
    }
}
