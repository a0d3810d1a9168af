package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;
import static java.util.Objects.requireNonNull;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.state.execution.ResponseHasher;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the checksums of responses that the members of one group store. The check computes each checksum with its own
 * code, from the responses that the state machines have given in that format. It also pins the hash function, which
 * must never change. Owned by the simulation's thread.
 */
final class ChecksumCheck {

    /** What a member has stored, across its restarts. */
    private static final class Member {
        @Nullable
        Run run;

        @Nullable
        ResponseChecksum journaled; // the last one in the journal

        long snapshotSlot;
    }

    /** Receives the responses of a member between one start and the next. */
    final class Run {
        private final int format;
        private final ResponseStyle style;
        private long slot; // the last slot with a response
        private int index; // the index of the next response in that slot

        private Run(int format, ResponseStyle style) {
            this.format = format;
            this.style = style;
        }

        /** Records the comparable part of a response, and returns the bytes that the library must hash. */
        Bytes responds(long in, Bytes compared) {
            index = in == slot ? index : 0;
            slot = in;
            Bytes styled = style.applyTo(compared);
            List<Long> ofSlot = requireNonNull(hashes.get(format)).computeIfAbsent(slot, none -> new ArrayList<>());
            if (index++ == ofSlot.size()) { // DeterminismCheck compares the later executions with the first one.
                ofSlot.add(hash(styled));
            }
            return styled;
        }
    }

    // The hashes of the responses, by format and slot. There are none for a group that runs no workload.
    private final Map<Integer, NavigableMap<Long, List<Long>>> hashes = new HashMap<>();
    private final Map<ResponseChecksum, ResponseChecksum> verified = new HashMap<>(); // the last one, by its origin
    private final Map<Integer, Member> members = new HashMap<>();

    private Member member(int id) {
        return members.computeIfAbsent(id, none -> new Member());
    }

    /** Follows the state machine with which a member starts. {@code responseFormat} is the member's setting. */
    void starts(int member, CheckedMachine<?, ?> machine, int responseFormat, ResponseStyle style) {
        Run run = new Run(ResponseHasher.format(machine, responseFormat, style.javaVersion()), style);
        hashes.putIfAbsent(run.format, new TreeMap<>());
        member(member).run = run;
        machine.reportTo(run);
    }

    /** Checks a record that a member appends to its journal, or finds there. */
    void journaled(int member, int kind, Bytes record) {
        try {
            ResponseChecksum checksum = RecordCodec.responses(kind, record);
            if (checksum != null && RecordCodec.decode(kind, record) instanceof Record.ChosenUpTo prefix) {
                check(
                        checksum.upTo() <= prefix.slot(),
                        () -> "checksums are chosen: member " + member + " writes " + checksum + " with " + prefix);
                checkValue(member, "journal", checksum);
                member(member).journaled = checksum;
            }
        } catch (WireException e) {
            throw new AssertionError("codec: a record of kind " + kind + " cannot be read: " + record, e);
        }
    }

    /** Checks a snapshot that a member stores. It may be another member's. */
    void snapshot(int member, Bytes content) {
        try {
            SnapshotPart.Header header = SnapshotCodec.readHeader(
                    new ByteArrayInputStream(content.array(), content.offset(), content.length()));
            ResponseChecksum checksum = ResponseChecksum.inMetadata(header.metadata());
            if (checksum != null) {
                check(
                        checksum.upTo() == header.slot(),
                        () -> "checksums: member " + member + " writes " + checksum + " to its snapshot of slot "
                                + header.slot());
                checkValue(member, "snapshot", checksum);
            }
            member(member).snapshotSlot = Math.max(member(member).snapshotSlot, header.slot());
        } catch (IOException e) {
            throw new AssertionError("snapshots: member " + member + " writes one that cannot be read: " + e, e);
        }
    }

    private void checkValue(int member, String where, ResponseChecksum checksum) {
        if (hashes.isEmpty()) {
            return;
        }
        Supplier<String> what = () -> "checksums: member " + member + " writes " + checksum + " to its " + where;
        NavigableMap<Long, List<Long>> slots = hashes.get(checksum.format());
        if (slots == null) {
            throw new AssertionError(what.get() + ", but no member has started with that format");
        }
        ResponseChecksum known = verified.get(checksum.origin());
        ResponseChecksum base = known != null && known.upTo() <= checksum.upTo() ? known : checksum.origin();
        long expected = base.hash()
                + slots.subMap(base.upTo(), false, checksum.upTo(), true).entrySet().stream()
                        .mapToLong(slot -> term(slot.getKey(), slot.getValue()))
                        .sum();
        check(checksum.hash() == expected, () -> what.get() + ", but the responses have the hash " + expected);
        verified.put(checksum.origin(), checksum);
    }

    /**
     * {@return whether an orderly close must cover all of the member's responses} A member that still has to fetch lost
     * records cannot record its chosen prefix, which carries the checksum.
     */
    static boolean mustCoverAll(GroupRuntime<?, ?> member) {
        var apply = member.assembly().apply();
        return !apply.isDurable() && !apply.isWitness() && !member.replica().isRebuilding();
    }

    /** Checks after an orderly close that the next start can check every response of a member. */
    void closed(int id) {
        Member member = member(id);
        Run run = member.run;
        ResponseChecksum last = member.journaled;
        if (run != null && run.slot > member.snapshotSlot) {
            check(
                    last != null && last.format() == run.format && last.upTo() >= run.slot,
                    () -> "checksums after a close: member " + id + " has responded in slot " + run.slot
                            + " with format " + run.format + ", but its snapshot has slot " + member.snapshotSlot
                            + ", and the last checksum in its journal is " + last);
        }
    }

    // ---- the hash function

    private static long term(long slot, List<Long> responses) {
        long hash = 0;
        for (long response : responses) {
            hash = mix(hash + response);
        }
        return mix(hash + slot);
    }

    /** {@return the hash of a response, which ignores the order of its bytes} */
    static long hash(Bytes response) {
        long hash = response.length();
        for (byte each : response.toArray()) {
            hash += mix(Byte.toUnsignedInt(each) + 1);
        }
        return hash;
    }

    private static long mix(long bits) {
        long mixed = (bits ^ bits >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }
}
