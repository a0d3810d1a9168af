package dev.multipaxos.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the voters of each slot, based on the membership changes that have been read from the log so far. This class
 * also assigns each node a local index, called its member index ({@code docs/internals/membership.md} §2). A set of
 * nodes is a {@code long} with one bit per index. The initial members get their indexes in ascending order of id. An
 * index belongs to one node with one storage id. Before an index is reassigned, all state that was recorded for its
 * previous node, such as votes and promises, is discarded.
 */
final class Members {

    /**
     * The complete state as an immutable value.
     *
     * @param register the membership state after the last slot that was read from the log
     * @param readUpTo the last slot that was read
     * @param nodes the node at each member index
     * @param storages for each member index, the sender's storage id in the last message that {@link Members#admits}
     *     accepted, or 0 if there was no such message
     * @param retentionTicks for each non-member, the ticks until its index expires unless another message arrives from
     *     that node
     * @param earlier earlier membership states, which may still be needed for slots that are in memory
     */
    record State(
            Register register,
            long readUpTo,
            List<Integer> nodes,
            List<Long> storages,
            List<Long> retentionTicks,
            List<Read> earlier)
            implements ReplicaState.Part {}

    /** A slot that changed the membership, and the membership state before that change. */
    record Read(long slot, Register register) {}

    private static final VoterSet NO_VOTERS = new VoterSet(0, new Quorums(1, 1, 1));

    private final int self;
    private final long ownStorage;
    private final int alpha;
    private final int nonMemberTicks;
    private final IntConsumer forget;
    private int[] nodes = new int[0]; // Indexed by member index.
    private long[] storages = new long[0]; // Indexed by member index.
    private final PerMember retentionTicks;

    private Register register;
    private long readUpTo;
    // Earlier membership states, oldest first. They are still needed for slots that are in memory.
    private final List<Read> earlier = new ArrayList<>();
    private VoterSet former = NO_VOTERS; // These three fields are derived from the membership state in register.
    private VoterSet present = NO_VOTERS;
    private long presentFrom;
    // See Input.ResponseTime. The driver measures this time and supplies it, so it is not part of state().
    private int responseTicks;

    /**
     * Creates the tracker from the membership state at a slot.
     *
     * @param ownStorage this node's storage id, or 0 if storage ids are not checked
     * @param register the membership state as of {@code readUpTo}
     * @param readUpTo the last slot that was read
     * @param forget called with a member index when all reports from that index must be discarded
     */
    Members(int self, long ownStorage, Parameters parameters, Register register, long readUpTo, IntConsumer forget) {
        this.self = self;
        this.ownStorage = ownStorage;
        this.alpha = parameters.alpha();
        this.nonMemberTicks = 4 * parameters.electionTicks();
        this.forget = forget;
        this.register = register;
        this.readUpTo = readUpTo;
        this.retentionTicks = new PerMember(0, 0);
        follow(register);
        requireIndex(self);
    }

    private void follow(Register newRegister) {
        register = newRegister;
        Configuration before = newRegister.former();
        former = voterSet(before == null ? newRegister.members() : before);
        present = before == null ? former : voterSet(newRegister.members());
        presentFrom = before == null ? 0 : newRegister.version() + alpha;
        for (int index = 0; index < nodes.length; index++) {
            long named = newRegister.storage(nodes[index]);
            if (named != 0 && storages[index] != 0 && storages[index] != named) {
                // The node's earlier messages came from a data directory other than the one that is recorded in the
                // log.
                resetIndex(index);
            }
        }
    }

    private VoterSet voterSet(Configuration configuration) {
        long mask = 0;
        for (int i = 0; i < configuration.size(); i++) {
            mask |= 1L << requireIndex(configuration.member(i));
        }
        return new VoterSet(mask, configuration.quorums(), configuration.zones(this::bit));
    }

    /** Returns the ticks within which the members nearly always respond; 0 on a local network. */
    int responseTicks() {
        return responseTicks;
    }

    void setResponseTicks(int ticks) {
        responseTicks = Math.max(0, ticks);
    }

    // ---- member indexes

    /** Returns the member index of a node, or a negative number if it has none. */
    int memberIndexOf(int node) {
        for (int index = 0; index < nodes.length; index++) {
            if (nodes[index] == node) {
                return index;
            }
        }
        return -1;
    }

    /** Returns the set that contains only the given node, or the empty set if the node has no member index. */
    long bit(int node) {
        int index = memberIndexOf(node);
        return index < 0 ? 0 : 1L << index;
    }

    int node(int index) {
        return nodes[index];
    }

    /** Returns the number of member indexes. */
    int indexCount() {
        return nodes.length;
    }

    /**
     * Returns the member index of a node, and assigns one if necessary. Throws an exception if no index is available.
     */
    private int requireIndex(int node) {
        int index = assignIndex(node, nonMemberTicks);
        if (index < 0) {
            throw new IllegalStateException("node " + self + " cannot track node " + node + " in addition to "
                    + Arrays.toString(nodes) + ": the maximum is " + Configuration.MEMBERS_MAX + " nodes");
        }
        return index;
    }

    /**
     * Returns the member index of a node, assigning one if necessary. A non-member's index expires when that node stops
     * sending messages. If all indexes are taken, this method reuses one that expires within the given number of ticks.
     * Returns a negative number if there is no such index.
     */
    private int assignIndex(int node, int ticks) {
        int index = memberIndexOf(node);
        if (index < 0 && nodes.length < Configuration.MEMBERS_MAX) {
            index = nodes.length;
            nodes = Arrays.copyOf(nodes, index + 1);
            storages = Arrays.copyOf(storages, index + 1);
            nodes[index] = node;
        }
        for (int other = 0; index < 0 && other < nodes.length; other++) {
            if (nodes[other] != self && !register.isMember(nodes[other]) && retentionTicks.of(other) <= ticks) {
                resetIndex(other);
                nodes[other] = node;
                index = other;
            }
        }
        return index;
    }

    private void resetIndex(int index) {
        storages[index] = 0;
        retentionTicks.forget(index);
        forget.accept(index);
    }

    /**
     * Returns whether to process a node's message. The message is rejected if its storage id differs from the id that
     * the log records for the node. If the log records no storage id, the message is accepted. If an accepted message
     * carries a new storage id, the node's earlier votes, promises and other recorded state are discarded.
     */
    boolean admits(int node, long storage) {
        int index = assignIndex(node, 0);
        if (index < 0) {
            return false;
        }
        if (storage != 0 && storages[index] != storage) {
            long named = register.storage(node);
            if (named != 0 && named != storage) {
                return false;
            }
            if (storages[index] != 0) {
                resetIndex(index);
            }
            storages[index] = storage;
        }
        if (node != self && (needed() & 1L << index) == 0) {
            retentionTicks.set(index, nonMemberTicks);
        }
        return true;
    }

    /**
     * Records that a node is reachable. Members are ignored here, because a member's storage id is taken only from the
     * member's own messages.
     */
    void meet(int node, long storage) {
        if (!register.isMember(node)) {
            admits(node, storage);
        }
    }

    /** Returns the storage id that the node's accepted messages carry, or 0 if no message has been received. */
    long storage(int node) {
        int index = memberIndexOf(node);
        return node == self ? ownStorage : index < 0 ? 0 : storages[index];
    }

    void onTick() {
        for (int index = 0; index < nodes.length; index++) {
            if (retentionTicks.of(index) > 0) {
                retentionTicks.set(index, retentionTicks.of(index) - 1);
            }
        }
    }

    /** Returns the non-members that were heard from recently. */
    private long recentNonMembers() {
        return retentionTicks.atLeast(1) & ~needed();
    }

    /**
     * Returns the member indexes of the nodes to which a leader reports the log's progress. From these reports, the
     * nodes know which slots to fetch.
     */
    long audience() {
        return needed() | recentNonMembers();
    }

    // ---- membership state from the log

    Register register() {
        return register;
    }

    /** Processes a chosen value just before it is passed to the state machine. */
    void read(long slot, Value value) {
        readUpTo = slot;
        if (value instanceof Value.Reconfigure || value instanceof Value.Settled) {
            Register newRegister = register.after(slot, value);
            if (!newRegister.equals(register)) {
                earlier.add(new Read(slot, register));
                follow(newRegister);
            }
        }
    }

    /** Adopts the membership state of a snapshot that covers all slots up to the given slot. */
    void install(long slot, @Nullable Register newRegister) {
        if (slot > readUpTo) {
            readUpTo = slot;
            earlier.clear();
            if (newRegister != null) {
                follow(newRegister);
            }
        }
    }

    /**
     * Returns the membership state as of a slot. The slot must not be later than the last slot that was read, or
     * earlier than the slots in memory.
     */
    Register register(long upTo) {
        for (Read before : earlier) {
            if (upTo < before.slot()) {
                return before.register();
            }
        }
        return register;
    }

    /** Called when all slots up to the given slot have been evicted from memory. */
    void dropUpTo(long slot) {
        while (!earlier.isEmpty() && earlier.get(0).slot() <= slot) {
            earlier.remove(0);
        }
    }

    /**
     * Returns the voters of a slot. The slot must be at most α ({@link Parameters#alpha}) slots after the last slot
     * that was read.
     */
    VoterSet of(long slot) {
        return slot < presentFrom ? former : present;
    }

    /**
     * Returns the member indexes of the current voters. Until a membership change is complete, the result also includes
     * the former voters. This node retains any data that these voters may still need.
     */
    long needed() {
        return former.mask() | present.mask();
    }

    /** Returns the newest set of voters, which might not have taken effect yet. */
    VoterSet latest() {
        return present;
    }

    /** Returns whether this node, with its current data directory, is a voter for the slot. */
    boolean decides(long slot) {
        long named = register.storage(self);
        return (of(slot).mask() & bit(self)) != 0 && (named == 0 || ownStorage == 0 || named == ownStorage);
    }

    /** Returns whether this node is the only voter for the slot. */
    boolean isAlone(long slot) {
        return of(slot).mask() == bit(self);
    }

    State state() {
        return new State(
                register,
                readUpTo,
                Arrays.stream(nodes).boxed().toList(),
                Arrays.stream(storages).boxed().toList(),
                retentionTicks.toList(),
                List.copyOf(earlier));
    }

    void restore(State state) {
        nodes = state.nodes().stream().mapToInt(Integer::intValue).toArray();
        storages = state.storages().stream().mapToLong(Long::longValue).toArray();
        retentionTicks.restore(state.retentionTicks());
        readUpTo = state.readUpTo();
        earlier.addAll(state.earlier());
        follow(state.register());
    }
}
