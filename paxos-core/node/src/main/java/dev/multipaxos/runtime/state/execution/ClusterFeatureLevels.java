package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.StoreBinding;
import java.util.ArrayList;
import java.util.List;

/**
 * The feature levels that all members support, as recorded in the log. The levels are four numbers: the library's
 * level, the application's version, and the maximum sizes of a value and of a frame. They are part of the replicated
 * state and never decrease ({@code docs/internals/wire.md}). Written by the apply thread; any thread may read them.
 */
public final class ClusterFeatureLevels {

    /**
     * The key of the entry that holds the levels in a state machine's own store. The same entry also records which data
     * directory and which cluster the store belongs to.
     */
    static final Bytes KEY = Bytes.utf8(StoreBinding.KEY);

    private final int node;
    private final FeatureLevels own;
    private volatile FeatureLevels agreed = FeatureLevels.NONE;
    private FeatureLevels stored = FeatureLevels.NONE; // the levels in the state machine's own store, if it has one

    /**
     * Starts with the levels that every version supports.
     *
     * @param node this node's id, for error messages
     * @param own the levels that this node supports
     */
    public ClusterFeatureLevels(int node, FeatureLevels own) {
        this.node = node;
        this.own = own;
    }

    /** {@return the agreed levels, as far as this node has executed the log} Any thread may call this. */
    public FeatureLevels now() {
        return agreed;
    }

    /** {@return the version of the application that this node runs} */
    public int ownVersion() {
        return own.version();
    }

    /**
     * Raises the levels. The new levels come from the log, a snapshot, the state machine's own store or the bootstrap
     * configuration.
     *
     * @param where the source of the levels, for the error message
     * @param levels the levels that all members support from that point in the log on
     * @throws IllegalStateException if this node does not support the levels, and so must not execute later slots
     */
    public void raise(String where, FeatureLevels levels) {
        check(where, levels);
        agreed = agreed.raisedTo(levels);
    }

    /**
     * Checks that this node supports the data that it is about to read.
     *
     * @param where the source of the data, for the error message
     * @param needed the levels that the data requires
     * @throws IllegalStateException if this node does not support them
     */
    public void check(String where, FeatureLevels needed) {
        if (!own.covers(needed)) {
            throw new IllegalStateException("node " + node + " " + lack(own, needed) + ". " + where
                    + " requires this, and the cluster never downgrades; no data is lost");
        }
    }

    /** {@return whether this node supports the given levels} Any thread may call this. */
    public boolean canRead(FeatureLevels needed) {
        return own.covers(needed);
    }

    /**
     * {@return a description of the levels that this node lacks, as in {@link #lack(FeatureLevels, FeatureLevels)}} Any
     * thread may call this.
     */
    public String lack(FeatureLevels needed) {
        return lack(own, needed);
    }

    /** Raises the levels to the values that a command specifies, like {@link #raise(String, FeatureLevels)}. */
    void raise(long slot, Bytes payload) {
        try {
            raise("Slot " + slot + " of the log", FeatureLevels.decode(payload));
        } catch (WireException e) {
            throw new IllegalStateException("slot " + slot + " is chosen, but its levels cannot be read", e);
        }
    }

    /**
     * Describes the levels that a node lacks, and the remedy.
     *
     * @param own the levels that the node supports; at least one of them is lower than required
     * @param needed the required levels
     * @return the end of a sentence whose subject is the node
     */
    public static String lack(FeatureLevels own, FeatureLevels needed) {
        List<String> lacks = new ArrayList<>();
        if (own.version() < needed.version()) {
            lacks.add("runs version " + own.version() + " of the application, but the cluster has moved to version "
                    + needed.version() + ": start it with version " + needed.version() + " or a later one");
        }
        if (own.level() < needed.level()) {
            lacks.add("runs a version of the library that supports level " + own.level()
                    + ", but the cluster has moved to level " + needed.level()
                    + ": start it with the library of the other members, or a later one");
        }
        limit(lacks, "valueBytes", own.valueBytes(), needed.valueBytes());
        limit(lacks, "frameBytes", own.frameBytes(), needed.frameBytes());
        return String.join("; it ", lacks);
    }

    private static void limit(List<String> lacks, String name, int own, int needed) {
        if (own < needed) {
            lacks.add("runs with Limits." + name + " " + (own == 0 ? "as set at bootstrap" : own)
                    + ", but the cluster has moved to " + needed + ": start it with " + needed + " or more");
        }
    }

    // ---- in a state machine's own store

    /** Restores the levels from a store's entries, and returns the remaining entries. */
    List<DurableStateMachine.Entry> restore(List<DurableStateMachine.Entry> entries) throws WireException {
        List<DurableStateMachine.Entry> others = new ArrayList<>(entries.size());
        for (DurableStateMachine.Entry entry : entries) {
            Bytes value = entry.value();
            if (value != null && entry.key().equals(KEY)) {
                raise("The state machine's own store", FeatureLevels.decode(value));
                stored = agreed;
            } else {
                others.add(entry);
            }
        }
        return others;
    }

    /** {@return whether the store holds the current levels} */
    boolean areStored() {
        return stored.equals(agreed);
    }

    /** Adds the levels to the entries to be stored, unless the store already holds the current levels. */
    List<DurableStateMachine.Entry> with(List<DurableStateMachine.Entry> changed) {
        if (areStored()) {
            return changed;
        }
        stored = agreed;
        List<DurableStateMachine.Entry> all = new ArrayList<>(changed);
        all.add(new DurableStateMachine.Entry(KEY, agreed.encode()));
        return all;
    }

    /** Records that the store is being replaced, so the levels must be written again. */
    void forgetStored() {
        stored = FeatureLevels.NONE;
    }
}
