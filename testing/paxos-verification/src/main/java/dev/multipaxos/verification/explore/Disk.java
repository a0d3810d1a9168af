package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replay;
import dev.multipaxos.core.Value;
import java.util.ArrayList;
import java.util.List;

/**
 * The disk of one node, as an immutable value. Durable state is kept in the form that {@link Replay} produces, so that
 * equivalent journals are equal.
 *
 * @param durable the state that a restart recovers
 * @param executed the values of the executed slots, up to {@code durable.base()}
 * @param unsynced the records that a crash may still lose, oldest first
 */
record Disk(Durable durable, List<Value> executed, List<Record> unsynced) {

    static final Disk EMPTY = new Disk(Durable.EMPTY, List.of(), List.of());

    Disk {
        executed = List.copyOf(executed);
        unsynced = List.copyOf(unsynced);
    }

    Disk append(Record record) {
        List<Record> longer = new ArrayList<>(unsynced);
        longer.add(record);
        return new Disk(durable, executed, longer);
    }

    /** Makes the given number of oldest unsynced records durable. */
    Disk sync(long records) {
        return crash((int) records).with(unsynced.subList((int) records, unsynced.size()));
    }

    /** Simulates a crash that keeps the given number of oldest unsynced records and loses the rest. */
    Disk crash(int kept) {
        return kept == 0 ? with(List.of()) : fold(durable, executed, unsynced.subList(0, kept));
    }

    private Disk with(List<Record> unsyncedNow) {
        return new Disk(durable, executed, unsyncedNow);
    }

    /** Returns the state that a restart recovers, with the membership derived from the executed values. */
    Durable restored(Configuration initialMembers) {
        Register register = Register.founded(initialMembers);
        for (int i = 0; i < durable.base(); i++) {
            register = register.after(i + 1, executed.get(i));
        }
        return new Durable(
                durable.promised(),
                durable.executed(),
                durable.base(),
                durable.chosenUpTo(),
                durable.entries(),
                durable.unknown(),
                register.version() == 0 ? null : register);
    }

    /** Returns the state that a restart would recover if the disk held exactly the given durable state. */
    static Durable restarted(Durable durable, List<Value> executed) {
        return fold(durable, executed, List.of()).durable();
    }

    private static Disk fold(Durable durable, List<Value> executed, List<Record> more) {
        List<Value> values = new ArrayList<>();
        Replay replay = new Replay(0, (slot, value) -> values.add(value));
        if (!durable.promised().equals(Ballot.ZERO)) {
            replay.record(new Record.Promised(durable.promised()));
        }
        for (int i = 0; i < durable.base(); i++) {
            replay.record(new Record.Chosen(i + 1, executed.get(i)));
        }
        for (Entry entry : durable.entries()) {
            if (entry.chosen()) {
                replay.record(new Record.Chosen(entry.slot(), entry.value()));
            }
            if (!entry.ballot().equals(Ballot.ZERO)) {
                replay.record(new Record.Accepted(entry.slot(), entry.ballot(), entry.value()));
            }
        }
        if (durable.chosenUpTo() > 0) {
            replay.record(new Record.ChosenUpTo(durable.chosenUpTo()));
        }
        more.forEach(replay::record);
        return new Disk(replay.finish(), values, List.of());
    }
}
