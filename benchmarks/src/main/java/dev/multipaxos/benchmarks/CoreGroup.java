package dev.multipaxos.benchmarks;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.loop.Driver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A group of replicas, all running on the caller's thread. Each replica has a {@link Driver}, which connects it to the
 * journal and the network. The journal stores no data and reports every write as durable immediately. The network is a
 * queue. Only the cost of the protocol remains.
 */
public final class CoreGroup {

    /**
     * The number of slots that are proposed between two ticks. A tick is the protocol's unit of time. At 10 ms per
     * tick, this number corresponds to 6,400 slots per second.
     */
    private static final int SLOTS_PER_TICK = 64;

    private static final int TICKS_TO_ELECT = 1_000;

    private record Parcel(int from, int to, Message message) {}

    private final List<Node> nodes = new ArrayList<>(); // Node n is at index n - 1.
    private final ArrayDeque<Parcel> network = new ArrayDeque<>();
    private Node leader;
    private int slotsSinceTick;

    /**
     * Bootstraps a group and waits until it has a leader.
     *
     * @param size the number of members
     */
    public CoreGroup(int size) {
        this(size, Parameters.DEFAULT);
    }

    /**
     * Bootstraps a group with custom parameters.
     *
     * @param size the number of members
     * @param parameters the protocol parameters
     */
    public CoreGroup(int size, Parameters parameters) {
        Configuration configuration =
                Configuration.majority(IntStream.rangeClosed(1, size).toArray());
        for (int node = 1; node <= size; node++) {
            nodes.add(new Node(node, configuration, parameters));
        }
        leader = nodes.get(0);
        for (int tick = 0; !isSettled() && tick < TICKS_TO_ELECT; tick++) {
            tick();
        }
        if (!isSettled()) {
            throw new IllegalStateException("no leader after " + TICKS_TO_ELECT + " ticks");
        }
    }

    private boolean isSettled() {
        for (Node node : nodes) {
            if (node.driver.replica().openSlots() > 0) {
                leader = node;
                return true;
            }
        }
        return false;
    }

    /**
     * Proposes values in one turn (one iteration of the event loop), and then delivers messages until none are left.
     * All values are then chosen and executed.
     *
     * @param value the value to propose in each slot
     * @param slots the number of slots
     * @return the last slot that the leader has executed
     */
    long propose(Value value, int slots) {
        for (int i = 0; i < slots; i++) {
            leader.driver.handle(new Input.Propose(value));
        }
        settle();
        slotsSinceTick += slots;
        while (slotsSinceTick >= SLOTS_PER_TICK) {
            slotsSinceTick -= SLOTS_PER_TICK;
            tick();
        }
        return leader.executed;
    }

    /** {@return the leader's driver, for submitting inputs before {@link #settle}} */
    public Driver leader() {
        return leader.driver;
    }

    /**
     * Ends the leader's turn, which flushes its outgoing messages, and then delivers messages until none are left.
     *
     * @return the last slot that the leader has executed
     */
    public long settle() {
        leader.endTurn();
        deliverAll();
        return leader.executed;
    }

    /** Returns the last slot that each node has executed. */
    List<Long> executed() {
        return nodes.stream().map(node -> node.executed).toList();
    }

    /** Advances every node by one tick. */
    void tick() {
        for (Node node : nodes) {
            node.driver.handle(new Input.Tick());
            node.endTurn();
        }
        deliverAll();
    }

    private void deliverAll() {
        while (!network.isEmpty()) {
            // Consecutive messages for the same node are handled in one turn, just as a real node handles all messages
            // in its input queue in one turn.
            int to = network.getFirst().to();
            Node node = nodes.get(to - 1);
            for (Parcel next = network.peek(); next != null && next.to() == to; next = network.peek()) {
                network.remove();
                node.driver.handle(new Input.Received(next.from(), next.message()));
            }
            node.endTurn();
        }
    }

    private final class Node implements Driver.Journal, Driver.Network, Driver.Application {
        private final int id;
        private final Driver driver;
        private long executed; // The last slot that the no-op state machine has executed.
        private long reported; // The last executed slot that was reported to the replica.

        Node(int id, Configuration configuration, Parameters parameters) {
            this.id = id;
            Replica replica = new Replica(id, configuration, parameters, Durable.EMPTY);
            this.driver = new Driver(replica, this, this, this);
        }

        void endTurn() {
            driver.endTurn();
            if (reported < executed) {
                reported = executed;
                driver.handle(new Input.Executed(executed));
                driver.endTurn();
            }
        }

        @Override
        public void append(Record record, Ballot promised) {
            // Records are discarded.
        }

        @Override
        public void sync(long ticket) {
            driver.durable(ticket);
        }

        @Override
        public void send(int to, Message message) {
            network.add(new Parcel(id, to, message));
        }

        @Override
        public void flush() {
            // Messages are already in the queue.
        }

        @Override
        public void execute(long slot, Value value) {
            executed = slot;
        }

        @Override
        public void readReady(long token, long slot) {
            throw new IllegalStateException("this benchmark issues no reads");
        }

        @Override
        public void readRefused(long token) {
            throw new IllegalStateException("this benchmark issues no reads");
        }

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
            throw new IllegalStateException(
                    "unexpected journal read: no messages are lost, so no replica can lag that far");
        }
    }
}
