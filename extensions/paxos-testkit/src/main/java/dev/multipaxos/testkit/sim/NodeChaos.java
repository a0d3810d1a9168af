package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Injects faults into standalone nodes. */
final class NodeChaos extends Chaos<SimulatedNode> {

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
            Fault.FOREIGN_JOINER,
            Fault.LEADER_RETURNS);

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final SimulatedNetwork network;
    // A separate generator, so that leadership transfers do not affect other random choices.
    private final SplittableRandom transferRandom;

    NodeChaos(NodeSimulation simulation, Swarm swarm, SimulationConfig config, SplittableRandom random) {
        super(simulation, swarm, SCHEDULED_FAULTS, config, random);
        this.simulation = simulation;
        this.swarm = swarm;
        this.network = simulation.network();
        this.transferRandom = new SplittableRandom(swarm.parameters().jitterSeed());
        limitLinks((long) swarm.parameters().heartbeatTicks() * Swarm.TICK_MICROS);
        if (swarm.has(Fault.HAND_OVER)) {
            scheduleTransfer();
        }
        if (swarm.aimsFaults()) {
            new AimedStrikes(simulation, swarm, this).begin();
        }
    }

    @Override
    boolean isLeader(SimulatedNode node) {
        return node.isLeader();
    }

    @Override
    int initialMemberCount() {
        return swarm.quorums().voters();
    }

    @Override
    void inject(Fault fault, SimulatedNode node) {
        switch (fault) {
            case LEADER_UNTOLD -> hideNewBallotFromLeader(node);
            case LATE_VOTER -> delayVoter(node);
            case LATE_GRANTS -> delayGrants();
            case LEADER_RETURNS -> returnLeadership(node);
            case ROT, LOST_WRITE, MISDIRECTED_WRITE -> damage(fault, node);
            case WIPED_DISK -> simulation.impostorFaults().wipe(node);
            case OLD_DISK -> simulation.impostorFaults().restoreOldCopy(node, random().split());
            case TWIN -> simulation.impostorFaults().startTwin(node, random().split());
            case FOREIGN_STORE, FOREIGN_DIRECTORY, FOREIGN_JOINER ->
                simulation.foreignState().strike(fault, node, random());
            case NEW_MEMBERS -> simulation.changes().strike(node, random());
            default -> super.inject(fault, node);
        }
    }

    private void scheduleTransfer() {
        simulation.after(1 + transferRandom.nextInt(4 * swarm.chaosMicros()), this::transferLeadership);
    }

    private void transferLeadership() {
        if (simulation.faultsStopped()) {
            return;
        }
        scheduleTransfer();
        int to = transferRandom.nextInt(1 + swarm.quorums().voters());
        for (SimulatedNode node : simulation.nodes()) {
            if (node.isLeader()) {
                simulation.observer().struck(Fault.HAND_OVER);
                CompletableFuture<Integer> unused = node.transferLeadership(to);
            }
        }
    }

    private void returnLeadership(SimulatedNode interim) {
        boolean holdsUpApply = random().nextBoolean();
        simulation.nodes().stream()
                .filter(SimulatedNode::isLeader)
                .findFirst()
                .ifPresent(leader -> new ReturningLeader(simulation, leader, holdsUpApply, 4L * election())
                        .begin(interim == leader ? 0 : interim.id()));
    }

    private void hideNewBallotFromLeader(SimulatedNode witness) {
        int election = swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        long asleep = (3L + random().nextInt(6)) * election;
        long othersLost = asleep - random().nextInt(3 * election);
        simulation.nodes().stream().filter(SimulatedNode::isLeader).findFirst().ifPresent(leader -> {
            leader.pauseUntil(simulation.now() + asleep);
            network.delay(
                    leader.id(),
                    simulation.now() + asleep + 2L * election,
                    message -> leader.ledBallot().isBelow(ballotOf(message)));
            simulation.after(othersLost, () -> {
                for (SimulatedNode later : simulation.nodes()) {
                    if (later != leader && later.isLeader() && !simulation.faultsStopped()) {
                        network.cut(later.id(), witness.id());
                    }
                }
            });
        });
    }

    /**
     * Pauses the leader, and sometimes also delays the lease grants that the other nodes send to it. A grant may then
     * have expired by the time that the leader handles it. The granting nodes may restart during the pause.
     */
    private void delayGrants() {
        long heartbeat = (long) swarm.parameters().heartbeatTicks() * Swarm.TICK_MICROS;
        long election = (long) swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        long awake = heartbeat + random().nextInt((int) heartbeat);
        long asleep = (2L + random().nextInt(5)) * election;
        boolean late = random().nextBoolean();
        boolean startedAgain = random().nextBoolean();
        simulation.nodes().stream().filter(SimulatedNode::isLeader).findFirst().ifPresent(leader -> {
            if (late) {
                network.delay(leader.id(), simulation.now() + awake + 1, Message.HeartbeatAck.class::isInstance);
            }
            simulation.after(awake, () -> {
                if (simulation.faultsStopped()) {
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
        long lasts = (3L + random().nextInt(6)) * election;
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
    static Ballot ballotOf(Message message) {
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
     * Corrupts a disk, either immediately or in one of its next writes. If corrupting another disk would leave too many
     * disks corrupt, this method picks a disk that is already corrupt. Often the node then loses power, so that it
     * encounters the corruption when it restarts. No disk is corrupted until bootstrap is complete, because bootstrap
     * needs more nodes than normal operation does.
     */
    private void damage(Fault fault, SimulatedNode drawn) {
        boolean bootstrapped = simulation.nodes().stream().allMatch(SimulatedNode::isConfirmed);
        Stream.concat(Stream.of(drawn), simulation.nodes().stream())
                .filter(node -> bootstrapped && node.impostor() == null && !node.isGone() && mayBeDamaged(node))
                .findFirst()
                .ifPresent(node -> damageOf(fault, node));
    }

    boolean mayBeDamaged(SimulatedNode node) {
        long others = simulation.nodes().stream()
                .filter(other -> other != node && other.countsAsFaulty())
                .count();
        return swarm.unbounded() || others < swarm.quorums().voters() - swarm.needed();
    }

    private void damageOf(Fault fault, SimulatedNode node) {
        if (fault == Fault.ROT) {
            rot(node);
        } else {
            SplittableRandom itsRandom = random().split();
            boolean misdirects = fault == Fault.MISDIRECTED_WRITE;
            if (random().nextBoolean()) {
                holdBackVotes();
                node.work().atNextVote(() -> {
                    node.disk().loseNextWrite(itsRandom, misdirects);
                    node.disk().losePowerWhenMarked();
                });
                return;
            }
            node.disk().loseNextWrite(itsRandom, misdirects);
        }
        if (random().nextBoolean()) {
            simulation.after(duration(), () -> {
                if (!simulation.faultsStopped()) {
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

    /** Returns a random duration between one microsecond and ten election timeouts. */
    @Override
    long duration() {
        return 1L + random().nextInt(10 * swarm.parameters().electionTicks() * Swarm.TICK_MICROS);
    }
}
