package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Exposes a running cluster to the state of another cluster that was bootstrapped with the same configuration. The
 * other cluster's log is shorter or longer than that of the targeted node.
 */
final class ForeignStateFaults {

    private static final long JOINER_STORAGE = 0x0ddba11;
    private static final int JOINER_ROUNDS = 8;

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final int joinerId;

    ForeignStateFaults(NodeSimulation simulation, Swarm swarm) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.joinerId = swarm.nodes() + 1;
    }

    /** {@return whether the id is that of the fake joining node in {@link #connectJoiner}} */
    boolean isJoiner(int id) {
        return id == joinerId;
    }

    void strike(Fault fault, SimulatedNode node, SplittableRandom random) {
        if (!node.isUp() || node.impostor() != null || node.pausedUntil() > simulation.now()) {
            return;
        }
        int own = (int) node.machine().slot();
        List<Value> log =
                log(random.nextBoolean() ? own + 1 + random.nextInt(50) : 1 + random.nextInt(own + 1), node, random);
        IsolatedNode other = new IsolatedNode(swarm, node.clock(), random);
        if (fault == Fault.FOREIGN_STORE) {
            startOnStore(node, other, log, random);
        } else if (fault == Fault.FOREIGN_DIRECTORY) {
            connectDirectory(node, other, log, random);
        } else {
            connectJoiner(node, log, random.split());
        }
    }

    private static List<Value> log(int slots, SimulatedNode node, SplittableRandom random) {
        List<Value> log = new ArrayList<>();
        log.add(opening(node, random));
        while (log.size() < slots) {
            log.add(Value.NO_OP);
        }
        return log;
    }

    private static Value opening(SimulatedNode node, SplittableRandom random) {
        Command open = new Command(Command.Kind.OPEN, random.nextLong(), 0, 0, Bytes.EMPTY);
        return new Value.Batch(node.clock().currentTimeMillis(), Commands.encode(List.of(open)));
    }

    /**
     * Starts a node whose state machine store belongs to the other cluster. That node is either a copy of the given
     * member or a joining node with an empty disk.
     */
    private void startOnStore(SimulatedNode node, IsolatedNode other, List<Value> log, SplittableRandom random) {
        boolean joins = random.nextBoolean();
        boolean isBound = !joins || random.nextBoolean();
        Bytes bootstrapRecord = node.bootstrapRecord();
        ForeignStore store = new ForeignStore(
                log,
                swarm.sessions(),
                isBound ? random.nextLong() | 1 : 0,
                BootstrapConfigCodec.clusterId(bootstrapRecord));
        SimulatedDisk disk = joins ? new SimulatedDisk("empty") : node.disk().copy();
        try {
            other.start(joins ? joinerId : node.id(), bootstrapRecord, node.upgrades(), disk, store);
        } catch (IOException | StorageRefused e) {
            boolean isNamed = e instanceof StorageException failure && failure.code() == StorageException.Code.FOREIGN;
            check(
                    isNamed || (!joins && node.countsAsFaulty()),
                    () -> "foreign state: the start fails with an error other than FOREIGN: " + e);
            simulation.observer().hit(Situation.FOREIGN_STORE_REFUSED);
            return;
        }
        throw new AssertionError("foreign state: " + (joins ? "a joining node" : "node " + node.id())
                + " starts on the store of another cluster, at slot " + log.size());
    }

    /**
     * Connects a member or a joining node that uses a data directory from the other cluster. The directory holds no
     * record of any peer, so only the log in the directory shows which cluster it belongs to.
     */
    private void connectDirectory(SimulatedNode node, IsolatedNode other, List<Value> log, SplittableRandom random) {
        int id = 1 + random.nextInt(joinerId);
        if (id == node.id() || !node.machine().hasOpenedSession()) {
            return;
        }
        SimulatedDisk disk = new SimulatedDisk("foreign");
        Bytes hello;
        try {
            try (FileStorage files = other.storage(disk)) {
                files.open(id, node.bootstrapRecord());
                files.replay((group, kind, slotFrom, slotTo, body) -> {});
                for (int i = 0; i < log.size(); i++) {
                    append(files, i + 1, new Record.Chosen(i + 1, log.get(i)));
                }
                append(files, 0, new Record.ChosenUpTo(log.size()));
                files.sync();
            }
            hello = other.start(id, node.bootstrapRecord(), node.upgrades(), disk, new IsolatedNode.AnyState());
        } catch (IOException e) {
            throw new AssertionError("foreign state: the other cluster's node does not start", e);
        }
        String refusal =
                node.transport().receiver().onHello(0, "another cluster", hello).refusal();
        check(
                refusal != null && refusal.contains("another cluster that was bootstrapped"),
                () -> "foreign state: " + node + " responds to node " + id + " of another cluster with: " + refusal);
        simulation.observer().hit(Situation.FOREIGN_DIRECTORY_REFUSED);
    }

    private static void append(FileStorage files, long slot, Record record) throws StorageException {
        files.append(1, RecordCodec.kind(record), slot, slot, 0, 0, RecordCodec.head(record), RecordCodec.body(record));
    }

    /**
     * Connects a joining node whose store records neither its cluster nor an instance id. It cannot check which
     * cluster the store belongs to, so the node is admitted although it holds the other cluster's state.
     */
    private void connectJoiner(SimulatedNode node, List<Value> log, SplittableRandom random) {
        Bytes bootstrapRecord = node.bootstrapRecord();
        long cluster = BootstrapConfigCodec.clusterId(bootstrapRecord);
        FeatureLevels levels =
                new FeatureLevels(FeatureLevels.KNOWN, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);
        Hello hello = new Hello.Member(
                Hello.PROTOCOL_VERSION,
                cluster,
                1,
                joinerId,
                node.id(),
                JOINER_STORAGE,
                1,
                0,
                bootstrapRecord,
                1,
                levels,
                "",
                0,
                Contact.Kind.STATE,
                0,
                "");
        node.transport().receiver().onHello(0, "a joining node", HelloCodec.encode(hello));
        node.wakeLoop();
        if (!node.isUp()) {
            node.note(Step.Kind.NOTE, () -> "has stopped during the handshake of a joining node");
            return;
        }
        Envelope envelope = new Envelope(cluster, 1, joinerId, node.id(), JOINER_STORAGE, 1, 0);
        for (int round = 1; round <= JOINER_ROUNDS; round++) {
            simulation.at(
                    simulation.now() + (long) round * Swarm.TICK_MICROS,
                    Event.Kind.MESSAGE,
                    node,
                    node.incarnationNumber(),
                    joinerId,
                    () -> claim(node, envelope, log.size(), random));
        }
    }

    /**
     * Sends the given node a message in which the sender claims to have the log up to slot {@code progress}, the end of
     * the other cluster's log. The sender is the joining node that holds that cluster's state. If the receiver trusts
     * the message, the checks of agreement, validity and liveness fail.
     */
    private void claim(SimulatedNode node, Envelope envelope, long progress, SplittableRandom random) {
        long next = node.replica().chosenUpTo() + 1;
        if (random.nextInt(3) == 0) {
            ControlMessage offer = new ControlMessage.SnapshotOffer(new ControlMessage.SnapshotId(progress, 1_000, 1));
            node.receive(
                    joinerId, SimulatedTransport.frame(PeerCodec.head(envelope, offer), PeerCodec.body(offer)), false);
            return;
        }
        Message message = random.nextBoolean()
                ? new Message.PreVote(new Ballot(1, joinerId), progress)
                : new Message.CatchUpReply(next, List.of(opening(node, random)), progress, false);
        node.receive(
                joinerId, SimulatedTransport.frame(PeerCodec.head(envelope, message), PeerCodec.body(message)), false);
    }

    /** Checks that some member has voted in each slot that the node considers chosen. */
    void checkProgress(SimulatedNode node) {
        if (!swarm.has(Fault.FOREIGN_JOINER)) {
            return;
        }
        long known = node.replica().knownUpTo();
        check(
                known == 0
                        || simulation.nodes().stream()
                                .anyMatch(member -> member.facts().lastVoted() >= known),
                () -> "foreign state: " + node + " considers slot " + known
                        + " chosen, but no member has voted for it");
    }
}
