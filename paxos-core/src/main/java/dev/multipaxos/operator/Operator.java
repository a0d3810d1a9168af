package dev.multipaxos.operator;

import dev.multipaxos.Limits;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.ClientMessage.Operate;
import dev.multipaxos.wire.ClientMessage.Operated;
import dev.multipaxos.wire.ClientMessage.Status;
import dev.multipaxos.wire.ClientMessage.Task;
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

/**
 * Operates running members from another process: reads their status, transfers leadership, and takes snapshots and
 * backups. Members with an {@link dev.multipaxos.spi.Authorizer} ask it for {@link
 * dev.multipaxos.spi.Authorizer.Action#OPERATE}. Members of versions before this class refuse its requests.
 *
 * <p>A method that takes one address uses only that member. A method that takes a list finds all members through it,
 * picks a healthy one, and moves to another when that one fails. It fails at once if every connection is refused.
 *
 * <p><b>Threads.</b> Any. Futures are completed by a thread of the transport, which must not be blocked. Methods that
 * block end with an {@link java.io.InterruptedIOException} when the thread is interrupted.
 */
public final class Operator implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);
    private static final Duration TIMEOUT_MAX = Duration.ofDays(365);

    private final MemberRequests requests;

    private Operator(Transport transport, int group, Duration timeout, Duration snapshotTimeout) {
        this.requests = new MemberRequests(transport, group, MemberRequests.ANY_CLUSTER, timeout, snapshotTimeout);
    }

    /**
     * Starts.
     *
     * @param transport reaches the members, with TLS if they want it; it is started here, on a port of this machine
     *     that lets nobody in, and closed by {@link #close}
     * @return what asks members of group 1
     * @throws IOException if the transport cannot be started
     */
    public static Operator start(Transport transport) throws IOException {
        return start(transport, 1, Limits.defaults());
    }

    /**
     * Starts.
     *
     * @param transport as above
     * @param group the group whose members are asked
     * @param limits says how large the members' frames are
     * @return what asks them
     * @throws IOException if the transport cannot be started
     */
    public static Operator start(Transport transport, int group, Limits limits) throws IOException {
        transport.start("127.0.0.1:0", limits.frameBytes(), new Nobody());
        return new Operator(transport, group, TIMEOUT, SNAPSHOT_TIMEOUT);
    }

    /**
     * Sets how long to wait without progress. Work that makes progress, such as a large copy, has no time limit.
     *
     * @param response the wait for a response, and for the confirmation of a quorum; 20 seconds by default. The
     *     transport's own limit for {@link Transport#ask} applies too
     * @param snapshot the wait for a member that responds, but neither writes nor sends any bytes of a snapshot; one
     *     hour by default
     * @return an operator with these timeouts; it shares the transport with this one, so closing either closes both
     * @throws IllegalArgumentException if a timeout is not positive, or longer than a year
     */
    public Operator withTimeouts(Duration response, Duration snapshot) {
        for (Duration timeout : List.of(response, snapshot)) {
            if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(TIMEOUT_MAX) > 0) {
                throw new IllegalArgumentException("a timeout must be positive and at most a year, not " + timeout);
            }
        }
        return new Operator(requests.transport(), requests.group(), response, snapshot);
    }

    /**
     * Finds all members and requests their status, in parallel.
     *
     * @param members addresses of some members, {@code host:port}
     * @param awaited selects by id the members that get the whole timeout to respond. The others get half a second
     *     after the first healthy member has responded
     * @return the members
     * @throws IOException if the thread is interrupted
     * @throws PaxosException.Unavailable if no node responds, with the reason for each address
     * @throws PaxosException.InvalidConfiguration if an address is malformed, or two belong to different clusters
     */
    public ClusterSurvey survey(List<String> members, IntPredicate awaited) throws IOException {
        return new ClusterProbe(requests, members).survey(awaited, true);
    }

    /**
     * Finds all members without their status, which needs no permission. Fails as {@link #survey} does.
     *
     * @param members addresses of some members, {@code host:port}
     * @return the members
     * @throws IOException if the thread is interrupted
     */
    public ClusterSurvey listMembers(List<String> members) throws IOException {
        return new ClusterProbe(requests, members).survey(id -> false, false);
    }

    /**
     * Asks a member how it is.
     *
     * @param member its address, {@code host:port}
     * @return its status; or {@link PaxosException.Unavailable}, if it does not answer or may not be asked, with the
     *     reason
     */
    public CompletableFuture<NodeStatus> status(String member) {
        return requests.status(member);
    }

    /**
     * Has a member lead, as {@link dev.multipaxos.PaxosNode#transferLeadership(int)} does.
     *
     * @param member the address of any member, {@code host:port}
     * @param node who shall lead; 0: whoever knows the most of the log, but for the one that leads
     * @return the id of the new leader; or {@link PaxosException.Unavailable}, if leadership was not handed over, with
     *     the reason
     */
    public CompletableFuture<Integer> transferLeadership(String member, int node) {
        return requests.require(member, new Operate(Task.HAND_OVER, node, 0))
                .thenApply(response -> (int) response.slot());
    }

    /**
     * Has a member lead, through the first healthy member that responds to the request.
     *
     * @param members addresses of some members, {@code host:port}
     * @param node the member that shall lead; 0 lets the cluster choose one other than the leader
     * @return the id of the new leader
     * @throws IOException if the thread is interrupted
     * @throws PaxosException.NotExecuted if the cluster reports that leadership was not transferred
     * @throws PaxosException.Unavailable if that member, or every member, does not respond
     */
    public int transferLeadership(List<String> members, int node) throws IOException {
        ClusterProbe probe = new ClusterProbe(requests, members);
        ClusterSurvey survey = probe.survey(id -> id == node, true);
        for (ClusterSurvey.Entry target : survey.members()) {
            if (target.id() == node && target.status() == null) {
                throw new PaxosException.Unavailable(
                        "member " + node + " at " + target.reachedAt() + " does not answer: " + target.failure());
            }
        }
        StringBuilder failures = new StringBuilder(ClusterProbe.failures(survey));
        for (ClusterSurvey.Entry member : survey.responding()) {
            try {
                Operated response =
                        Waits.await(probe.requests().send(member.reachedAt(), new Operate(Task.HAND_OVER, node, 0)));
                if (response.status() == Status.OK) {
                    return (int) response.slot();
                } else if (response.status() != Status.OVERLOADED) {
                    throw new PaxosException.NotExecuted(MemberRequests.reason(response));
                }
                throw MemberRequests.refusal(member.reachedAt(), response);
            } catch (PaxosException.Unavailable e) {
                failures.append("\n  ").append(e.getMessage());
            }
        }
        throw new PaxosException.Unavailable("no member confirmed the transfer of leadership:" + failures);
    }

    /**
     * Has a member take a snapshot of all that it has executed now, as {@link dev.multipaxos.PaxosNode#snapshot} does.
     * It may take as long as the state is large.
     *
     * @param member its address, {@code host:port}
     * @return the last slot that is in it, once it is durable; or {@link PaxosException.Unavailable}, with the reason
     */
    public CompletableFuture<Long> snapshot(String member) {
        return status(member)
                .thenCompose(status -> requests.snapshot(member, status.log().executedSlot()))
                .thenApply(Operated::slot);
    }

    /**
     * Has a member finish its key rotation, as {@link dev.multipaxos.PaxosNode#finishKeyRotation} does. The deadline is
     * the snapshot timeout of {@link #withTimeouts}.
     *
     * @param member its address, {@code host:port}
     * @return the status of its storage afterwards; or {@link PaxosException.Unavailable}, with the reason
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(String member) {
        return requests.finishKeyRotation(member);
    }

    /**
     * Copies the whole state from one member, after a quorum has confirmed that the member has every command that was
     * acknowledged before this call. Commands go on meanwhile. {@link Restoration} makes a new cluster of it.
     *
     * @param member the address of a member, {@code host:port}; {@link #follower} finds one that does not lead
     * @param out where to; stays open
     * @return the last slot that is in it
     * @throws IOException if it cannot be written, or the copy broke off; then what was written is of no use
     * @throws PaxosException.Unavailable if the member does not answer or refuses, or no quorum confirms it
     */
    public long backUp(String member, OutputStream out) throws IOException {
        long begunMillis = System.currentTimeMillis();
        long deadline = System.nanoTime() + requests.timeout().toNanos();
        while (true) {
            Waits.await(requests.status(member)); // fails at once if the member is gone or refuses
            long slot;
            try {
                slot = Waits.await(requests.readIndex(member));
            } catch (PaxosException.Unavailable e) {
                if (System.nanoTime() - deadline >= 0) {
                    throw new PaxosException.Unavailable(
                            "no quorum confirmed that the member has all acknowledged commands: " + e.getMessage());
                }
                Waits.pause(MemberRequests.RETRY_MILLIS);
                continue;
            }
            return new SnapshotCopy(
                            new ClusterProbe(requests, List.of(member)),
                            new SnapshotCopy.Source(member, slot, begunMillis, false))
                    .write(out, null)
                    .slot();
        }
    }

    /**
     * Writes a backup that holds every command acknowledged before this call, unless the options allow a stale one. The
     * file appears when it is complete and durable, and only its owner can read it.
     *
     * @param members addresses of some members, {@code host:port}
     * @param file a file that does not exist yet
     * @param options encryption, and whether a stale backup is acceptable
     * @return what was written
     * @throws IOException if the file exists or cannot be written, or a key is not available
     * @throws PaxosException.Unavailable if no quorum confirms any member, or the copy fails from every member
     */
    public BackupResult backUp(List<String> members, Path file, BackupOptions options) throws IOException {
        requireAbsent(file);
        String unique = Long.toHexString(ThreadLocalRandom.current().nextLong()); // two backups may share a target
        Path unfinished = file.resolveSibling(file.getFileName() + "." + unique + ".new");
        try {
            BackupTask.Taken taken = new BackupTask(new ClusterProbe(requests, members), options).toFile(unfinished);
            requireAbsent(file);
            PrivateFiles.rename(unfinished, file);
            return taken.result();
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private static void requireAbsent(Path file) throws IOException {
        if (Files.exists(file)) {
            throw new FileAlreadyExistsException(file + " is there already: name another file, or remove it");
        }
    }

    /**
     * As {@link #backUp(List, Path, BackupOptions)}, to a stream. After the first byte there is no failover.
     *
     * @param members addresses of some members, {@code host:port}
     * @param out where to; stays open
     * @param options encryption, and whether a stale backup is acceptable
     * @return what was written
     * @throws IOException if it cannot be written, or the copy broke off; then what was written is of no use
     */
    public BackupResult backUp(List<String> members, OutputStream out, BackupOptions options) throws IOException {
        return new BackupTask(new ClusterProbe(requests, members), options)
                .toStream(out)
                .result();
    }

    /**
     * As {@link #follow(Path, List, Duration, BackupOptions, FollowListener)} with the default options, but continues
     * an existing directory even if no member responds at the start.
     *
     * @param directory the directory, made if need be
     * @param members addresses of some members, {@code host:port}
     * @param backupEvery how often the whole state is copied anew
     * @param news is told what happens, for people; by any thread
     * @throws IOException if the directory cannot be written, belongs to another cluster, or is in use; else this
     *     returns when the thread is interrupted
     */
    public void follow(Path directory, List<String> members, Duration backupEvery, Consumer<String> news)
            throws IOException {
        ClusterProbe probe = new ClusterProbe(requests, members);
        LogCopy.run(probe, directory, backupEvery, BackupOptions.defaults(), news::accept, true);
    }

    /**
     * Keeps a directory from which {@link Restoration} can restore any slot and time: periodic backups, and the log
     * between them as it grows. An existing directory is continued. Files older than a backup that is still wanted can
     * be deleted. Once running, this outlasts every outage of the cluster, and reports it as a stall.
     *
     * @param directory the directory; if it does not exist, it is created for its owner only
     * @param members addresses of some members, {@code host:port}
     * @param backupEvery how often the whole state is copied anew
     * @param options encryption, and whether stale backups are acceptable
     * @param listener receives events and the lag
     * @throws IOException if the directory cannot be written, belongs to another cluster, or is in use; else this
     *     returns when the thread is interrupted
     * @throws PaxosException.Unavailable if no member responds at the start, or the first backup fails
     */
    public void follow(
            Path directory, List<String> members, Duration backupEvery, BackupOptions options, FollowListener listener)
            throws IOException {
        LogCopy.run(new ClusterProbe(requests, members), directory, backupEvery, options, listener, false);
    }

    /**
     * Finds the healthiest member that has a state machine, and prefers a follower to the leader.
     *
     * @param members addresses of some members, {@code host:port}
     * @return its address
     * @throws PaxosException.Unavailable if none answers, with all reasons
     */
    public String follower(List<String> members) throws IOException {
        return new ClusterProbe(requests, members).sources(id -> true).get(0).reachedAt();
    }

    /** Closes the transport; open requests fail. */
    @Override
    public void close() {
        requests.transport().close();
    }

    /** Lets nobody in. */
    private static final class Nobody implements Transport.Receiver {
        @Override
        public Bytes hello(int node) {
            return Bytes.EMPTY;
        }

        @Override
        public Transport.Verdict onHello(int dialled, String remote, Bytes theirs) {
            return Transport.Verdict.refused("this is an operator, who takes no connections");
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
