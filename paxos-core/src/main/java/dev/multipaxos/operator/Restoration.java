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
import dev.multipaxos.runtime.peer.BootstrapCheck;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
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
 * Bootstraps a new cluster from the history of another cluster. The source is either a backup or, if a majority of the
 * members has been lost permanently, the data directory of a surviving member. The new cluster gets a new id, so no
 * member of the old cluster can ever join it. The new cluster may have different members and addresses.
 *
 * <p>Restore a separate data directory for each initial member. Use the same source and the same settings for all
 * members. Then start the members as usual with {@code member(id, membership)}. The membership and {@code Limits.alpha}
 * must be the same as in the restore.
 *
 * <p>Not thread-safe.
 */
public final class Restoration implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;
    /** The amount of log that is written between two fsyncs. */
    private static final int SYNC_BYTES = 4 << 20;

    private static final long UNLIMITED = Long.MAX_VALUE;

    private final RestoreSource restoreSource;
    private final long last;
    private final Instant lastTime;
    private final String shortfall;
    private final List<String> warnings;
    private boolean keepsSessions = true;
    private boolean allowsIncomplete;
    private int alpha;

    private Restoration(RestoreSource restoreSource, long upToSlot, long upToMillis) throws IOException {
        this.restoreSource = restoreSource;
        this.alpha = restoreSource.founding().alpha();
        End end = new End(restoreSource, upToSlot, upToMillis);
        if (!end.isReached) {
            restoreSource.log(end);
        }
        this.last = end.slot;
        this.lastTime = Instant.ofEpochMilli(end.timeMillis);
        this.warnings = List.copyOf(restoreSource.warnings());
        long completeMillis = Math.max(restoreSource.completeMillis(), end.timeMillis);
        if (end.isReached) {
            this.shortfall = "";
        } else if (restoreSource.missing().isEmpty() && upToMillis != UNLIMITED && upToMillis > completeMillis) {
            this.shortfall = "the backup is known to be complete only up to " + Instant.ofEpochMilli(completeMillis)
                    + ", not up to " + Instant.ofEpochMilli(upToMillis);
        } else {
            this.shortfall = restoreSource.missing();
        }
    }

    /** Finds the last slot to restore. */
    private static final class End implements RestoreSource.Visitor {
        private final long upToSlot;
        private final long upToMillis;
        private long slot;
        private long timeMillis;
        // This is true if the search ended at the requested slot or time, not at the end of the log.
        private boolean isReached;

        End(RestoreSource restoreSource, long upToSlot, long upToMillis) {
            this.upToSlot = upToSlot;
            this.upToMillis = upToMillis;
            this.slot = restoreSource.snapshotSlot();
            this.timeMillis = restoreSource.snapshotTimeMillis();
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

    /**
     * Visits exactly the slots that were found when the source was opened. If a backup directory is in use, files may
     * have been added or deleted since then. Added slots are ignored, and missing slots cause an exception.
     */
    private void visit(RestoreSource.Visitor visitor) throws IOException {
        long[] shown = {restoreSource.snapshotSlot()};
        if (shown[0] < last) {
            restoreSource.log(next -> {
                shown[0] = next.slot();
                return visitor.chosen(next) && next.slot() < last;
            });
        }
        if (shown[0] < last) {
            throw new IOException("slot " + (shown[0] + 1) + " has disappeared from the backup during the restore");
        }
    }

    /**
     * Opens a backup to restore all of it. The backup is read completely to verify it. If the newest backup in a
     * directory is corrupt, an older backup and the log after it are used instead.
     *
     * @param backup a file written by {@link Operator#backUp}, or a directory maintained by {@link Operator#follow}
     * @return the restoration
     * @throws IOException if the backup cannot be read or is corrupt, or the path is not a backup
     */
    public static Restoration ofBackup(Path backup) throws IOException {
        return open(backup, UNLIMITED, UNLIMITED, null);
    }

    /**
     * Opens a backup to restore it up to a slot.
     *
     * @param backup the file or directory, as for {@link #ofBackup(Path)}
     * @param slot the last slot to restore
     * @return the restoration
     * @throws IOException if the backup cannot be read, is corrupt, or does not contain this slot
     */
    public static Restoration ofBackup(Path backup, long slot) throws IOException {
        return open(backup, slot, UNLIMITED, null);
    }

    /**
     * Opens a backup to restore it to a point in time. If the backup ends earlier, {@link #shortfall} reports that.
     *
     * @param backup the file or directory, as for {@link #ofBackup(Path)}
     * @param time the point in time, according to the members' clocks; commands that a leader received later are
     *     omitted
     * @return the restoration
     * @throws IOException if the backup cannot be read or is corrupt
     */
    public static Restoration ofBackup(Path backup, Instant time) throws IOException {
        return open(backup, UNLIMITED, time.toEpochMilli(), null);
    }

    /**
     * Opens a backup that may be encrypted, like {@link #ofBackup(Path)}.
     *
     * @param backup the backup file or directory
     * @param keys the decryption keys
     * @return the restoration
     * @throws IOException if the backup cannot be read or is corrupt, or a key is missing or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys) throws IOException {
        return open(backup, UNLIMITED, UNLIMITED, keys);
    }

    /**
     * Opens a backup that may be encrypted, like {@link #ofBackup(Path, long)}.
     *
     * @param backup the backup file or directory
     * @param keys the decryption keys
     * @param slot the last slot to restore
     * @return the restoration
     * @throws IOException if the backup cannot be read, is corrupt or does not contain this slot, or a key is missing
     *     or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys, long slot) throws IOException {
        return open(backup, slot, UNLIMITED, keys);
    }

    /**
     * Opens a backup that may be encrypted, like {@link #ofBackup(Path, Instant)}.
     *
     * @param backup the backup file or directory
     * @param keys the decryption keys
     * @param time the point in time; commands that a leader received later are omitted
     * @return the restoration
     * @throws IOException if the backup cannot be read or is corrupt, or a key is missing or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys, Instant time) throws IOException {
        return open(backup, UNLIMITED, time.toEpochMilli(), keys);
    }

    private static Restoration open(Path backup, long slot, long millis, @Nullable BackupKeys keys) throws IOException {
        Restoration restoration = new Restoration(BackupSource.open(backup, slot, millis, keys), slot, millis);
        if (slot != UNLIMITED && restoration.last < slot) {
            throw new IOException(backup + " ends with slot " + restoration.last + ", before slot " + slot
                    + (restoration.trouble().isEmpty() ? "" : ": " + restoration.trouble()));
        }
        return restoration;
    }

    /**
     * Opens the data directory of a surviving member. Use this method if the cluster has permanently lost a majority of
     * its members. The values that this member voted for are treated as chosen, although there is no way to verify that
     * they were chosen. Data that was stored only on the lost members cannot be restored.
     *
     * @param survivor the surviving member's storage. No node may use the storage at the same time. The storage is
     *     opened in the same way as at node startup
     * @return the restoration
     * @throws IOException if the storage cannot be read or lacks required data
     */
    public static Restoration ofSurvivor(DurableStorage survivor) throws IOException {
        return new Restoration(new SurvivorSource(survivor), UNLIMITED, UNLIMITED);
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
     * {@return a human-readable reason why the restore would be incomplete, or an empty string} If there is such a
     * reason, {@link #restore} fails unless {@link #allowIncomplete} was called.
     */
    public String shortfall() {
        return shortfall;
    }

    /**
     * {@return human-readable warnings that do not prevent the restore} Examples are a stale backup, or a corrupt file
     * that was not needed.
     */
    public List<String> warnings() {
        return warnings;
    }

    /**
     * Allows an incomplete restore. Even if there is a {@link #shortfall}, {@link #restore} then restores the slots up
     * to {@link #slot}.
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
        if (restoreSource.snapshotSlot() > 0) {
            try (InputStream in = snapshot()) {
                register = SnapshotCodec.readHeader(in).register();
            }
        }
        RestoredMembership membership = new RestoredMembership(restoreSource.founding(), register);
        visit(membership);
        return membership.membership();
    }

    /** {@return the id of the old cluster} */
    public long cluster() {
        return restoreSource.cluster();
    }

    /**
     * Ends all sessions of clients and nodes, as if the sessions had timed out after the last restored slot. The new
     * cluster then does not remember the responses that were sent in those sessions. Use this option if the new cluster
     * is a copy and no client of the original cluster will connect to it.
     *
     * @return this
     */
    public Restoration withoutSessions() {
        keepsSessions = false;
        return this;
    }

    /**
     * Sets {@link Limits#alpha}, which a cluster cannot change later. The default is the value of the old cluster.
     *
     * @param slots the new value; the members must be started with the same value
     * @return this
     */
    public Restoration withAlpha(int slots) {
        alpha = slots;
        return this;
    }

    /**
     * Restores the data directory of one of the new cluster's initial members.
     *
     * @param node the member's node id
     * @param membership all initial members. Pass the same membership when restoring each member; {@link
     *     #oldMembership} returns the zones and quorums of the old cluster
     * @param founding the name of the new cluster. Pass the same name when restoring each member, and never reuse the
     *     name for another restoration
     * @param storage an empty storage, which is closed when this method returns
     * @throws IOException if there is a {@link #shortfall}, the storage is not empty, or a read or write fails. After a
     *     failed read or write, no node can start from the storage, and the storage must be emptied
     * @throws PaxosException.InvalidConfiguration if the membership or alpha is invalid, or the node is not a member
     */
    public void restore(int node, Membership membership, String founding, DurableStorage storage) throws IOException {
        if (!shortfall.isEmpty() && !allowsIncomplete) {
            throw new IOException("nothing was restored: " + shortfall
                    + ". Use another copy if there is one, or accept the state up to slot " + last + " at " + lastTime
                    + " (--allow-incomplete)");
        }
        List<Value> ends = keepsSessions ? List.of() : sessions().ends();
        BootstrapConfig record = record(node, membership, founding, last + ends.size());
        Bytes stored = storage.foundingRecord();
        if (stored == null || stored.length() > 0) {
            throw new IOException(storage + (stored == null ? " cannot report whether it is empty" : " is not empty")
                    + ": restore into an empty directory");
        }
        try (storage) {
            storage.open(node, BootstrapConfigCodec.encode(record));
            storage.replay((group, kind, slotFrom, slotTo, body) -> {});
            write(record, ends, storage);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + ". A node cannot start from the partially restored data: empty " + storage, e);
        }
    }

    private OpenSessions sessions() throws IOException {
        OpenSessions sessions = new OpenSessions();
        if (restoreSource.snapshotSlot() > 0) {
            try (InputStream in = snapshot()) {
                sessions.begin(in);
            }
        }
        visit(sessions);
        return sessions;
    }

    private void write(BootstrapConfig record, List<Value> ends, DurableStorage storage) throws IOException {
        RecordAppender records = new RecordAppender(storage, record.group());
        if (restoreSource.snapshotSlot() > 0) {
            copySnapshot(record, storage);
            records.append(new Record.Installed(restoreSource.snapshotSlot()), Ballot.ZERO);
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
        // Mark the journal as trimmed up to the snapshot. Otherwise a state machine with its own database would ignore
        // the snapshot, because it uses one only if the start of the log is missing.
        storage.trim(record.group(), restoreSource.snapshotSlot(), 0, Long.MAX_VALUE);
    }

    private BootstrapConfig record(int node, Membership membership, String founding, long end) {
        BootstrapConfig old = restoreSource.founding();
        List<String> problems = new ArrayList<>(membership.problems());
        if (membership.members().stream().noneMatch(member -> member.id() == node)) {
            problems.add("node " + node + " is not among the members " + membership.members());
        }
        if (founding.isBlank()) {
            problems.add("founding: give the new cluster a name, and use the same name on each member");
        }
        Limits limits = Limits.defaults().withAlpha(alpha);
        problems.addAll(limits.problems());
        if (!problems.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(problems);
        }
        BootstrapConfig record = BootstrapCheck.record(old.group(), membership, limits)
                .withLimits(old.valueBytesMax(), old.frameBytesMax())
                .withOrigin(new BootstrapConfig.Origin(
                        id(founding.strip()),
                        restoreSource.cluster(),
                        end,
                        restoreSource.node(),
                        restoreSource.isRescued()));
        return BootstrapCheck.withAddresses(record, Address::plain);
    }

    /** {@return a 64-bit hash of a name} An accidental collision is very unlikely. */
    private static long id(String name) {
        long id = 0xcbf29ce484222325L; // This is FNV-1a.
        for (byte each : Bytes.utf8(name).toArray()) {
            id = (id ^ (each & 0xff)) * 0x100000001b3L;
        }
        return id;
    }

    private InputStream snapshot() throws IOException {
        return new BufferedInputStream(Objects.requireNonNull(restoreSource.snapshot()), BUFFER_BYTES);
    }

    /** Copies the snapshot. The snapshot's header and configurations describe the old cluster, so they are replaced. */
    private void copySnapshot(BootstrapConfig record, DurableStorage storage) throws IOException {
        try (InputStream in = snapshot();
                SnapshotStore.Writer writer =
                        storage.snapshots().create(record.group(), restoreSource.snapshotSlot())) {
            SnapshotPart.Header old = SnapshotCodec.readHeader(in);
            for (int i = 0; i < old.configurations(); i++) {
                SnapshotCodec.readConfiguration(in);
            }
            if (!old.levels().equals(FeatureLevels.NONE)) {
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

    /**
     * Copies the log. Membership changes of the old cluster become no-ops, because they must not affect the new
     * cluster.
     */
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

    /** Closes the backup or the surviving member's storage. */
    @Override
    public void close() throws IOException {
        restoreSource.close();
    }
}
