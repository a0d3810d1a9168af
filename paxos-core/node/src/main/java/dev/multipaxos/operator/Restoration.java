package dev.multipaxos.operator;

import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.restore.BackupSource;
import dev.multipaxos.operator.restore.HostBackupSource;
import dev.multipaxos.operator.restore.HostMapping;
import dev.multipaxos.operator.restore.HostRestore;
import dev.multipaxos.operator.restore.HostSurvivors;
import dev.multipaxos.operator.restore.NodeRestore;
import dev.multipaxos.operator.restore.RestorePlan;
import dev.multipaxos.operator.restore.RestorePoint;
import dev.multipaxos.operator.restore.SurvivorSource;
import dev.multipaxos.runtime.cluster.startup.PortCheck;
import dev.multipaxos.runtime.host.catalog.GroupBootstrap;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Names;
import dev.multipaxos.wire.catalog.HostEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Bootstraps a new cluster from the history of another cluster. The source is either a backup or, if a majority of the
 * members has been lost permanently, the data directory of a surviving member. The new cluster gets a new id, so no
 * member of the old cluster can ever join it. The new cluster may have different members and addresses.
 *
 * <p>Restore a separate data directory for each initial member. Use the same source and the same settings for all
 * members. Then start all members as usual, with {@code cluster(name, addresses, ownAddress)}, which reads the id and
 * the membership from the directory. With {@code member(id, membership)}, the membership and {@code Limits.alpha} must
 * be the same as in the restore. A state machine's own store must be empty at the first start. The limits {@code
 * valueBytes} and {@code frameBytes} keep the values of the old cluster, and can be raised once the new one runs.
 *
 * <p>The new log continues billions of slots after the restored one. Its slots, positions in the change feed and
 * fencing tokens are therefore higher than those in the restored data; see {@code docs/guide/backup.md}.
 *
 * <p>A cluster of hosts is restored in the same way, with one data directory for each host. {@link #groups} lists its
 * groups, and {@link #onlyGroup} selects one of them.
 *
 * <p>Not thread-safe.
 */
public final class Restoration implements AutoCloseable {
    private static final long UNLIMITED = RestorePoint.UNLIMITED;
    private static final String NEEDS_SELECTION =
            "each group has its own slots: select one group (--group), or specify a time instead of a slot";

    /** Plans the restore of a single group of a host cluster. */
    private interface Selector {
        HostRestore select(String name) throws IOException;
    }

    private final @Nullable Selector selector; // Null for a cluster of nodes.
    private RestorePlan plan;
    // Whether the caller has specified a slot, but has not yet selected the group to which the slot refers.
    private boolean needsSelection;
    private boolean keepsSessions = true;
    private boolean allowsIncomplete;
    private boolean allowsDifferentMoments;
    private boolean allowsInconsistent;
    private int alpha;
    private HostMapping hostMapping = HostMapping.NONE;

    private Restoration(RestorePlan plan, @Nullable Selector selector) {
        this.plan = plan;
        this.selector = selector;
        this.alpha = plan.bootstrapConfig().alpha();
    }

    /**
     * Opens a backup to restore all of it. The backup is read completely to verify it. If the newest backup in a
     * directory is corrupt, an older backup and the log after it are used instead.
     *
     * @param backup a file written by {@link Operator#backUp}, or a directory maintained by {@link Operator#follow}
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
     * @throws IOException if the backup cannot be read, is corrupt, or does not contain this slot
     */
    public static Restoration ofBackup(Path backup, long slot) throws IOException {
        return open(backup, slot, UNLIMITED, null);
    }

    /**
     * Opens a backup to restore it to a point in time. If the backup ends earlier, {@link #shortfall} reports that. The
     * restore starts from the latest intact full backup at or before that time, and uses the log that follows it.
     *
     * <p>A backup is known to be complete only up to the later of two times: the timestamp of its last slot, and the
     * last time that a quorum confirmed that the backup was up to date. A backup that is not continuous is confirmed
     * only once, when it begins.
     *
     * @param backup the file or directory, as for {@link #ofBackup(Path)}
     * @param time the point in time, according to the members' clocks; commands that a leader received later are
     *     omitted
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
     * @throws IOException if the backup cannot be read, is corrupt or does not contain this slot, or if a key is
     *     missing or wrong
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
     * @throws IOException if the backup cannot be read or is corrupt, or a key is missing or wrong
     */
    public static Restoration ofEncryptedBackup(Path backup, BackupKeys keys, Instant time) throws IOException {
        return open(backup, UNLIMITED, time.toEpochMilli(), keys);
    }

    private static Restoration open(Path backup, long slot, long millis, @Nullable BackupKeys keys) throws IOException {
        if (BackupSource.isOfHosts(backup)) {
            return openHosts(backup, slot, millis, keys);
        }
        Restoration restoration =
                new Restoration(new NodeRestore(BackupSource.open(backup, slot, millis, keys), slot, millis), null);
        if (slot != UNLIMITED && restoration.slot() < slot) {
            throw new IOException(backup + " ends with slot " + restoration.slot() + ", before slot " + slot
                    + (restoration.trouble().isEmpty() ? "" : ": " + restoration.trouble()));
        }
        return restoration;
    }

    private static Restoration openHosts(Path backup, long slot, long millis, @Nullable BackupKeys keys)
            throws IOException {
        HostRestore all = new HostRestore(HostBackupSource.open(backup, UNLIMITED, millis, keys, group -> true));
        if (slot == UNLIMITED) {
            return new Restoration(all, name -> all);
        }
        Restoration restoration = new Restoration(
                all,
                name -> new HostRestore(HostBackupSource.open(
                        backup, slot, millis, keys, group -> group.name().equals(name))));
        restoration.needsSelection = true;
        return all.groups().size() == 1
                ? restoration.onlyGroup(all.groups().get(0).name())
                : restoration;
    }

    /**
     * Opens the data directory of a surviving member. Use this method if the cluster has permanently lost a majority of
     * its members. The values that this member voted for are treated as chosen, although there is no way to verify that
     * they were chosen. Data that was stored only on the lost members cannot be restored.
     *
     * @param survivor the surviving member's storage. No node may use the storage at the same time. The storage is
     *     opened in the same way as at node startup
     * @throws IOException if the storage cannot be read or lacks required data
     */
    public static Restoration ofSurvivor(DurableStorage survivor) throws IOException {
        return ofSurvivor(survivor, SurvivorSource.NO_STORES);
    }

    /**
     * Opens the data directory and the store of a surviving member, like {@link #ofSurvivor(DurableStorage)}. The
     * restored directory contains the complete state, so the new member starts with an empty store.
     *
     * @param survivor the surviving member's storage
     * @param stores finds the member's store, which must not change until the restoration is closed
     * @throws IOException if the storage or the store cannot be read, or they lack required data
     */
    public static Restoration ofSurvivor(DurableStorage survivor, SurvivingStores stores) throws IOException {
        return SurvivorSource.bootstrapConfigOf(survivor).group() == BootstrapConfig.CATALOG
                ? ofSurvivingHosts(List.of(survivor), stores)
                : new Restoration(new NodeRestore(SurvivorSource.open(survivor, stores), UNLIMITED, UNLIMITED), null);
    }

    /**
     * Opens the data directories of surviving hosts, like {@link #ofSurvivor(DurableStorage)}. Each group is taken from
     * its best surviving replica, and {@link #groups} reports what each group may have lost.
     *
     * @param survivors the storages of the surviving hosts, in any order. Pass the same storages, or copies of them,
     *     when restoring each host
     * @throws IOException if a storage cannot be read, or the storages do not belong to the hosts of one cluster
     * @throws IllegalArgumentException if the list is empty
     */
    public static Restoration ofSurvivingHosts(List<? extends DurableStorage> survivors) throws IOException {
        return ofSurvivingHosts(survivors, SurvivorSource.NO_STORES);
    }

    /**
     * Opens the data directories and the stores of surviving hosts, like {@link #ofSurvivingHosts(List)}. The restored
     * directories contain the complete state, so the new hosts start with empty stores.
     *
     * @param survivors the storages of the surviving hosts
     * @param stores finds the stores of the groups, which must not change until the restoration is closed. A replica
     *     that needs its store and lacks it does not count as a survivor
     * @throws IOException if a storage cannot be read, or the storages do not belong to the hosts of one cluster
     * @throws IllegalArgumentException if the list is empty
     */
    public static Restoration ofSurvivingHosts(List<? extends DurableStorage> survivors, SurvivingStores stores)
            throws IOException {
        if (survivors.isEmpty()) {
            throw new IllegalArgumentException("specify the storage of at least one surviving host");
        }
        HostRestore all = new HostRestore(new HostSurvivors(survivors, stores));
        return new Restoration(all, name -> all);
    }

    /** {@return whether the old cluster consists of hosts, in which case the new cluster does too} */
    public boolean isOfHosts() {
        return selector != null;
    }

    /** {@return the groups of a cluster of hosts, oldest first; empty for a cluster of nodes} */
    public List<RestoredGroup> groups() {
        return plan instanceof HostRestore hosts ? hosts.groups() : List.of();
    }

    /**
     * Restores only one group of a cluster of hosts.
     *
     * @param name the group's name
     * @throws IOException if the group does not exist at the point that is restored, or the backup cannot be read
     */
    public Restoration onlyGroup(String name) throws IOException {
        return onlyGroup(name, name);
    }

    /**
     * Restores only one group of a cluster of hosts, under another name.
     *
     * @param name the group's name in the old cluster
     * @param newName the group's name in the new cluster
     * @throws IOException if the group does not exist at the point that is restored, or the backup cannot be read
     * @throws IllegalArgumentException if the new name is not a valid name of a group
     */
    public Restoration onlyGroup(String name, String newName) throws IOException {
        Names.check("group", newName, GroupType.NAME_BYTES_MAX);
        if (selector == null) {
            throw new IOException("the old cluster consists of nodes, so it has no " + GroupNames.quote(name));
        }
        plan = selector.select(name).only(name, newName);
        needsSelection = false;
        return this;
    }

    /** {@return the last slot that is restored; for hosts, the sum of the last slots of the groups} */
    public long slot() {
        return plan.slot();
    }

    /** {@return the log time of the last command that is restored} */
    public Instant time() {
        return Instant.ofEpochMilli(plan.timeMillis());
    }

    /**
     * {@return whether all groups are restored to the same moment} If not, each group is still correct by itself. One
     * group may then contain a command, while another group lacks a command that was acknowledged earlier. {@link
     * #restore} then fails unless {@link #allowDifferentMoments} was called.
     */
    public boolean isConsistent() {
        return !(plan instanceof HostRestore hosts) || hosts.isConsistent();
    }

    /** Allows a restore of groups that are not {@linkplain #isConsistent from one moment}, except for ranges. */
    public Restoration allowDifferentMoments() {
        allowsDifferentMoments = true;
        return this;
    }

    /**
     * {@return a human-readable reason why the restore could break the transactions of {@code paxos-ranges}, or an
     * empty string} If there is such a reason, {@link #restore} fails unless {@link #allowInconsistent} was called.
     */
    public String inconsistency() {
        return plan instanceof HostRestore hosts ? hosts.inconsistency() : "";
    }

    /** Allows a restore despite an {@link #inconsistency}. This includes {@link #allowDifferentMoments}. */
    public Restoration allowInconsistent() {
        allowsInconsistent = true;
        return allowDifferentMoments();
    }

    /**
     * {@return the {@link #shortfall}, the {@link #inconsistency} and the {@link #warnings} as one text; empty if there
     * are none}
     */
    public String trouble() {
        return Stream.concat(Stream.of(shortfall(), inconsistency()), warnings().stream())
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining(isOfHosts() ? "\n" : "; "));
    }

    /**
     * {@return a human-readable reason why the restore would be incomplete, or an empty string} If there is such a
     * reason, {@link #restore} fails unless {@link #allowIncomplete} was called.
     */
    public String shortfall() {
        return needsSelection ? NEEDS_SELECTION : plan.shortfall();
    }

    /**
     * {@return human-readable warnings that do not prevent the restore} Examples are a stale backup, or a corrupt file
     * that was not needed.
     */
    public List<String> warnings() {
        return plan instanceof HostRestore hosts
                ? Stream.concat(hosts.mergedReplicas(hostMapping).stream(), plan.warnings().stream())
                        .toList()
                : plan.warnings();
    }

    /**
     * Allows an incomplete restore. Even if there is a {@link #shortfall}, {@link #restore} then restores the slots up
     * to {@link #slot}.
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
        return plan.oldMembership();
    }

    /** {@return the id of the old cluster} */
    public long cluster() {
        return BootstrapConfigCodec.clusterId(plan.bootstrapConfig());
    }

    /**
     * Ends all sessions of clients and nodes, as if the sessions had timed out after the last restored slot. The new
     * cluster then does not remember the responses that were sent in those sessions. Use this option if the new cluster
     * is a copy and no client of the original cluster will connect to it.
     */
    public Restoration withoutSessions() {
        keepsSessions = false;
        return this;
    }

    /**
     * Sets {@link Limits#alpha}, which a cluster cannot change later. The default is the value of the old cluster.
     *
     * @param slots the new value; members that start with {@code member(…)} must be given the same value
     */
    public Restoration withAlpha(int slots) {
        alpha = slots;
        return this;
    }

    /**
     * Gives the hosts of {@linkplain dev.multipaxos.PaxosGroup#setHosts placed groups} new ids. A placed group is
     * always restored on its own hosts, so the restore fails if one of those ids is not a host of the new cluster. The
     * other groups ignore the mapping.
     *
     * @param newIds the new id for each old one; an id that is not listed stays the same. If two hosts of a group get
     *     the same id, the group has one replica fewer. Pass the same mapping when restoring each host
     * @throws PaxosException.InvalidConfiguration if the old cluster has no host with one of the old ids, or a new id
     *     is not from 1 to 9,999
     */
    public Restoration withHostMapping(Map<Integer, Integer> newIds) {
        HostMapping mapping = new HostMapping(newIds);
        List<String> problems = new ArrayList<>(
                plan instanceof HostRestore hosts
                        ? hosts.unknownHosts(mapping)
                        : List.of("the old cluster consists of nodes, so it has no hosts to map"));
        if (newIds.values().stream().anyMatch(id -> id < 1 || id > HostEntry.ID_MAX)) {
            problems.add("the new id of a host must be from 1 to " + HostEntry.ID_MAX);
        }
        if (!problems.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(problems);
        }
        hostMapping = mapping;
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
     * @throws IOException if there is a {@link #shortfall}, the groups are not {@linkplain #isConsistent from one
     *     moment}, the storage is not empty, or a read or write fails. After a failed read or write, no node can start
     *     from the storage, and the storage must be emptied
     * @throws PaxosException.InvalidConfiguration if the membership or alpha is invalid, the node is not a member,
     *     or a host of a placed group is not a member
     */
    public void restore(int node, Membership membership, String founding, DurableStorage storage) throws IOException {
        requireUsable();
        if (!isConsistent() && !allowsDifferentMoments) {
            throw new IOException("nothing was restored: the groups may be from different moments, so one group may"
                    + " have a command while another lacks an earlier one. Use the file of a full backup that has one"
                    + " moment, or accept this (--allow-different-moments)");
        }
        RestorePlan.Target target = new RestorePlan.Target(
                node,
                membership,
                config(node, isOfHosts() ? GroupBootstrap.catalogMembers(membership) : membership, founding),
                founding.strip(),
                keepsSessions,
                hostMapping);
        Bytes stored = storage.foundingRecord();
        if (stored == null) {
            throw PortCheck.lacks(storage, "foundingRecord", "a restore");
        } else if (stored.length() > 0) {
            throw new IOException(storage + " is not empty: restore into an empty directory");
        }
        try (storage) {
            plan.write(target, storage);
        } catch (IOException e) {
            if (e instanceof StorageException refused && refused.code() == StorageException.Code.IN_USE) {
                throw new IOException(e.getMessage() + " Nothing was restored", e);
            }
            throw new IOException(
                    e.getMessage() + ". A node cannot start from the partially restored data: empty " + storage, e);
        }
    }

    /**
     * Creates the restored group in a running cluster of hosts. The source must have only one group, or one group must
     * have been selected with {@link #onlyGroup}. The group serves no calls until a majority of its replicas have the
     * complete data. If this method fails after it has created the group, call it again or remove the group.
     *
     * <p>If the hosts have an {@link dev.multipaxos.spi.Authorizer}, the operator needs the permissions {@code OPERATE}
     * and {@code CHANGE_MEMBERS} for the group.
     *
     * @param operator the operator that sends the requests
     * @param hosts the addresses of some hosts, as {@code host:port}
     * @throws IOException if there is a {@link #shortfall}, or the source cannot be read
     * @throws PaxosException.NotExecuted if a group with this name exists, the hosts cannot run the group, or they deny
     *     the request
     * @throws PaxosException.Unavailable if a host does not receive the data
     * @throws PaxosException.InvalidConfiguration if {@link #withoutSessions} was called
     */
    public void restoreInto(Operator operator, List<String> hosts) throws IOException {
        if (!(plan instanceof HostRestore groups)) {
            throw new IOException("nothing was restored: only a group of hosts can be restored into a running cluster");
        } else if (!keepsSessions) {
            throw new PaxosException.InvalidConfiguration(
                    List.of("a restore into a running cluster cannot end the old sessions; they expire by themselves"));
        }
        requireUsable();
        try {
            groups.upload(operator.requests().forGroup(null), hosts, hostMapping);
        } catch (PaxosException.Unavailable e) {
            throw Denials.reported(e);
        }
    }

    private void requireUsable() throws IOException {
        if (needsSelection) {
            throw new IOException("nothing was restored: " + NEEDS_SELECTION);
        } else if (highestSlot() > RestoreGap.START_MAX) {
            throw new IOException("nothing was restored: the log has reached slot " + highestSlot()
                    + " through hundreds of restores in a row, and has no room for another. Use an older backup, or"
                    + " copy the data to a new cluster through your application");
        } else if (!shortfall().isEmpty() && !allowsIncomplete) {
            throw new IOException("nothing was restored: " + shortfall()
                    + (isOfHosts()
                            ? "\nUse another copy if there is one, or accept this"
                            : ". Use another copy if there is one, or accept the state up to slot " + slot() + " at "
                                    + time())
                    + " (--allow-incomplete)");
        } else if (!inconsistency().isEmpty() && !allowsInconsistent) {
            throw new IOException("nothing was restored: " + inconsistency()
                    + ". Restore all groups from the file of one full backup, or accept this (--allow-inconsistent)");
        }
    }

    private long highestSlot() {
        return isOfHosts()
                ? groups().stream().mapToLong(RestoredGroup::slot).max().orElse(0)
                : slot();
    }

    private BootstrapConfig config(int node, Membership membership, String founding) {
        BootstrapConfig old = plan.bootstrapConfig();
        List<String> problems = new ArrayList<>(membership.problems());
        if (membership.members().stream().noneMatch(member -> member.id() == node)) {
            problems.add("node " + node + " is not among the members " + membership.members());
        }
        if (isOfHosts() && membership.members().stream().anyMatch(member -> member.id() > HostEntry.ID_MAX)) {
            problems.add("the id of a host must be at most " + HostEntry.ID_MAX);
        }
        if (plan instanceof HostRestore hosts) {
            problems.addAll(hosts.problems(
                    hostMapping, membership.members().stream().map(Member::id).toList()));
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
                .withLimits(old.valueBytesMax(), old.frameBytesMax());
        return BootstrapCheck.withAddresses(record, Address::plain);
    }

    /** Closes the backup or the surviving member's storage. */
    @Override
    public void close() throws IOException {
        plan.close();
    }
}
