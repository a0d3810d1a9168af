package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;

/**
 * Tells whether another member would serve a client's watch better, because its state machine has been ahead of this
 * member's for some time. The most advanced member is never behind, and members that are equally slow or distant are
 * not either. Only watches use this class, so it costs nothing without them. Owned by the event loop.
 */
public final class PeerProgress {
    private static final long BEHIND_NANOS = 2_000_000_000L;

    private final Replica replica;
    private final AddressBook addresses;
    private final FitnessReports reports;
    private final LagTracker lag = new LagTracker();
    private long checkedNanos;
    private boolean isBehind;

    public PeerProgress(Replica replica, AddressBook addresses, FitnessReports reports, long nowNanos) {
        this.replica = replica;
        this.addresses = addresses;
        this.reports = reports;
        this.checkedNanos = nowNanos;
    }

    /** {@return whether this member lacks a slot that another member applied long ago} Called periodically. */
    public boolean isBehind(long nowNanos) {
        long periodNanos = reports.rules().periodNanos();
        if (nowNanos - checkedNanos < periodNanos) {
            return isBehind;
        }
        checkedNanos = nowNanos;
        if (reports.isHosted() && reports.lagNanos() >= periodNanos) {
            reports.request(); // The groups of a host report only on request.
        }
        long own = reports.own().apply().executedUpTo();
        long best = 0;
        for (int member : replica.register().members().nodes()) {
            Fitness report = reports.recent(member, nowNanos);
            if (report != null && addresses.kind(member) != Contact.Kind.WITNESS) {
                best = Math.max(best, report.apply().executedUpTo());
            }
        }
        isBehind = lag.update(best, own, nowNanos) >= BEHIND_NANOS && best > own;
        return isBehind;
    }
}
