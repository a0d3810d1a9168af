package dev.multipaxos.runtime.execution;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.List;

/**
 * What all members can read, as the log says: a part of what is replicated, which only rises ({@code docs/guide/upgrading.md}). Changed by the
 * thread that executes, read by any.
 */
public final class AgreedLevels {

    /** The key of the entry in a state machine's own store, which also holds the store's binding. */
    static final Bytes KEY = Bytes.utf8("v");

    private final int node;
    private final Levels own;
    private volatile Levels agreed = Levels.NONE;
    private Levels stored = Levels.NONE; // in the state machine's own store, if it has one

    /**
     * Begins with what every version can read.
     *
     * @param node this node, for the text
     * @param own what this node can read
     */
    public AgreedLevels(int node, Levels own) {
        this.node = node;
        this.own = own;
    }

    /** {@return what all members can read, as far as this node has executed the log; any thread} */
    public Levels now() {
        return agreed;
    }

    /**
     * The log says so, or a snapshot, the state machine's own store, or what the cluster was founded with.
     *
     * @param where for the text
     * @param levels what all members can read from there on
     * @throws IllegalStateException if this node cannot, and must not execute what follows
     */
    public void raise(String where, Levels levels) {
        check(where, levels);
        agreed = agreed.raisedTo(levels);
    }

    /**
     * Checks what this node is about to read.
     *
     * @param where for the text
     * @param needed what it needs
     * @throws IllegalStateException if this node can read less
     */
    public void check(String where, Levels needed) {
        if (!own.covers(needed)) {
            throw new IllegalStateException("node " + node + " " + lack(own, needed) + ". " + where
                    + " says so, and the cluster never goes back behind it; nothing is lost");
        }
    }

    /** {@return whether this node can read what needs so much; any thread} */
    public boolean canRead(Levels needed) {
        return own.covers(needed);
    }

    /** {@return what this node lacks to read that, as {@link #lack(Levels, Levels)}; any thread} */
    public String lack(Levels needed) {
        return lack(own, needed);
    }

    /** As {@link #raise(String, Levels)}, for what a command says. */
    void raise(long slot, Bytes payload) {
        try {
            raise("Slot " + slot + " of the log", Levels.decode(payload));
        } catch (WireException e) {
            throw new IllegalStateException("slot " + slot + " is chosen, but its levels cannot be read", e);
        }
    }

    /**
     * Says what somebody lacks, and what to do about it.
     *
     * @param own what he can read; not all that is needed
     * @param needed what he should
     * @return the end of a sentence that begins with his name
     */
    public static String lack(Levels own, Levels needed) {
        List<String> lacks = new ArrayList<>();
        if (own.version() < needed.version()) {
            lacks.add("runs version " + own.version() + " of the application, and the cluster has gone on to version "
                    + needed.version() + ": start it with version " + needed.version() + " or a later one");
        }
        if (own.level() < needed.level()) {
            lacks.add("runs a version of the library that knows level " + own.level()
                    + ", and the cluster has gone on to level " + needed.level()
                    + ": start it with the library of the other members, or a later one");
        }
        limit(lacks, "valueBytes", own.valueBytes(), needed.valueBytes());
        limit(lacks, "frameBytes", own.frameBytes(), needed.frameBytes());
        return String.join("; it ", lacks);
    }

    private static void limit(List<String> lacks, String name, int own, int needed) {
        if (own < needed) {
            lacks.add("runs with Limits." + name + " " + (own == 0 ? "as the cluster was founded" : own)
                    + ", and the cluster has gone on to " + needed + ": start it with " + needed + " or more");
        }
    }

    // ---- in a state machine's own store

    /** Takes its own entry out of those that a store held; the others are returned. */
    List<DurableStateMachine.Entry> restore(List<DurableStateMachine.Entry> entries) throws WireException {
        List<DurableStateMachine.Entry> others = new ArrayList<>(entries.size());
        for (DurableStateMachine.Entry entry : entries) {
            Bytes value = entry.value();
            if (value != null && entry.key().equals(KEY)) {
                raise("The state machine's own store", Levels.decode(value));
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

    /** Adds what the store does not hold yet to the entries that it is given. */
    List<DurableStateMachine.Entry> with(List<DurableStateMachine.Entry> changed) {
        if (areStored()) {
            return changed;
        }
        stored = agreed;
        List<DurableStateMachine.Entry> all = new ArrayList<>(changed);
        all.add(new DurableStateMachine.Entry(KEY, agreed.encode()));
        return all;
    }

    /** A store is replaced as a whole: it holds nothing until it is given all. */
    void forgetStored() {
        stored = Levels.NONE;
    }
}
