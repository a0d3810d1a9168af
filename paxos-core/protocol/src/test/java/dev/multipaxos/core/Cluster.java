package dev.multipaxos.core;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.driver.Driver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded test cluster. It uses real replicas and real drivers, which hold back a replica's messages until
 * its journal records are durable. Lists simulate the network and the disks, and the test advances the clock. The
 * cluster checks the safety invariants after every event, and throws an {@link AssertionError} on a violation.
 */
final class Cluster {

    /** A message in flight, with the sender's node id and storage id. */
    record Flight(int from, long storage, int to, Message message) {
        Flight(int from, int to, Message message) {
            this(from, 0, to, message);
        }

        @Override
        public String toString() {
            return from + " → " + to + " " + message;
        }
    }

    /** One node. Its driver is null while the node is down. */
    final class Node implements Driver.Journal, Driver.Network, Driver.Application {
        final int id;
        long storage; // 0 if the test does not use storage ids.
        final List<Record> disk = new ArrayList<>(); // Records that survive a crash.
        final List<Record> cache = new ArrayList<>(); // Records that are not yet durable.
        final Set<Record> corruptRecords =
                Collections.newSetFromMap(new IdentityHashMap<>()); // Unreadable records on the disk.
        final TreeMap<Long, Value> snapshot = new TreeMap<>(); // The slots that the latest snapshot covers.
        final TreeMap<Long, Value> executed = new TreeMap<>();
        final Map<Long, Long> readyReads = new HashMap<>();
        final List<Long> refusedReads = new ArrayList<>();

        @Nullable
        Driver driver;

        long recordsBefore; // The number of records on the disk at the last start.
        long lastExecuted;
        Ballot durablePromise = Ballot.ZERO;
        long durableChosenUpTo;

        Node(int id) {
            this.id = id;
        }

        Driver driver() {
            if (driver == null) {
                throw new IllegalStateException("node " + id + " is down");
            }
            return driver;
        }

        Replica replica() {
            return driver().replica();
        }

        void start() {
            executed.clear();
            executed.putAll(snapshot);
            lastExecuted = snapshot.size();
            recordsBefore = disk.size();
            driver = new Driver(
                    new Replica(id, storage, configuration, parameters, replay(this::run)), this, this, this);
        }

        /** {@return the state that a restart would recover from the disk} */
        private Durable replay(Replay.Execute execute) {
            Replay replay = new Replay(snapshot.size(), 0, register(snapshot.size()), execute);
            Ballot promisedAfter = Ballot.ZERO;
            long first = 0; // The first slot of the current corrupt range.
            long last = 0;
            boolean damage = false;
            for (Record record : disk) {
                long slot = 0;
                Ballot before = promisedAfter;
                if (record instanceof Record.Promised promise) {
                    promisedAfter = promise.ballot();
                } else if (record instanceof Record.Accepted vote) {
                    promisedAfter = vote.ballot();
                    slot = vote.slot();
                } else if (record instanceof Record.Chosen choice) {
                    slot = choice.slot();
                }
                if (corruptRecords.contains(record)) {
                    first = first == 0 || (slot != 0 && slot < first) ? slot : first;
                    last = Math.max(last, slot);
                    damage = true;
                    continue;
                }
                if (damage) {
                    replay.damaged(first, last, before);
                    damage = false;
                    first = 0;
                    last = 0;
                }
                replay.record(record);
            }
            if (damage) {
                replay.damaged(first, last, promisedAfter);
            }
            return replay.finish();
        }

        /** Takes a durable snapshot of this node's state machine. */
        void takeSnapshot() {
            snapshot.putAll(executed);
        }

        void crash(int unsyncedThatSurvive) {
            write(cache.subList(0, Math.min(cache.size(), unsyncedThatSurvive)));
            cache.clear();
            driver = null;
        }

        boolean isUp() {
            return driver != null;
        }

        @Override
        public void append(Record record, Ballot promised) {
            cache.add(record);
        }

        @Override
        public void sync(long ticket) {
            if (syncAtOnce) {
                force();
            }
        }

        /** Makes the records durable, and checks that the promised ballot never decreases. */
        private void write(List<Record> records) {
            for (Record record : records) {
                if (record instanceof Record.Promised promise) {
                    check(
                            !promise.ballot().isBelow(durablePromise),
                            () -> "the promised ballot of node " + id + " decreased: " + promise);
                    durablePromise = promise.ballot();
                } else if (record instanceof Record.Accepted vote) {
                    check(
                            !vote.ballot().isBelow(durablePromise),
                            () -> "node " + id + " voted below its promise: " + vote);
                    durablePromise = vote.ballot();
                    votes.computeIfAbsent(vote.slot(), slot -> new TreeMap<>())
                            .merge(vote.ballot(), 1L << id, (one, other) -> one | other);
                    checkOneValue(vote.slot(), vote.ballot(), vote.value());
                } else if (record instanceof Record.ChosenUpTo prefix) {
                    durableChosenUpTo = Math.max(durableChosenUpTo, prefix.slot());
                } else if (record instanceof Record.Installed installed) {
                    durableChosenUpTo = Math.max(durableChosenUpTo, installed.slot());
                }
            }
            disk.addAll(records);
        }

        /** Makes all appended records durable. */
        void force() {
            write(cache);
            cache.clear();
            driver().durable(disk.size() - recordsBefore);
        }

        @Override
        public void send(int to, Message message) {
            checkSentMessage(this, message);
            Flight flight = new Flight(id, storage, to, message);
            if (!severed.test(flight)) {
                network.add(flight);
            }
        }

        @Override
        public void flush() {}

        private void run(long slot, Value value) {
            check(slot == lastExecuted + 1, () -> "node " + id + " executes slot " + slot + " after " + lastExecuted);
            lastExecuted = slot;
            executed.put(slot, value);
            if (!choices.containsKey(slot)) {
                checkChosen(slot, value);
            }
            Value first = choices.putIfAbsent(slot, value);
            if (first == null && (value instanceof Value.Reconfigure || value instanceof Value.Settled)) {
                registers.put(slot, register(slot).after(slot, value));
            }
            check(
                    first == null || first.equals(value),
                    () -> "agreement: slot " + slot + " was executed with " + first + ", node " + id + " has " + value);
            check(
                    !(value instanceof Value.Batch) || proposed.contains(value),
                    () -> "validity: no node proposed " + value);
        }

        @Override
        public void execute(long slot, Value value) {
            run(slot, value);
        }

        @Override
        public void readReady(long token, long slot) {
            readyReads.put(token, slot);
        }

        @Override
        public void readRefused(long token) {
            refusedReads.add(token);
        }

        /**
         * {@return the value of a chosen slot on the disk, or null if a record of the slot is corrupt} This method
         * behaves like {@code LogReader}.
         */
        private @Nullable Value intact(long slot) {
            Value found = null;
            for (Record record : disk) {
                Value value = record instanceof Record.Accepted vote && vote.slot() == slot
                        ? vote.value()
                        : record instanceof Record.Chosen choice && choice.slot() == slot ? choice.value() : null;
                if (value != null && corruptRecords.contains(record)) {
                    return null;
                }
                found = value == null ? found : value;
            }
            return found;
        }

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
            List<Value> values = new ArrayList<>();
            long bytes = 0;
            for (long slot = fromSlot; slot <= toSlot; slot++) {
                Value value = corruptRecords.isEmpty() ? executed.get(slot) : intact(slot);
                if (value == null) {
                    break; // This node lacks the slot too.
                }
                bytes += value.bytes();
                if (!values.isEmpty() && bytes > maxBytes) {
                    break;
                }
                values.add(value);
            }
            if (values.isEmpty()) {
                missing.put(to, id);
            }
            logReads.add(new Flight(id, id, new Message.CatchUpReply(fromSlot, values, to)));
        }
    }

    final Configuration configuration;
    final Parameters parameters;
    final List<Flight> network = new ArrayList<>();
    final TreeMap<Long, Value> choices = new TreeMap<>(); // The values that any node has executed.
    private final TreeMap<Long, Register> registers = new TreeMap<>(); // Keyed by the slot of the change.
    final List<Value> proposed = new ArrayList<>();
    Predicate<Flight> severed = flight -> false; // Matching messages are dropped when sent.
    boolean syncAtOnce = true;
    boolean executeAtOnce = true;
    long stepsMax = 100_000; // Far more steps than a test of a single rule needs.
    boolean checkQuorums; // Must be false if the test fabricates messages.

    private long steps;
    private final TreeMap<Integer, Node> nodes = new TreeMap<>();
    private final List<Flight> logReads = new ArrayList<>();
    private final Map<Integer, Integer> missing = new TreeMap<>(); // Who has asked whom for a slot that is corrupt.
    private final TreeMap<Long, TreeMap<Ballot, Value>> proposals = new TreeMap<>();
    private final TreeMap<Long, TreeMap<Ballot, Long>> votes = new TreeMap<>(); // Durable votes, with one bit per node.

    Cluster(Configuration configuration, Parameters parameters) {
        this.configuration = configuration;
        this.parameters = parameters;
        registers.put(0L, Register.founded(configuration));
        for (int i = 0; i < configuration.size(); i++) {
            Node node = new Node(configuration.member(i));
            nodes.put(node.id, node);
            node.start();
        }
    }

    static Cluster of(int... members) {
        return new Cluster(Configuration.majority(members), Parameters.DEFAULT);
    }

    static Value value(String text) {
        return new Value.Batch(0, Bytes.utf8(text));
    }

    Node node(int id) {
        Node node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("no node " + id);
        }
        return node;
    }

    /** Starts a node on an empty disk. */
    Node join(int id, long storage) {
        Node node = new Node(id);
        node.storage = storage;
        nodes.put(id, node);
        node.start();
        return node;
    }

    /** {@return the membership state as of a slot that some node has executed} */
    Register register(long upTo) {
        return registers.floorEntry(upTo).getValue();
    }

    /** {@return the configuration that applies to a slot} Some node must have executed the preceding slot. */
    private Configuration deciding(long slot) {
        return register(slot - 1).at(slot, parameters.alpha());
    }

    /** Puts the given node in place of the node that has the same id. The two nodes have different disks. */
    void put(Node node) {
        nodes.put(node.id, node);
    }

    /** {@return a copy of the current list of nodes} */
    List<Node> all() {
        return List.copyOf(nodes.values());
    }

    Iterable<Node> nodes() {
        return nodes.values();
    }

    Replica replica(int id) {
        return node(id).replica();
    }

    /** Passes one input to a node and processes all its local consequences. */
    void step(int id, Input input) {
        check(
                ++steps <= stepsMax,
                () -> "step limit exceeded: the group never became idle or never reached the expected state");
        Driver driver = node(id).driver();
        driver.handle(input);
        driver.endTurn();
        settleNode(node(id));
        checkCleared(driver.replica());
    }

    /**
     * Checks that a slot is cleared (dropped from memory) only after every initial member has durably recorded the slot
     * as chosen. Removed members are not checked. Neither are members that join later, because they fetch the cleared
     * slots from their peers.
     */
    private void checkCleared(Replica replica) {
        for (Node node : nodes.values()) {
            check(
                    replica.clearedUpTo() <= node.durableChosenUpTo
                            || !configuration.contains(node.id)
                            || !register(Long.MAX_VALUE).isMember(node.id),
                    () -> replica + " cleared up to " + replica.clearedUpTo() + ", but node " + node.id + " holds only "
                            + node.durableChosenUpTo);
        }
    }

    /** Passes completed executions and log reads to the node until none are pending. */
    private void settleNode(Node node) {
        while (true) {
            if (executeAtOnce && node.replica().slotOut() <= node.lastExecuted) {
                node.driver().handle(new Input.Executed(node.lastExecuted));
            } else if (!logReads.isEmpty()) {
                Message.CatchUpReply read =
                        (Message.CatchUpReply) logReads.remove(0).message();
                node.driver().handle(new Input.LogRead((int) read.chosenUpTo(), read.fromSlot(), read.values()));
            } else {
                break;
            }
            node.driver().endTurn();
        }
    }

    void propose(int id, String text) {
        Value value = value(text);
        proposed.add(value);
        step(id, new Input.Propose(value));
    }

    void tick(int id) {
        step(id, new Input.Tick());
    }

    /**
     * Runs the given number of rounds. Each round ticks every running node and delivers all resulting messages in
     * order.
     */
    void tickAll(int times) {
        for (int i = 0; i < times; i++) {
            for (Node node : nodes.values()) {
                if (node.isUp()) {
                    tick(node.id);
                }
            }
            settle();
        }
    }

    /** Syncs a node's disk and releases the messages that were waiting for the sync. */
    void force(int id) {
        node(id).force();
        node(id).driver().endTurn();
        settleNode(node(id));
    }

    /** Delivers one message from any position in the queue. The message is lost if the receiver is down. */
    void deliver(Flight flight) {
        network.remove(flight);
        if (node(flight.to()).isUp()) {
            step(flight.to(), new Input.Received(flight.from(), flight.storage(), flight.message()));
        }
    }

    /** Delivers matching messages, including newly sent ones, until no matching message is left. */
    int deliverAll(Predicate<Flight> which) {
        int delivered = 0;
        for (int i = 0; i < network.size(); ) {
            Flight flight = network.get(i);
            if (which.test(flight)) {
                deliver(flight);
                delivered++;
                i = 0;
            } else {
                i++;
            }
        }
        return delivered;
    }

    int settle() {
        return deliverAll(flight -> true);
    }

    /**
     * Delivers all messages, except that a message is dropped if the receiver has no memory for it. The runtime drops
     * such messages too.
     */
    void settleWithinMemory() {
        while (!network.isEmpty()) {
            Flight flight = network.get(0);
            if (node(flight.to()).isUp() && replica(flight.to()).isTooFullFor(flight.message())) {
                network.remove(0);
            } else {
                deliver(flight);
            }
        }
    }

    int drop(Predicate<Flight> which) {
        int before = network.size();
        network.removeIf(which);
        return before - network.size();
    }

    void crash(int id) {
        node(id).crash(0);
    }

    /** Makes the matching records on a node's disk unreadable. The node must be down. */
    void damage(int id, Predicate<Record> which) {
        node(id).disk.stream().filter(which).forEach(node(id).corruptRecords::add);
    }

    /**
     * Takes a snapshot of one node's executed slots and installs it durably on another node. That node's state machine
     * is then restored from the snapshot.
     */
    void install(int id, int from, long upTo) {
        Node node = node(id);
        node.snapshot.putAll(node(from).executed.headMap(upTo, true));
        node.durableChosenUpTo =
                Math.max(node.durableChosenUpTo, upTo); // The snapshot covers these slots regardless of the journal.
        if (node.lastExecuted < upTo) {
            node.executed.putAll(node.snapshot);
            node.lastExecuted = upTo;
        }
        step(id, new Input.Installed(upTo, register(upTo)));
    }

    /** Like the runtime, sends a snapshot to each node that has asked for a slot that the sender could not read. */
    void sendSnapshots() {
        Map<Integer, Integer> senders = new TreeMap<>(missing);
        missing.clear();
        senders.forEach((to, from) -> {
            if (node(to).isUp() && node(from).isUp() && node(from).lastExecuted > node(to).lastExecuted) {
                install(to, from, node(from).lastExecuted);
            }
        });
    }

    void restart(int id) {
        node(id).start();
    }

    /** Makes a node the leader by ticking it until it campaigns. The other nodes do not campaign. */
    void elect(int id) {
        for (Node node : nodes.values()) { // Followers of a live leader would reject the pre-vote.
            for (int i = 0; node.isUp() && node.id != id && i < parameters.electionTicks() && i >= 0; i++) {
                if (node.replica().leader() == 0 || node.replica().isLeader()) {
                    break;
                }
                tick(node.id);
            }
        }
        drop(flight -> flight.from() != id && flight.message() instanceof Message.PreVote);
        for (int i = 0; i < 4 * parameters.electionTicks() && !replica(id).isLeader(); i++) {
            tick(id);
            deliverAll(flight -> flight.from() == id || flight.to() == id);
        }
        check(replica(id).isLeader(), () -> "node " + id + " was not elected");
    }

    /** Checks, at the time when a node sends a message, that the node's durable state justifies the message. */
    private void checkSentMessage(Node node, Message message) {
        if (message instanceof Accept accept) {
            checkOneValue(accept.slot(), accept.ballot(), accept.value());
        } else if (message instanceof Message.Accepted accepted) {
            accepted.slots()
                    .forEachWithin(
                            1,
                            Long.MAX_VALUE - 1,
                            slot -> check(
                                    (votes(slot, accepted.ballot()) & 1L << node.id) != 0,
                                    () -> "node " + node.id + " reports a vote for slot " + slot + " at "
                                            + accepted.ballot() + ", but the vote is not on its disk"));
        } else if (message instanceof Message.Promise promise) {
            checkPromised(node, promise.ballot());
        } else if (message instanceof Message.Prepare prepare) {
            checkPromised(node, prepare.ballot());
        } else if (message instanceof Message.Holds holds) {
            check(
                    holds.upTo() <= node.durableChosenUpTo,
                    () -> "node " + node.id + " reports that it holds slots up to " + holds.upTo()
                            + ", but its disk holds slots up to " + node.durableChosenUpTo);
            check(
                    node.corruptRecords.isEmpty()
                            || holds.upTo() <= node.replay((slot, value) -> {}).executed(),
                    () -> "node " + node.id + " reports that it holds slots up to " + holds.upTo()
                            + ", but a restart would not recover all of them");
        }
    }

    private long votes(long slot, Ballot ballot) {
        TreeMap<Ballot, Long> ballots = votes.get(slot);
        return ballots == null ? 0 : ballots.getOrDefault(ballot, 0L);
    }

    private void checkOneValue(long slot, Ballot ballot, Value value) {
        Value first = proposals.computeIfAbsent(slot, key -> new TreeMap<>()).putIfAbsent(ballot, value);
        check(
                first == null || first.equals(value),
                () -> "one value per slot and ballot: slot " + slot + " at " + ballot + " is " + first + " and "
                        + value);
    }

    /** Checks that an executed value was chosen: a phase-2 quorum must have durably accepted it at one ballot. */
    private void checkChosen(long slot, Value value) {
        if (!checkQuorums) {
            return;
        }
        TreeMap<Ballot, Value> proposed = proposals.getOrDefault(slot, new TreeMap<>());
        Configuration deciding = deciding(slot);
        check(
                proposed.entrySet().stream()
                        .anyMatch(at -> at.getValue().equals(value)
                                && deciding.isPhase2Quorum(of(deciding, votes(slot, at.getKey())))),
                () -> "slot " + slot + " is executed with " + value + ", but no phase-2 quorum has it on its disks");
    }

    /** Converts a bit set of node ids to a bit set of member indexes in the given configuration. */
    private static long of(Configuration deciding, long nodes) {
        long members = 0;
        for (Voter voter : deciding.voters()) {
            members |= (nodes & 1L << voter.node()) == 0 ? 0 : deciding.bit(voter.node());
        }
        return members;
    }

    private static void checkPromised(Node node, Ballot ballot) {
        check(
                !node.durablePromise.isBelow(ballot),
                () -> "node " + node.id + " sent ballot " + ballot + ", but its durable promise is "
                        + node.durablePromise);
    }

    /** Builds the message only on failure, because the searches run these checks millions of times. */
    static void check(boolean holds, Supplier<String> failureMessage) {
        if (!holds) {
            throw new AssertionError(failureMessage.get());
        }
    }
}
