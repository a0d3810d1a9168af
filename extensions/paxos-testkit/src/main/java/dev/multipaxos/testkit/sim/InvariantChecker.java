package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Checks the invariants of a simulated cluster in which each node runs one consensus group. The checker sees all nodes
 * at once, but only through the events reported to it: durable records, messages, proposals and executions. The rules
 * of the protocol itself are in {@link ConsensusChecker}.
 */
final class InvariantChecker {

    private static final int PLACE_BITS = 20; // the bits that hold the index of a command in its slot

    private final ConsensusChecker consensus;
    private final Map<Integer, Long> executedBy = new HashMap<>(); // by node, across its restarts
    private final Map<Long, Long> hashes = new HashMap<>(); // by slot: the hash of all results up to that slot
    private final Map<Long, Bytes> commands = new HashMap<>(); // submitted commands, by call id
    private final Map<Long, Long> places = new HashMap<>(); // where commands were executed, by the call's id
    // For each read, by call id: the last slot that any node had executed when the read was submitted.
    private final Map<Long, Long> reads = new HashMap<>();

    private final ChecksumCheck checksums = new ChecksumCheck();
    private final Load<?, ?> load;
    private final SessionModel sessions;
    private final ObservedLevels levels;

    InvariantChecker(Configuration initialMembers, int alpha, SessionRules rules, Load<?, ?> load, Observer observer) {
        this.levels = new ObservedLevels(
                initialMembers.nodes(), initialMembers.hasZones() ? FeatureLevels.ZONES : FeatureLevels.NONE, observer);
        this.consensus = new ConsensusChecker(initialMembers, alpha, levels::proposed);
        this.sessions = new SessionModel(rules);
        this.load = load;
    }

    ConsensusChecker consensus() {
        return consensus;
    }

    /** {@return the longest prefix that any node has executed} */
    long executed() {
        return consensus.chosenUpTo();
    }

    ChecksumCheck checksums() {
        return checksums;
    }

    SessionModel sessions() {
        return sessions;
    }

    ObservedLevels levels() {
        return levels;
    }

    /** {@return the membership according to the longest executed prefix} */
    Register members() {
        return consensus.members(executed());
    }

    /** {@return whether these nodes form both quorums of the members, and during a change of the former members} */
    boolean formQuorums(Set<Integer> nodes) {
        Configuration former = members().former();
        return consensus.formQuorums(nodes, members().members())
                && (former == null || consensus.formQuorums(nodes, former));
    }

    // ---- clients ----

    /** Records a submitted command. Every command has a unique id. */
    void recordCommand(long id, Bytes command) {
        commands.put(id, command);
    }

    void recordRead(long id) {
        reads.put(id, executed());
    }

    /** Checks that a linearizable read sees every slot that was executed before the read was submitted. */
    void read(int node, long id, long slot) {
        long before = reads.getOrDefault(id, 0L);
        check(
                slot >= before,
                () -> "linearizable reads: node " + node + " reads the state at slot " + slot + ", but slot " + before
                        + " was executed before the read was submitted");
        load.read(id, slot);
    }

    /** Checks that a command is executed at exactly one log position, which is the same on all nodes. */
    void executed(int node, long id, long slot, int index) {
        long place = slot << PLACE_BITS | index;
        Long first = places.putIfAbsent(id, place);
        check(
                first == null || first == place,
                () -> "exactly once: node " + node + " executes call " + id + " in slot " + slot + ", index " + index
                        + "; it was executed in slot " + (first >> PLACE_BITS));
        if (first == null) {
            load.executed(id, slot, index);
        }
    }

    private void checkValid(Value value) {
        if (value instanceof Value.Batch batch) {
            try {
                Commands.forEach(batch.commands(), command -> {
                    if (command.kind() == Command.Kind.APPLY) {
                        Bytes payload = command.payload();
                        check(
                                payload.length() >= Long.BYTES
                                        && load.admissions().allows(payload, commands.get(Load.id(payload))),
                                () -> "validity: no client submitted, or no leader admitted, " + command);
                    }
                });
            } catch (WireException e) {
                throw new AssertionError("validity: the batch cannot be decoded into commands: " + value, e);
            }
        }
    }

    // ---- messages ----

    /** Checks that a message is consistent with its sender's disk at the time of sending. */
    void checkSent(DurableFacts facts, Message message) {
        consensus.checkSent(facts, message);
        if (message instanceof Message.Holds holds) {
            check(
                    holds.upTo() <= Math.max(facts.chosenUpTo(), facts.trimmedUpTo()) // trimmed slots are chosen too
                            || facts.snapshots().covers(holds.upTo()),
                    () -> "durable before sent: node " + facts.node() + " sends " + message
                            + ", but its disk records slots as chosen only up to " + facts.chosenUpTo());
            long missing = facts.firstMissing(holds.upTo());
            check(
                    missing == 0,
                    () -> "durable before sent: node " + facts.node() + " sends " + message
                            + ", but its disk has no value for slot " + missing + "; snapshot on disk: "
                            + facts.snapshots());
            long done = executedBy.getOrDefault(facts.node(), 0L);
            check(
                    holds.upTo() <= done,
                    () -> "executed before reported: node " + facts.node() + " sends " + message
                            + ", but has executed only up to slot " + done);
        }
    }

    // ---- snapshots ----

    /**
     * Checks a complete snapshot that is about to become durable. The snapshot was either taken locally or received
     * from a peer.
     */
    void snapshot(int node, SnapshotStore.Id id, Bytes content) {
        String subject = "node " + node + " persists";
        try (InputStream in = new ByteArrayInputStream(content.toArray())) {
            SnapshotPart.Header header = SnapshotCodec.readHeader(in);
            check(
                    header.slot() == id.slot() && header.slot() <= executed(),
                    () -> "snapshots: " + subject + " " + id + ", whose header is " + header + "; " + executed()
                            + " slots were executed");
            for (int i = 0; i < header.configurations(); i++) {
                SnapshotCodec.readConfiguration(in);
            }
            levels.checkSnapshot(subject, header);
            Register due = consensus.members(id.slot());
            check(
                    due.equals(header.register()) || (due.version() == 0 && header.register() == null),
                    () -> "snapshots: " + subject + " " + header + "; expected members " + due);
            sessions.checkSnapshot(subject, header, in);
            ObservedMachine.State state = ObservedMachine.State.read(in);
            checkHash(subject + " a snapshot", id.slot(), state.hash());
            checksums.snapshot(node, content);
        } catch (IOException e) {
            throw new AssertionError("snapshots: " + subject + " " + id + ", which cannot be read: " + e, e);
        }
    }

    /** Checks the state that a node restored from a snapshot. */
    void restored(int node, long number, long hash) {
        executedBy.merge(node, number, Math::max);
        checkHash("node " + node + " restores a snapshot", number, hash);
    }

    /** {@return the hash of all results up to an executed slot} */
    long hash(long number) {
        return hashes.getOrDefault(number, 0L);
    }

    private void checkHash(String subject, long number, long hash) {
        check(
                number > 0 && number <= executed() && hash(number) == hash,
                () -> "snapshots: " + subject + " of slot " + number + " with state " + Long.toHexString(hash)
                        + "; expected "
                        + (number <= executed()
                                ? Long.toHexString(hash(number))
                                : "none, because the slot is not executed"));
    }

    // ---- execution ----

    /** Checks a value that a node considers chosen and is about to execute. */
    void chosen(int node, long slot, Value value) {
        boolean isFirst = slot > executed();
        if (isFirst) {
            checkValid(value);
        }
        consensus.executes(node, slot, value);
        if (isFirst) {
            sessions.chosen(value);
            levels.chosen(slot, value);
        }
    }

    /** Checks that all nodes reach the same state after executing a slot. */
    void executed(int node, long number, long hash) {
        executedBy.merge(node, number, Math::max);
        long first = hashes.computeIfAbsent(number, none -> hash);
        check(
                first == hash,
                () -> "equal prefixes: the state of node " + node + " after slot " + number + " is "
                        + Long.toHexString(hash) + ", elsewhere it is " + Long.toHexString(first));
    }
}
