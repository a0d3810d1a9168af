package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Aims some of a run's faults at the leader, in addition to the random strikes. Each of these strikes leads to a
 * situation that needs several steps in the right order. Times are in microseconds. Owned by the simulation's thread.
 */
final class AimedStrikes {

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final NodeChaos chaos;
    private final SimulatedNetwork network;
    private final SplittableRandom schedule;
    private final List<Fault> faults;
    private final long election;

    AimedStrikes(NodeSimulation simulation, Swarm swarm, NodeChaos chaos) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.chaos = chaos;
        this.network = simulation.network();
        this.schedule = new SplittableRandom(~Long.rotateLeft(swarm.parameters().jitterSeed(), 12));
        this.faults = Stream.of(Fault.LATE_MESSAGES, Fault.LEADER_UNTOLD, Fault.CLOCK_JUMP)
                .filter(fault -> swarm.drew(fault) && swarm.quorums().voters() > (fault == Fault.LEADER_UNTOLD ? 2 : 1))
                .toList();
        this.election = (long) swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
    }

    /** Schedules the first strike soon after the first election, so that it also fits into a short run. */
    void begin() {
        if (!faults.isEmpty()) {
            simulation.after(2 * election + leaseMicros(), this::strike);
        }
    }

    private void strike() {
        if (simulation.faultsStopped()) {
            return;
        }
        long next = 20 * election + schedule.nextLong(40 * election);
        simulation.after(next, this::strike);
        Fault fault = faults.get(schedule.nextInt(faults.size()));
        SplittableRandom random = schedule.split();
        if (chaos.beginStrike(fault)) {
            injectAtLeader(fault, random, simulation.now() + next / 2);
        }
    }

    /** Injects the fault as soon as a running leader exists, unless the deadline passes first. */
    private void injectAtLeader(Fault fault, SplittableRandom random, long deadline) {
        if (simulation.faultsStopped() || simulation.now() > deadline) {
            return;
        }
        Optional<SimulatedNode> leader = simulation.nodes().stream()
                .filter(node -> node.isLeader() && node.pausedUntil() <= simulation.now())
                .findFirst();
        if (leader.isEmpty()) {
            simulation.after(election / 2, () -> injectAtLeader(fault, random, deadline));
            return;
        }
        switch (fault) {
            case LATE_MESSAGES -> delayPromises(random);
            case LEADER_UNTOLD -> overrule(leader.get());
            case CLOCK_JUMP -> leader.get().clock().setWallClock(10_000 + random.nextInt(10_000));
            default -> throw new IllegalStateException(fault + " cannot be aimed");
        }
    }

    /**
     * Delays the leader's messages, so that an election starts, and all promises, so that the candidates time out. A
     * candidate then receives the promises for its earlier ballots, while those for its current ballot are still late.
     */
    private void delayPromises(SplittableRandom random) {
        long lasts = leaseMicros() + 5 * election + random.nextLong(2 * election);
        chaos.calmUntil(simulation.now() + lasts);
        for (SimulatedNode node : simulation.nodes()) {
            network.delay(node.id(), simulation.now() + lasts, message -> isLate(node, message));
        }
        for (int early = 1; early <= 3; early++) {
            simulation.after(lasts - early * election, network::release);
        }
    }

    private static boolean isLate(SimulatedNode receiver, Message message) {
        if (message instanceof Message.Promise promise) {
            return !receiver.isUp()
                    || !promise.ballot().isBelow(receiver.replica().ballot());
        }
        return message instanceof Message.Heartbeat || message instanceof Message.Accept;
    }

    /**
     * Lets the leader propose a command that no other node receives, and pauses it until another leader has filled that
     * slot. The other nodes then lose contact with their new leader. When the old leader resumes, their pre-votes show
     * it that it is behind, and it fetches the value that has replaced its proposal.
     */
    private void overrule(SimulatedNode leader) {
        long slot = leader.replica().slotIn();
        long deadline = simulation.now() + leaseMicros() + 8 * election;
        chaos.calmUntil(deadline);
        simulation.nodes().forEach(other -> network.cut(leader.id(), other.id()));
        simulation.after(Swarm.TICK_MICROS, () -> pauseUntilOverruled(leader, slot, deadline));
        if (simulation.clients().mayCall()) {
            simulation.clients().propose(leader, swarm.timing().callDeadline(), () -> {});
        }
    }

    private void pauseUntilOverruled(SimulatedNode leader, long slot, long deadline) {
        if (simulation.faultsStopped()) {
            return;
        }
        network.rejoin(leader.id());
        if (!leader.isLeader() || simulation.now() > deadline) {
            return;
        }
        Optional<SimulatedNode> successor = simulation.nodes().stream()
                .filter(node ->
                        node != leader && node.isLeader() && node.replica().chosenUpTo() >= slot)
                .findFirst();
        if (successor.isEmpty()) {
            leader.pauseUntil(simulation.now() + election);
            simulation.after(election - 1, () -> pauseUntilOverruled(leader, slot, deadline));
            return;
        }
        long awake = simulation.now() + leaseMicros() + 2 * election;
        Ballot ballot = leader.ledBallot();
        leader.pauseUntil(awake);
        chaos.calmUntil(awake + election);
        network.delay(leader.id(), awake + election, message -> ballot.isBelow(NodeChaos.ballotOf(message)));
        for (SimulatedNode other : simulation.nodes()) {
            if (other != leader) {
                network.cut(successor.get().id(), other.id());
            }
        }
        simulation.after(awake + election - simulation.now(), () -> rejoin(successor.get()));
    }

    private void rejoin(SimulatedNode node) {
        if (!simulation.faultsStopped()) {
            network.rejoin(node.id());
        }
    }

    private long leaseMicros() {
        return swarm.parameters().leaseNanos() / 1_000;
    }
}
