package dev.multipaxos.operator;

import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.journal.RecordAppender;
import dev.multipaxos.runtime.peer.Address;
import dev.multipaxos.runtime.peer.Founding;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.FoundingRecordCodec;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.SnapshotCodec;
import dev.multipaxos.wire.SnapshotPart;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Founds a new cluster with the past of another one: from a backup, or from what one member has left when a majority is
 * lost for good. The new cluster has an id of its own, so that no member of the old one ever gets into it; its members
 * may be others, at other places.
 *
 * <p>Each founding member needs a storage of its own, made from the same past by the same settings. Then all are
 * started as the members of any cluster are: {@code member(id, membership)} with these members and this {@code
 * Limits.alpha}.
 *
 * <p>Not thread-safe.
 */
public final class Restoration implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;
    /** So much of the log is written between two forces. */
    private static final int SYNC_BYTES = 4 << 20;

    private static final long UNLIMITED = Long.MAX_VALUE;

    private final Past past;
    private final long last;
    private final Instant lastTime;
    private final String shortfall;
    private final List<String> warnings;
    private boolean keepsSessions = true;
    private boolean allowsIncomplete;
    private int alpha;

    private Restoration(Past past, long upToSlot, long upToMillis) throws IOException {
        this.past = past;
        this.alpha = past.founding().alpha();
        End end = new End(past, upToSlot, upToMillis);
        if (!end.isReached) {
            past.log(end);
        }
        this.last = end.slot;
        this.lastTime = Instant.ofEpochMilli(end.timeMillis);
        this.warnings = List.copyOf(past.warnings());
        long completeMillis = Math.max(past.completeMillis(), end.timeMillis);
        if (end.isReached) {
            this.shortfall = "";
        } else if (past.missing().isEmpty() && upToMillis != UNLIMITED && upToMillis > completeMillis) {
            this.shortfall = "the backup is known to be complete only up to " + Instant.ofEpochMilli(completeMillis)
                    + ", not up to " + Instant.ofEpochMilli(upToMillis);
        } else {
            this.shortfall = past.missing();
        }
    }

    /** Finds the last slot to restore. */
    private static final class End implements Past.Visitor {
        private final long upToSlot;
        private final long upToMillis;
        private long slot;
        private long timeMillis;
        private boolean isReached; // whether the requested slot or time ended the search, not the end of the log

        End(Past past, long upToSlot, long upToMillis) {
            this.upToSlot = upToSlot;
            this.upToMillis = upToMillis;
            this.slot = past.snapshotSlot();
            this.timeMillis = past.snapshotTimeMillis();
            this.isReached = slot == upToSlot;
        }

        @Override
        public boolean chosen(Record.Chosen next) {
            long stamp = next.value() instanceof Value.Batch batch ? batch.stampMillis() : timeMillis;
            if (stamp <= upToMillis) {
                slot = next.slot();
                timeMillis = Math.max(timeMillis, stamp);
            }
            isReached = stamp > upToMillis || slot == upToSlot;
            return !isReached;
        }
    }

    /** Shows exactly the slots that were found at the start, although a directory in use grows and shrinks. */
    private void visit(Past.Visitor visitor) throws IOException {
        long[] shown = {past.snapshotSlot()};
        if (shown[0] < last) {
            past.log(next -> {
                shown[0] = next.slot();
                return visitor.chosen(next) && next.slot() < last;
            });
        }
        if (shown[0] < last) {
            throw new IOException("slot " + (shown[0] + 1) + " has disappeared from the backup during the restore");
        }
    }

    /**
     * Opens a backup, and reads it completely to check it. In a directory, a damaged backup is skipped in favour of an
     * older one and the log.
     *
     * @param backup the file that {@link Operator#backUp} wrote, or the directory that {@link Operator#follow} keeps:
     *     then all that is in it
     * @return what restores it
     * @throws IOException if it cannot be read, is damaged, or is no backup
     */
    public static Restoration ofBackup(Path backup) throws IOException {
        return open(backup, UNLIMITED, UNLIMITED, null);
    }

    /**
     * Opens a backup, to restore it up to a slot.
     *
     * @param backup as above
     * @param slot the last slot that is restored
     * @return what restores it
     * @throws IOException as above, or if it does not hold this slot
     */
    public static Restoration ofBackup(Path backup, long slot) throws IOException {
        return open(backup, slot, UNLIMITED, null);
    }

    /**
     * Opens a backup, to restore it as it was at a time. If the backup ends earlier, there is a {@link #shortfall}.
     *
     * @param backup as above
     * @param time the time, on the clocks of the members: commands that a leader took later are left out
     * @return what restores it
     * @throws IOException as above
     */
    public static Restoration ofBackup(Path backup, Instant time) throws IOException {
        return open(backup, UNLIMITED, time.toEpochMilli(), null);
    }

    /**
     * As {@link #ofBackup(Path)}, for a backup that may be encrypted.
     *
     * @param backup as above
     * @param keys the keys
     * @return what restores it
     * @throws IOException as above, or if a key is missing or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys) throws IOException {
        return open(backup, UNLIMITED, UNLIMITED, keys);
    }

    /**
     * As {@link #ofBackup(Path, long)}, for a backup that may be encrypted.
     *
     * @param backup as above
     * @param keys the keys
     * @param slot the last slot that is restored
     * @return what restores it
     * @throws IOException as above, or if a key is missing or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys, long slot) throws IOException {
        return open(backup, slot, UNLIMITED, keys);
    }

    /**
     * As {@link #ofBackup(Path, Instant)}, for a backup that may be encrypted.
     *
     * @param backup as above
     * @param keys the keys
     * @param time commands that a leader took later are left out
     * @return what restores it
     * @throws IOException as above, or if a key is missing or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys, Instant time) throws IOException {
        return open(backup, UNLIMITED, time.toEpochMilli(), keys);
    }

    private static Restoration open(Path backup, long slot, long millis, @Nullable BackupKeys keys) throws IOException {
        Restoration restoration = new Restoration(BackupPast.open(backup, slot, millis, keys), slot, millis);
        if (slot != UNLIMITED && restoration.last < slot) {
            throw new IOException(backup + " ends with slot " + restoration.last + ", before slot " + slot
                    + (restoration.trouble().isEmpty() ? "" : ": " + restoration.trouble()));
        }
        return restoration;
    }

    /**
     * Opens the storage of a member whose cluster has lost a majority for good. What this member has voted for is taken
     * for chosen, though nobody can know it; what only the lost members had is lost.
     *
     * @param survivor the storage, which no node may use meanwhile; opened as a start of the node opens it
     * @return what makes a new cluster of it
     * @throws IOException if it cannot be read, or lacks what is needed
     */
    public static Restoration ofSurvivor(DurableStorage survivor) throws IOException {
        return new Restoration(new StoragePast(survivor), UNLIMITED, UNLIMITED);
    }

    /** {@return the last slot that is restored} */
    public long slot() {
        return last;
    }

    /** {@return the log time of the last command that is restored} */
    public Instant time() {
        return lastTime;
    }

    /** {@return the {@link #shortfall} and the {@link #warnings} as one text; empty if there are none} */
    public String trouble() {
        return Stream.concat(Stream.of(shortfall), warnings.stream())
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
    }

    /**
     * {@return why less than was requested can be restored, for people; empty if nothing is missing} {@link #restore}
     * then fails, unless {@link #allowIncomplete} was called.
     */
    public String shortfall() {
        return shortfall;
    }

    /** {@return what does not prevent the restore, for people: a stale backup, or a damaged file that was not needed} */
    public List<String> warnings() {
        return warnings;
    }

    /**
     * Accepts a {@link #shortfall}: {@link #restore} then restores the slots up to {@link #slot}.
     *
     * @return this
     */
    public Restoration allowIncomplete() {
        allowsIncomplete = true;
        return this;
    }

    /**
     * Finds the membership that the old cluster had at the last restored slot.
     *
     * @return the members' ids and zones, and the quorums; the addresses are empty
     * @throws IOException if the backup cannot be read
     */
    public Membership oldMembership() throws IOException {
        Register register = null;
        if (past.snapshotSlot() > 0) {
            try (InputStream in = snapshot()) {
                register = SnapshotCodec.readHeader(in).register();
            }
        }
        RestoredMembership membership = new RestoredMembership(past.founding(), register);
        visit(membership);
        return membership.membership();
    }

    /** {@return the id of the cluster whose past it is} */
    public long cluster() {
        return past.cluster();
    }

    /**
     * Ends the sessions of clients and nodes behind the last slot, as a time-out does. For a copy that nobody who knew
     * the original will talk to: the new cluster does not remember what it has answered them.
     *
     * @return this
     */
    public Restoration withoutSessions() {
        keepsSessions = false;
        return this;
    }

    /**
     * Changes {@link Limits#alpha}, which a cluster cannot change later; that of the old cluster unless called.
     *
     * @param slots the new one; the members must be started with the same
     * @return this
     */
    public Restoration withAlpha(int slots) {
        alpha = slots;
        return this;
    }

    /**
     * Makes the storage of one founding member.
     *
     * @param node the member
     * @param membership all founding members, the same for each of them; {@link #oldMembership} has the zones and
     *     quorums of the old cluster
     * @param founding names the new cluster: the same for each member, and never used for another restoration
     * @param storage an empty storage; closed when this returns
     * @throws IOException if there is a {@link #shortfall}, or the storage is not empty; or if something cannot be read
     *     or written: then the storage has to be emptied, as no node starts with it
     * @throws PaxosException.InvalidConfiguration if the members or alpha make no sense, or the node is none of them
     */
    public void restore(int node, Membership membership, String founding, DurableStorage storage) throws IOException {
        if (!shortfall.isEmpty() && !allowsIncomplete) {
            throw new IOException("nothing was restored: " + shortfall + ". Use another copy if there is one, or accept"
                    + " the state up to slot " + last + ", of " + lastTime + " (--allow-incomplete)");
        }
        List<Value> ends = keepsSessions ? List.of() : sessions().ends();
        FoundingRecord record = record(node, membership, founding, last + ends.size());
        Bytes stored = storage.foundingRecord();
        if (stored == null || stored.length() > 0) {
            throw new IOException(storage + (stored == null ? " cannot tell whether it is empty" : " is not empty")
                    + ": restore into an empty directory");
        }
        try (storage) {
            storage.open(node, FoundingRecordCodec.encode(record));
            storage.replay((group, kind, slotFrom, slotTo, body) -> {});
            write(record, ends, storage);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + ". Nothing starts with what was restored so far: empty " + storage, e);
        }
    }

    private OpenSessions sessions() throws IOException {
        OpenSessions sessions = new OpenSessions();
        if (past.snapshotSlot() > 0) {
            try (InputStream in = snapshot()) {
                sessions.begin(in);
            }
        }
        visit(sessions);
        return sessions;
    }

    private void write(FoundingRecord record, List<Value> ends, DurableStorage storage) throws IOException {
        RecordAppender records = new RecordAppender(storage, record.group());
        if (past.snapshotSlot() > 0) {
            copySnapshot(record, storage);
            records.append(new Record.Installed(past.snapshotSlot()), Ballot.ZERO);
        }
        copyLog(records);
        long end = last;
        for (Value value : ends) {
            records.append(new Record.Chosen(++end, value), Ballot.ZERO);
        }
        if (end > 0) {
            records.append(new Record.ChosenUpTo(end), Ballot.ZERO);
        }
        storage.sync();
        // A state machine with a store of its own looks for a snapshot only where the log does not reach back.
        storage.trim(record.group(), past.snapshotSlot(), 0, Long.MAX_VALUE);
    }

    private FoundingRecord record(int node, Membership membership, String founding, long end) {
        FoundingRecord old = past.founding();
        List<String> problems = new ArrayList<>(membership.problems());
        if (membership.members().stream().noneMatch(member -> member.id() == node)) {
            problems.add("node " + node + " is not among the members " + membership.members());
        }
        if (founding.isBlank()) {
            problems.add("founding: give the new cluster a name, the same on each member");
        }
        Limits limits = Limits.defaults().withAlpha(alpha);
        problems.addAll(limits.problems());
        if (!problems.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(problems);
        }
        FoundingRecord record = Founding.record(old.group(), membership, limits)
                .withLimits(old.valueBytesMax(), old.frameBytesMax())
                .withOrigin(new FoundingRecord.Origin(
                        id(founding.strip()), past.cluster(), end, past.node(), past.isRescued()));
        return Founding.withAddresses(record, Address::plain);
    }

    /** {@return a name as a number; nobody chooses two names that have the same one by accident} */
    private static long id(String name) {
        long id = 0xcbf29ce484222325L; // FNV-1a
        for (byte each : Bytes.utf8(name).toArray()) {
            id = (id ^ (each & 0xff)) * 0x100000001b3L;
        }
        return id;
    }

    private InputStream snapshot() throws IOException {
        return new BufferedInputStream(Objects.requireNonNull(past.snapshot()), BUFFER_BYTES);
    }

    /** What comes before the sessions speaks of the old cluster. */
    private void copySnapshot(FoundingRecord record, DurableStorage storage) throws IOException {
        try (InputStream in = snapshot();
                SnapshotStore.Writer writer = storage.snapshots().create(record.group(), past.snapshotSlot())) {
            SnapshotPart.Header old = SnapshotCodec.readHeader(in);
            for (int i = 0; i < old.configurations(); i++) {
                SnapshotCodec.readConfiguration(in);
            }
            if (!old.levels().equals(Levels.NONE)) {
                storage.require(new Requirement(old.levels(), "").encode());
            }
            write(
                    writer,
                    new SnapshotPart.Header(
                            old.slot(),
                            old.logTimeMillis(),
                            old.writtenMillis(),
                            1,
                            old.sessions(),
                            old.levels(),
                            null));
            write(writer, new SnapshotPart.Configuration(1, record));
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                writer.write(buffer, 0, count);
            }
            writer.commit();
        }
    }

    private static void write(SnapshotStore.Writer writer, SnapshotPart part) throws IOException {
        Bytes bytes = SnapshotCodec.encode(part);
        writer.write(bytes.array(), bytes.offset(), bytes.length());
    }

    /** Who the members were in the old cluster has no effect in the new one. */
    private void copyLog(RecordAppender records) throws IOException {
        long[] unsynced = {0};
        visit(next -> {
            boolean isCommands = next.value() instanceof Value.Batch;
            records.append(isCommands ? next : new Record.Chosen(next.slot(), Value.NO_OP), Ballot.ZERO);
            unsynced[0] += next.value().bytes();
            if (unsynced[0] > SYNC_BYTES) {
                unsynced[0] = 0;
                records.storage().sync();
            }
            return true;
        });
    }

    /** Lets the backup or the survivor go. */
    @Override
    public void close() throws IOException {
        past.close();
    }
}
