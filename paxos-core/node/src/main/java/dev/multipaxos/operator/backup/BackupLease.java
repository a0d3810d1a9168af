package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.util.Delays;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Lease;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Makes the members keep what one backup has yet to copy: each snapshot whose copy has begun and, if the backup needs
 * it, the log after that snapshot. A timer renews the lease, so it also lasts while the backup waits for its output.
 * If this process dies, the lease expires on the members. Thread-safe.
 */
public final class BackupLease implements AutoCloseable {

    private static final Executor RENEWAL = Delays.executor(5, TimeUnit.SECONDS);

    /** How long {@link #close} waits for the members. A member that misses the request lets the lease expire. */
    private static final long END_MILLIS = 2_000;

    private final AdminClient requests;

    // The following fields are guarded by this.
    private final Set<String> members = new HashSet<>(); // The members that may hold something.
    private long id;
    private boolean holdsLogs;

    public BackupLease(AdminClient requests) {
        this.requests = requests.forGroup(null); // A host has one lease for all of its groups.
    }

    /** Makes the lease keep the log after each snapshot that is copied from now on. */
    synchronized void holdLogs() {
        holdsLogs = true;
    }

    synchronized boolean holdsLogs() {
        return holdsLogs;
    }

    /** {@return the lease for a request for a part of a member's snapshot} Starts the lease on that member. */
    synchronized Lease forSnapshot(String member) {
        if (members.isEmpty()) {
            id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
            renewLater(id);
        }
        members.add(member);
        return new Lease(id, holdsLogs);
    }

    /** {@return a request for a member's log} The member releases the slots that it sends in response. */
    synchronized AdminRequest logRequest(String member, long slot, int maxBytes) {
        Lease lease = members.contains(member) ? new Lease(id, holdsLogs) : Lease.NONE;
        return new AdminRequest(AdminRequest.builder(Task.LOG).setSlot(slot).setMaxBytes(maxBytes)).withLease(lease);
    }

    private void renewLater(long renewed) {
        RENEWAL.execute(() -> {
            List<String> holders = holders(renewed);
            if (!holders.isEmpty()) {
                renewLater(renewed);
                // Failures are ignored, because the next renewal is in time too.
                CompletableFuture<?> unused = send(holders, renewed, false);
            }
        });
    }

    private synchronized List<String> holders(long ofLease) {
        return ofLease == id ? List.copyOf(members) : List.of();
    }

    private CompletableFuture<?> send(List<String> holders, long lease, boolean ends) {
        AdminRequest request = new AdminRequest(
                AdminRequest.builder(Task.STATUS).setLease(lease).setLeaseEnds(ends));
        return CompletableFuture.allOf(
                holders.stream().map(member -> send(member, request)).toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<AdminResponse> send(String member, AdminRequest request) {
        try {
            return requests.send(member, request);
        } catch (RuntimeException e) { // The application has closed the transport.
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Releases everything, even if the thread is interrupted. The copy of a further snapshot starts a new lease. */
    @Override
    public void close() {
        List<String> holders;
        long ended;
        synchronized (this) {
            holders = List.copyOf(members);
            ended = id;
            members.clear();
        }
        Delays.completeOnTimeout(
                        send(holders, ended, true).handle((all, failure) -> true),
                        false,
                        END_MILLIS,
                        TimeUnit.MILLISECONDS)
                .join();
    }
}
