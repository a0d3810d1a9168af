package dev.multipaxos.operator;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.backup.BackupLease;
import dev.multipaxos.operator.backup.BackupWriter;
import dev.multipaxos.operator.backup.ClearTextCheck;
import dev.multipaxos.operator.backup.ContinuousBackup;
import dev.multipaxos.operator.backup.SnapshotCopy;
import dev.multipaxos.operator.format.PrivateFiles;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.GroupLister;
import dev.multipaxos.operator.remote.InitCall;
import dev.multipaxos.operator.remote.MemberRoutes;
import dev.multipaxos.operator.remote.PlacementClient;
import dev.multipaxos.operator.remote.SharedConnections;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;

/**
 * An admin client for a running cluster. It reads the status of members, transfers leadership, and takes snapshots and
 * backups. If a member has an {@link dev.multipaxos.spi.Authorizer}, this client needs the permission {@link
 * dev.multipaxos.spi.Authorizer.Action#OPERATE}. A call that fails after a member has denied it fails with {@link
 * PaxosException.NotExecuted}, which names that member. A member rejects the requests if it runs a library version that
 * predates this class.
 *
 * <p>A method that takes one address uses only that member. A method that takes a list of addresses uses those
 * addresses to discover all members. It then selects a healthy member, and fails over to another member if necessary.
 * Such a method fails immediately if every connection is refused.
 *
 * <p>If the addresses belong to {@linkplain dev.multipaxos.PaxosHost hosts}, the methods address the catalog, which is
 * the group of all hosts. {@link #group} addresses one of the other groups.
 *
 * <p><b>Threads.</b> Any thread may call the methods. Futures are completed on a transport thread, which must not be
 * blocked. Blocking methods throw {@link java.io.InterruptedIOException} if the thread is interrupted.
 */
public final class Operator implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);
    private static final Duration TIMEOUT_MAX = Duration.ofDays(365);

    private final AdminClient requests;

    private Operator(AdminClient requests) {
        this.requests = requests;
    }

    AdminClient requests() {
        return requests;
    }

    /**
     * Starts an operator with the default limits. It can address hosts, and standalone nodes whose group id is 1.
     *
     * @param transport the transport that connects to the members. It must use TLS if the members require TLS. This
     *     method starts the transport on a loopback port that rejects all incoming connections, and {@link #close}
     *     closes the transport
     * @throws IOException if the transport cannot be started
     */
    public static Operator start(Transport transport) throws IOException {
        return start(transport, 1, Limits.defaults());
    }

    /**
     * Starts an operator for a group.
     *
     * @param transport the transport, as for {@link #start(Transport)}
     * @param group the group whose members receive the requests; hosts ignore it
     * @param limits the members' limits; only the maximum size of a network frame is used
     * @throws IOException if the transport cannot be started
     */
    public static Operator start(Transport transport, int group, Limits limits) throws IOException {
        transport.start("127.0.0.1:0", limits.frameBytes(), new RejectAllReceiver());
        return new Operator(new AdminClient(
                transport,
                new SharedConnections(transport),
                new MemberRoutes(),
                group,
                null,
                AdminClient.ANY_CLUSTER,
                TIMEOUT,
                SNAPSHOT_TIMEOUT));
    }

    /**
     * Sets how long to wait for an operation that makes no progress. An operation that makes progress, such as a large
     * copy, has no time limit.
     *
     * @param response the timeout for a response and for a quorum's confirmation; 20 seconds by default. The
     *     transport's own limit for {@link Transport#ask} also applies
     * @param snapshot how long to wait for a snapshot if the member still responds but neither writes nor sends any
     *     bytes of the snapshot; one hour by default
     * @return an operator with these timeouts; the two operators share one transport, so closing either operator closes
     *     both
     * @throws IllegalArgumentException if a timeout is not positive or is longer than a year
     */
    public Operator withTimeouts(Duration response, Duration snapshot) {
        for (Duration timeout : List.of(response, snapshot)) {
            if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(TIMEOUT_MAX) > 0) {
                throw new IllegalArgumentException("a timeout must be positive and at most a year, not " + timeout);
            }
        }
        return new Operator(requests.withTimeouts(response, snapshot));
    }

    /**
     * Returns an operator for one group of a host cluster. This method sends no request. The methods of the result take
     * the addresses of hosts. The methods that take a list of addresses find the group's hosts themselves, and throw
     * {@link PaxosException.NotHere} if the group does not exist. The requests for all groups share one connection per
     * host.
     *
     * <p>The results contain member ids. A member id is the id of the host, plus a multiple of 10,000 if the replica
     * was added after the group was created; {@link #hostOf} converts a member id to a host id. A new leader can be
     * specified by either id. For ten minutes after a transfer, the hosts neither rebalance the group's leadership nor
     * return it to a preferred leader.
     *
     * @param name the group's name
     * @return an operator that shares this operator's transport, so closing either operator closes both
     * @throws IllegalArgumentException if the name is empty, is not valid Unicode, or is longer than 255 bytes of UTF-8
     */
    public Operator group(String name) {
        return new Operator(requests.forGroup(checkName(name)));
    }

    static String checkName(String name) {
        Bytes encoded = Bytes.utf8(name);
        if (name.isEmpty()
                || encoded.length() > GroupType.NAME_BYTES_MAX
                || !encoded.toUtf8().equals(name)) {
            throw new IllegalArgumentException(
                    "a group name must be 1 to " + GroupType.NAME_BYTES_MAX + " bytes of valid UTF-8");
        }
        return name;
    }

    /**
     * Finds the host on which a member of a group runs.
     *
     * @param member a member id from a result of {@link #group}
     * @return the id of the host
     */
    public static int hostOf(int member) {
        return Placement.hostOf(member);
    }

    /**
     * Creates a new cluster from nodes or hosts that use {@code cluster(…)} and are waiting with empty directories. All
     * listed machines must be running, and none may have data or {@code allowBootstrap(false)}. The method retries for
     * the {@linkplain #withTimeouts response timeout}, and returns only when the cluster exists. It changes nothing in
     * an existing cluster. The members do not remember the request.
     *
     * <p>Call this once, when you know that the cluster is new. A call at every start would create an empty cluster
     * whenever the volumes are missing.
     *
     * @param members the addresses of some listed machines, as {@code host:port}; one is enough
     * @return true if the cluster is new, and false if it existed already
     * @throws IOException if the thread is interrupted
     * @throws PaxosException.Unavailable if the members were not ready in time; nothing was changed, and the message
     *     gives the reason for each address
     * @throws PaxosException.OutcomeUnknown if the members were asked to bootstrap, but did not confirm that in time
     * @throws PaxosException.InvalidConfiguration if there is no address, or one is malformed
     */
    public boolean init(List<String> members) throws IOException {
        return new InitCall(requests.transport(), requests.group(), members).await(requests.timeout());
    }

    /**
     * Finds out whether addresses belong to hosts or to standalone nodes. This method requires no permission, and fails
     * in the same cases as {@link #survey}.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @return whether the members are hosts
     * @throws IOException if the thread is interrupted
     */
    public boolean isHostCluster(List<String> members) throws IOException {
        return new ClusterProbe(requests.forGroup(null), members).findsCatalog();
    }

    /**
     * Lists the groups of a host cluster, including every group that was created before this call. This needs a
     * majority of all hosts, and does not wake any group.
     *
     * @param hosts the addresses of some hosts, as {@code host:port}
     * @return the groups
     * @throws IOException if the thread is interrupted
     * @throws PaxosException.Unavailable if no host can confirm that its list is up to date
     */
    public GroupListing listGroups(List<String> hosts) throws IOException {
        return Denials.reported(() -> GroupLister.current(new ClusterProbe(requests.forGroup(null), hosts)));
    }

    /**
     * Lists the groups that one host knows, with the status of that host's replicas. The list may be outdated. This
     * needs no other host, and does not wake any group.
     *
     * @param host the host's address, as {@code host:port}
     * @return the groups. The future fails with {@link PaxosException.Unavailable} if the host does not respond
     */
    public CompletableFuture<GroupListing> listGroups(String host) {
        return Denials.reported(GroupLister.local(requests, host));
    }

    /**
     * Requests the status of a host. The status includes the names of groups only if the client has the permission to
     * operate every group.
     *
     * @param host the host's address, as {@code host:port}
     * @return the status. The future fails with {@link PaxosException.Unavailable} if the host does not respond
     */
    public CompletableFuture<HostStatus> hostStatus(String host) {
        return Denials.reported(requests.hostStatus(host));
    }

    /**
     * Makes a host transfer the leadership of all its groups to other hosts, for example before maintenance. Until the
     * period ends or the host restarts, the hosts do not transfer leadership back. A group keeps its leader if none of
     * its other hosts can lead. {@link HostStatus#leading} shows the progress.
     *
     * @param host the host's address, as {@code host:port}
     * @param period how long the host stays drained, at most a year; zero ends an earlier drain
     * @return a future that completes when the host has begun the transfers. It fails with
     *     {@link PaxosException.Unavailable} if the host does not respond
     * @throws IllegalArgumentException if the period is negative or too long
     */
    public CompletableFuture<Void> drain(String host, Duration period) {
        if (period.isNegative() || period.compareTo(TIMEOUT_MAX) > 0) {
            throw new IllegalArgumentException("the period must be from zero to a year, not " + period);
        }
        int seconds = (int) period.plusNanos(999_999_999).toSeconds();
        return Denials.reported(requests.sendToHost(host, id -> new HostRequest(id, HostTask.DRAIN, "", 0, seconds), 0)
                .thenAccept(response -> AdminClient.requireOk(host, response)));
    }

    /**
     * Prepares to change the hosts of groups. This method sends no request.
     *
     * @param hosts the addresses of some hosts, as {@code host:port}
     * @param progress receives the number of moves in progress in the whole cluster, each time that number changes. It
     *     is called on the thread that called a method of the returned object
     * @return an object whose methods make the changes
     */
    public PlacementChanges placement(List<String> hosts, LongConsumer progress) {
        return new PlacementChanges(new PlacementClient(new ClusterProbe(requests.forGroup(null), hosts), progress));
    }

    /**
     * Discovers all members and requests their status in parallel.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @param awaited selects, by id, the members that get the full timeout to respond. The remaining members get at
     *     most half a second more once the first healthy member has responded
     * @return the members and their status
     * @throws IOException if the thread is interrupted
     * @throws PaxosException.Unavailable if no node responds; the message gives the reason for each address
     * @throws PaxosException.InvalidConfiguration if an address is malformed, or two addresses belong to different
     *     clusters
     */
    public ClusterSurvey survey(List<String> members, IntPredicate awaited) throws IOException {
        return Denials.reported(() -> new ClusterProbe(requests, members).survey(awaited, true));
    }

    /**
     * Discovers all members without requesting their status. This method requires no permission, and fails in the same
     * cases as {@link #survey}.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @return the members
     * @throws IOException if the thread is interrupted
     */
    public ClusterSurvey listMembers(List<String> members) throws IOException {
        return Denials.reported(() -> new ClusterProbe(requests, members).survey(id -> false, false));
    }

    /**
     * Requests the status of a member.
     *
     * @param member the member's address, as {@code host:port}
     * @return the status. The future fails with {@link PaxosException.Unavailable} if the member does not respond
     */
    public CompletableFuture<NodeStatus> status(String member) {
        return Denials.reported(requests.status(member));
    }

    /**
     * Transfers leadership, like {@link dev.multipaxos.PaxosNode#transferLeadership(int)}.
     *
     * @param member the address of any member, as {@code host:port}
     * @param node the id of the new leader, or 0 for the most up-to-date member other than the current leader
     * @return the id of the new leader. The future fails with {@link PaxosException.Unavailable} if leadership was not
     *     transferred
     */
    public CompletableFuture<Integer> transferLeadership(String member, int node) {
        return Denials.reported(requests.require(member, new AdminRequest(Task.TRANSFER_LEADERSHIP, node, 0))
                .thenCompose(response -> requests.pin(member, (int) response.slot())));
    }

    /**
     * Transfers leadership through the first healthy member that responds to the request.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @param node the id of the new leader, or 0 to let the cluster select a member other than the current leader
     * @return the id of the new leader
     * @throws IOException if the thread is interrupted
     * @throws PaxosException.NotExecuted if the cluster reports that leadership was not transferred
     * @throws PaxosException.OutcomeUnknown if a member reports that after another one has failed to respond
     * @throws PaxosException.Unavailable if the intended new leader does not respond, or if no member responds
     */
    public int transferLeadership(List<String> members, int node) throws IOException {
        return Denials.reported(() -> transferThroughAny(members, node));
    }

    private int transferThroughAny(List<String> members, int node) throws IOException {
        ClusterProbe probe = new ClusterProbe(requests, members);
        IntPredicate isTarget = id -> id == node || (requests.name() != null && hostOf(id) == node);
        ClusterSurvey survey = probe.survey(isTarget, true);
        for (ClusterSurvey.Entry target : survey.members()) {
            if (isTarget.test(target.id()) && target.status() == null) {
                throw new PaxosException.Unavailable(
                        "member " + node + " does not respond:\n  " + target.reachedAt() + ": " + target.failure());
            }
        }
        StringBuilder failures = new StringBuilder(ClusterProbe.failures(survey));
        boolean isUnconfirmed = false; // whether a member may have begun the transfer without responding
        for (ClusterSurvey.Entry member : survey.responding()) {
            try {
                AdminResponse response = Waits.await(
                        probe.requests().send(member.reachedAt(), new AdminRequest(Task.TRANSFER_LEADERSHIP, node, 0)));
                if (response.status() == Status.OK) {
                    int leader = (int) response.slot();
                    String address = survey.responding().stream()
                            .filter(other -> other.id() == leader)
                            .findFirst()
                            .orElse(member)
                            .reachedAt();
                    return Waits.await(probe.requests().pin(address, leader));
                } else if (response.status() != Status.OVERLOADED) {
                    String reason = AdminClient.reason(response);
                    throw isUnconfirmed
                            ? new PaxosException.OutcomeUnknown(reason
                                    + ". However, another member was asked first, and may have transferred leadership:"
                                    + failures)
                            : new PaxosException.NotExecuted(reason);
                }
                failures.append("\n  ")
                        .append(AdminClient.refusal(member.reachedAt(), response)
                                .getMessage());
            } catch (PaxosException.Unavailable e) {
                isUnconfirmed = true;
                failures.append("\n  ").append(e.getMessage());
            }
        }
        throw new PaxosException.Unavailable("no member confirmed the leadership transfer:" + failures);
    }

    /**
     * Asks a member to take a snapshot of all slots that it has applied so far, like {@link
     * dev.multipaxos.PaxosNode#snapshot}. The duration depends on the size of the state.
     *
     * @param member the member's address, as {@code host:port}
     * @return the last slot in the snapshot, once the snapshot is durable. On failure, the future fails with {@link
     *     PaxosException.Unavailable}
     */
    public CompletableFuture<Long> snapshot(String member) {
        return Denials.reported(status(member)
                .thenCompose(status -> requests.snapshot(member, status.log().executedSlot()))
                .thenApply(AdminResponse::slot));
    }

    /**
     * Asks a member to finish its key rotation, like {@link dev.multipaxos.PaxosNode#finishKeyRotation}. The member
     * must finish within the snapshot timeout that was set with {@link #withTimeouts}.
     *
     * @param member the member's address, as {@code host:port}
     * @return the encryption status of the member's data directory after the rotation. On failure, the future fails
     *     with {@link PaxosException.Unavailable}
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(String member) {
        return Denials.reported(requests.finishKeyRotation(member));
    }

    /**
     * Copies the complete state from one member. First, a quorum confirms that the member has every command that was
     * acknowledged before this call. The cluster keeps serving commands during the copy. {@link Restoration} creates a
     * new cluster from the backup.
     *
     * @param member the address of a member, as {@code host:port}; {@link #follower} finds a member that is not the
     *     leader
     * @param out the destination, which is not closed
     * @return the last slot in the backup
     * @throws IOException if the stream cannot be written or the copy is aborted; the bytes already written are then
     *     unusable
     * @throws PaxosException.Unavailable if the member does not respond or rejects the request, or if no quorum
     *     confirms that the member is up to date
     * @throws PaxosException.NotExecuted if a member encrypts its files, because this backup is in clear text
     */
    public long backUp(String member, OutputStream out) throws IOException {
        return Denials.reported(() -> copy(member, out));
    }

    private long copy(String member, OutputStream out) throws IOException {
        Description described = Waits.await(requests.forGroup(null).describe(member));
        if (BootstrapConfigCodec.decode(described.bootstrapRecord()).group() == BootstrapConfig.CATALOG) {
            return backUp(List.of(member), out, BackupOptions.defaults()).slot(); // One host may lack some groups.
        }
        ClearTextCheck.requireNoKeys(new ClusterProbe(requests, List.of(member)).survey(id -> false, true));
        long startMillis = System.currentTimeMillis();
        long deadline = System.nanoTime() + requests.timeout().toNanos();
        while (true) {
            // This fails immediately if the member is down or rejects the request.
            Waits.await(requests.status(member));
            long slot;
            try {
                slot = Waits.await(requests.readIndex(member));
            } catch (PaxosException.Unavailable e) {
                if (System.nanoTime() - deadline >= 0) {
                    throw new PaxosException.Unavailable(
                            "no quorum confirmed that the member has all acknowledged commands: " + e.getMessage());
                }
                Waits.pause(AdminClient.RETRY_MILLIS);
                continue;
            }
            try (BackupLease lease = new BackupLease(requests)) {
                SnapshotCopy.Source source = new SnapshotCopy.Source(member, slot, startMillis, false);
                return new SnapshotCopy(new ClusterProbe(requests, List.of(member)), source, lease, report -> {})
                        .write(out, null)
                        .slot();
            }
        }
    }

    /**
     * Writes a backup file. The backup contains every command acknowledged before this call, unless the options allow a
     * stale backup. The file appears only when it is complete and durable, and only its owner can read it. A killed
     * process leaves a file whose name ends in {@code .new}, which can be deleted.
     *
     * <p>The backup holds the state, the client sessions, the bootstrap record and the membership. It is copied from a
     * healthy follower, or from the leader if no follower is healthy. If that member fails, the backup restarts from
     * another member. Backups share the rate limit {@code Retention.transferBytesPerSecond} with the snapshot transfers
     * to lagging members.
     *
     * <p>A backup of hosts covers all groups, or only the group that was selected with {@link #group}. It fails, and
     * names the groups, if some groups cannot be copied. By default it {@linkplain BackupOptions#withConsistentGroups
     * tries} to capture all groups at the same moment. If only that fails, the file is kept and marked, and this method
     * throws {@link PaxosException.Unavailable}.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @param file a file that does not exist yet
     * @param options the encryption keys, and whether a stale backup is acceptable
     * @return a description of the backup
     * @throws IOException if the file exists or cannot be written, or a key is not available
     * @throws PaxosException.Unavailable if no quorum confirms that any member is up to date, or copying fails for
     *     every member that is tried
     * @throws PaxosException.NotExecuted if a member encrypts its files, and the options have neither keys nor {@link
     *     BackupKeys#clearText}
     */
    public BackupResult backUp(List<String> members, Path file, BackupOptions options) throws IOException {
        requireAbsent(file);
        // The temporary file needs a unique name, because two concurrent backups may have the same target file.
        String unique = Long.toHexString(ThreadLocalRandom.current().nextLong());
        Path unfinished = file.resolveSibling(file.getFileName() + "." + unique + ".new");
        try (BackupLease lease = new BackupLease(requests)) {
            BackupWriter.Taken taken = Denials.reported(
                    () -> BackupWriter.of(requests, members, options.settings()).toFile(unfinished, lease));
            requireAbsent(file);
            PrivateFiles.rename(unfinished, file);
            return resultOf(taken, file.toString());
        } finally {
            FileChanges.deleteIfExists(unfinished);
        }
    }

    private static BackupResult resultOf(BackupWriter.Taken taken, String backup) {
        if (!taken.missedMoment().isEmpty()) {
            throw new PaxosException.Unavailable(backup + " was written, but its groups are from different moments: "
                    + taken.missedMoment()
                    + "\nEach group is complete, but restoring them together needs --allow-different-moments. Take"
                    + " another backup, with longer pauses (--consistent) if necessary");
        }
        return taken.result();
    }

    private static void requireAbsent(Path file) throws IOException {
        if (Files.exists(file)) {
            throw new FileAlreadyExistsException(file + " already exists: specify another file, or remove it");
        }
    }

    /**
     * Writes a backup to a stream, like {@link #backUp(List, Path, BackupOptions)}. There is no failover after the
     * first byte has been written.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @param out the destination, which is not closed
     * @param options the encryption keys, and whether a stale backup is acceptable
     * @return a description of the backup
     * @throws IOException if the stream cannot be written or the copy is aborted; the bytes already written are then
     *     unusable
     */
    public BackupResult backUp(List<String> members, OutputStream out, BackupOptions options) throws IOException {
        try (BackupLease lease = new BackupLease(requests)) {
            BackupWriter.Taken taken = Denials.reported(
                    () -> BackupWriter.of(requests, members, options.settings()).write(out, null, lease));
            return resultOf(taken, "the backup");
        }
    }

    /**
     * Runs a continuous backup with the default options until the thread is interrupted. Unlike {@link #follow(Path,
     * List, Duration, BackupOptions, FollowListener)}, this method does not fail if no member responds at the start,
     * provided that the directory already holds a backup.
     *
     * @param directory the backup directory, which is created if necessary
     * @param members the addresses of some members, as {@code host:port}
     * @param backupEvery the interval between full backups
     * @param listener receives human-readable event messages, on any thread
     * @throws IOException if the directory cannot be written, belongs to another cluster, or is in use
     */
    public void follow(Path directory, List<String> members, Duration backupEvery, Consumer<String> listener)
            throws IOException {
        follow(directory, members, backupEvery, BackupOptions.defaults(), listener::accept, true);
    }

    /**
     * Runs a continuous backup until the thread is interrupted. This method writes periodic full backups to the
     * directory, and also copies the log between the backups. {@link Restoration} can therefore restore to any slot or
     * time. If the directory already holds backups, copying resumes where it stopped. To free space, choose the oldest
     * backup that you need and delete the files that are older. Once started, the backup keeps running through any
     * outage of the cluster, and reports the outage as a stall.
     *
     * <p>The backup polls for new slots every 200 ms. In a new cluster, it waits until the first command is chosen. It
     * switches to another member when the current one fails or stalls. It also discovers new members, so it keeps
     * working after all the given members have been replaced.
     *
     * <p>After a restart, the backup first reads the newest backup and log in the directory, and copies nothing
     * meanwhile. It takes an additional full backup in these cases:
     *
     * <ul>
     *   <li>The latest backup is corrupt, or the encryption key has changed.
     *   <li>The latest backup or a later log file is deleted while this method runs.
     *   <li>Every member has trimmed slots that the directory lacks. The slots in that gap cannot be restored.
     * </ul>
     *
     * @param directory the backup directory; if it does not exist, it is created with access for its owner only
     * @param members the addresses of some members, as {@code host:port}
     * @param backupEvery the interval between full backups
     * @param options the encryption keys, and whether stale backups are acceptable
     * @param listener receives events, and reports of how far the copy lags
     * @throws IOException if the directory cannot be written, belongs to another cluster, or is in use
     * @throws PaxosException.Unavailable if no member responds at the start, or the first backup fails
     */
    public void follow(
            Path directory, List<String> members, Duration backupEvery, BackupOptions options, FollowListener listener)
            throws IOException {
        follow(directory, members, backupEvery, options, listener, false);
    }

    private void follow(
            Path directory,
            List<String> members,
            Duration backupEvery,
            BackupOptions options,
            FollowListener listener,
            boolean waitsAtStart)
            throws IOException {
        try {
            ContinuousBackup.run(requests, members, directory, backupEvery, options.settings(), listener, waitsAtStart);
        } catch (PaxosException.Unavailable e) {
            throw Denials.reported(e);
        }
    }

    /**
     * Finds the healthiest member that has a state machine, preferring a follower to the leader.
     *
     * @param members the addresses of some members, as {@code host:port}
     * @return the address of that member
     * @throws PaxosException.Unavailable if no such member responds; the message gives the reason for each member
     */
    public String follower(List<String> members) throws IOException {
        return Denials.reported(() ->
                new ClusterProbe(requests, members).sources(id -> true).get(0).reachedAt());
    }

    /** Closes the transport. Pending requests fail. */
    @Override
    public void close() {
        requests.transport().close();
    }

    /** Rejects all incoming connections. */
    private static final class RejectAllReceiver implements Transport.Receiver {
        @Override
        public Bytes hello(int node) {
            return Bytes.EMPTY;
        }

        @Override
        public Transport.Verdict onHello(int dialled, String remote, Bytes theirs) {
            return Transport.Verdict.refused("this is an operator client, which does not accept connections");
        }

        @Override
        public void onPeer(int node, Bytes frame) {}

        @Override
        public void onBulk(int node, Bytes frame) {}

        @Override
        public void onClient(long connection, Bytes frame) {}

        @Override
        public void onBurstEnd() {}

        @Override
        public void onClientClosed(long connection) {}

        @Override
        public void onPeerConnected(int node) {}

        @Override
        public void onPeerDisconnected(int node) {}
    }
}
