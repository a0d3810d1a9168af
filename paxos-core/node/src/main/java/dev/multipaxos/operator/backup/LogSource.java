package dev.multipaxos.operator.backup;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Selects the member from which a {@link ContinuousBackup} reads. Another member is selected when the current member
 * fails, stops advancing, or cannot keep up with the cluster. An instance is owned by the thread of the copy.
 */
final class LogSource {
    private static final int PART_BYTES = 1 << 20;
    private static final long BARRIER_NANOS = 1_000_000_000L;
    /** If a member delivers neither slots nor a quorum's confirmation for this long, another member is selected. */
    private static final long SILENCE_NANOS = 3_000_000_000L;
    /** If a member delivers slots but the copy has not caught up for this long, another member is selected too. */
    private static final long LAGGING_NANOS = 30_000_000_000L;

    private final ClusterProbe probe;
    private final BackupLease lease;
    private final LagMonitor lag;
    private final FollowListener listener;
    private final List<Integer> abandoned = new ArrayList<>(); // The most recently abandoned member is last.
    private @Nullable Entry member;
    private String announced = "";
    private long selectedNanos;
    private @Nullable CompletableFuture<Long> barrier;
    private long barrierMillis;
    private long copiedAtBarrier;
    private long barrierNanos = System.nanoTime() - BARRIER_NANOS;

    LogSource(ClusterProbe probe, BackupLease lease, LagMonitor lag, FollowListener listener) {
        this.lease = lease;
        this.probe = probe;
        this.lag = lag;
        this.listener = listener;
    }

    /** {@return the address of the current member} If there is no current member, the healthiest member is selected. */
    String address() throws IOException {
        Entry current = member;
        if (current == null) {
            current = probe.sources(id -> false).stream()
                    .min(Comparator.comparingInt(candidate -> abandoned.indexOf(candidate.id())))
                    .orElseThrow();
            select(current);
        }
        return current.reachedAt();
    }

    private void select(Entry next) {
        member = next;
        barrier = null;
        selectedNanos = System.nanoTime();
        if (!next.reachedAt().equals(announced)) {
            // During a stall, the monitor reports the problem. Do not report each member that is tried.
            if (announced.isEmpty() || !lag.isStalled()) {
                listener.event("copying the log from " + next.reachedAt()
                        + (announced.isEmpty() ? "" : " instead of " + announced + ": " + lag.obstacle()));
            }
            announced = next.reachedAt();
        }
    }

    /** Abandons the current member. All other members are tried before it is selected again. */
    void abandon() {
        if (member != null) {
            abandoned.remove(/* element */ (Integer) member.id());
            abandoned.add(member.id());
            if (abandoned.size() > Membership.MEMBERS_MAX) { // The list must not grow with each replaced member.
                abandoned.removeFirst();
            }
            member = null;
        }
    }

    /** {@return the member's response to a request for the log, starting at this slot} */
    AdminResponse read(long slot) throws IOException {
        return read(address(), slot);
    }

    private AdminResponse read(String from, long slot) throws IOException {
        AdminResponse response = Waits.await(probe.requests().send(from, lease.logRequest(from, slot, PART_BYTES)));
        if (response.body().length() > 0) {
            Waits.await(probe.identify(from));
        }
        return response;
    }

    /**
     * Asks a quorum to confirm where the log ends, or collects the result of an earlier such request. This method does
     * not block. It also abandons the current member if that member is stuck.
     */
    void check() throws IOException {
        String from = address();
        long now = System.nanoTime();
        CompletableFuture<Long> pending = barrier;
        if (pending != null && pending.isDone()) {
            barrier = null;
            try {
                long slot = Waits.await(pending);
                // A log never shrinks, so a log that is shorter than the copy belongs to another cluster. If the
                // cluster has no instance id, no other check can reveal this.
                if (slot < copiedAtBarrier) {
                    throw new IOException(
                            from + " belongs to another cluster: a quorum confirms that its log ends at slot " + slot
                                    + ", but slot " + copiedAtBarrier + " was already copied. Use another directory");
                }
                lag.confirmed(slot, barrierMillis);
            } catch (PaxosException.Unavailable e) {
                lag.failed(String.valueOf(e.getMessage()));
            }
        } else if (pending == null && !lag.hasTarget() && now - barrierNanos >= BARRIER_NANOS) {
            barrierNanos = now;
            copiedAtBarrier = lag.copiedSlot();
            barrierMillis = System.currentTimeMillis();
            barrier = probe.requests()
                    .readIndex(from)
                    .thenCompose(slot -> probe.identify(from).thenApply(same -> slot));
        }
        long tenure = now - selectedNanos;
        if (Math.min(tenure, now - lag.progressNanos()) > SILENCE_NANOS
                || Math.min(tenure, now - lag.completeNanos()) > LAGGING_NANOS) {
            abandon();
        }
    }

    /** Switches to a member that still has the slot. {@return whether there is such a member} */
    boolean findHolder(long slot) throws IOException {
        for (Entry other : probe.sources(id -> true)) {
            try {
                AdminResponse response = read(other.reachedAt(), slot);
                if (response.status() == Status.OK && response.body().length() > 0) {
                    lag.failed("only other members still have slot " + slot);
                    select(other);
                    return true;
                }
            } catch (PaxosException.Unavailable e) {
                listener.event(String.valueOf(e.getMessage()));
            }
        }
        return false;
    }
}
