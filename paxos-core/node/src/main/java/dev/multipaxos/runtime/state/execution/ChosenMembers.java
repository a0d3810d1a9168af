package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The membership as of the last executed slot. The membership is part of the replicated state. Like the sessions, it is
 * stored in snapshots and in a durable state machine's own store. Written by the apply thread; any thread may read it.
 */
public final class ChosenMembers {

    /**
     * The key of the membership entry in a state machine's own store. The entry does not exist until the first
     * membership change.
     */
    private static final Bytes KEY = Bytes.utf8("m");

    private Register initial;
    private volatile Register now;
    private Register stored; // the membership in the state machine's own store, if it has one

    /** Starts with the membership of an empty log. */
    public ChosenMembers(Configuration initialMembers) {
        this.initial = Register.founded(initialMembers);
        this.now = initial;
        this.stored = initial;
    }

    /**
     * Replaces the initial members after the operator has corrected the bootstrap configuration. Such a correction is
     * possible only while the log is empty ({@code docs/decisions/0032-founded-anew-until-it-has-voted.md}).
     *
     * @param initialMembers the corrected initial members
     */
    public void replaceBootstrapConfig(Configuration initialMembers) {
        initial = Register.founded(initialMembers);
        now = initial;
        stored = initial;
    }

    /** {@return the membership as of the last executed slot} Any thread may call this. */
    public Register now() {
        return now;
    }

    /** {@return the membership to write to a snapshot; null if the membership has never changed} */
    @Nullable
    Register changed() {
        return now.version() == 0 ? null : now;
    }

    /**
     * Applies an executed value. Returns true if the value concerns the membership, even if the value had no effect.
     */
    boolean read(long slot, Value value) {
        boolean concerned = value instanceof Value.Reconfigure || value instanceof Value.Settled;
        if (concerned) {
            now = now.after(slot, value);
        }
        return concerned;
    }

    /** Restores the membership from a snapshot; null means the initial members. */
    void restore(@Nullable Register register) {
        now = register == null ? initial : register;
    }

    // ---- in a state machine's own store

    /** Restores the membership from a store's entries, and returns the remaining entries. */
    List<DurableStateMachine.Entry> restore(List<DurableStateMachine.Entry> entries) throws WireException {
        List<DurableStateMachine.Entry> others = new ArrayList<>(entries.size());
        for (DurableStateMachine.Entry entry : entries) {
            Bytes value = entry.value();
            if (value != null && entry.key().equals(KEY)) {
                now = RegisterCodec.decode(value);
                stored = now;
            } else {
                others.add(entry);
            }
        }
        return others;
    }

    /** Adds the membership to the entries to be stored, unless the store already holds the current membership. */
    List<DurableStateMachine.Entry> with(List<DurableStateMachine.Entry> changed) {
        Register register = now;
        if (stored.equals(register)) {
            return changed;
        }
        stored = register;
        List<DurableStateMachine.Entry> all = new ArrayList<>(changed);
        all.add(new DurableStateMachine.Entry(KEY, RegisterCodec.encode(register)));
        return all;
    }

    /** Records that the store is being replaced, so the membership must be written again. */
    void forgetStored() {
        stored = initial;
    }
}
