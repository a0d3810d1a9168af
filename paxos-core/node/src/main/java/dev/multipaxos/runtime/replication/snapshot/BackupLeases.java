package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The leases of the backups that copy from this process. A lease keeps what a backup has yet to copy ({@link
 * SnapshotExporter}), until the backup ends the lease or stops renewing it. The groups of a host share one instance, so
 * one request renews a lease for all of them. Thread-safe.
 */
public final class BackupLeases {

    /** A lease expires this long after its last renewal. */
    static final long LENGTH_NANOS = 30_000_000_000L;

    private static final class Lease {
        private final List<Runnable> holders = new ArrayList<>();
        private long expiresNanos;
    }

    private final Map<Long, Lease> leases = new HashMap<>(); // guarded by this

    /** Handles a request that renews or ends a lease. */
    public AdminResponse handle(AdminRequest request, long nowNanos) {
        if (request.fields().getLeaseEnds()) {
            remove(request.lease().id()).forEach(Runnable::run);
        } else {
            renew(request.lease().id(), nowNanos);
        }
        return new AdminResponse(request.id(), Status.OK, 0, 0, 0, Bytes.EMPTY);
    }

    private synchronized List<Runnable> remove(long id) {
        Lease lease = leases.remove(id);
        return lease == null ? List.of() : lease.holders;
    }

    /** Renews a lease, or creates it. */
    synchronized void renew(long id, long nowNanos) {
        leases.values().removeIf(lease -> nowNanos - lease.expiresNanos >= 0);
        leases.computeIfAbsent(id, unknown -> new Lease()).expiresNanos = nowNanos + LENGTH_NANOS;
    }

    /** Runs an action when a backup ends its lease. The action does not run if the lease expires. */
    synchronized void onEnd(long id, Runnable action) {
        Lease lease = leases.get(id);
        if (lease != null) {
            lease.holders.add(action);
        }
    }

    /** {@return when a lease expires; {@code ended} if it no longer exists} */
    synchronized long expiresNanos(long id, long ended) {
        Lease lease = leases.get(id);
        return lease == null ? ended : lease.expiresNanos;
    }
}
