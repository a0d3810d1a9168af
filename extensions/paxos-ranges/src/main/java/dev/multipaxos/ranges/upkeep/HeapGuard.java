package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.util.OneLineLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Stops the ranges on a host from growing once they together reach the host's heap limit for range data. A follower
 * cannot refuse a command on its own, because all replicas must reach the same result, so the guard acts through each
 * range's log. If a range grows while the host is over its limit, the guard proposes a command to that range. This
 * command, the <i>claim</i>, makes all replicas of the range discard its <i>history</i>: the old values of keys that
 * have since been overwritten. If that frees too little memory, the claim also makes the replicas refuse new data. The
 * claim expires unless it is renewed. Thread-safe.
 */
public final class HeapGuard {

    private static final OneLineLog LOG = OneLineLog.of(HeapGuard.class);
    private static final long RENEW_NANOS = 3_000_000_000L;

    private record Size(long bytes, long overwritten) {}

    private final long bytesMax;

    // These fields are guarded by this object's lock. The volatile ones may be read without it.
    private final Map<Integer, Size> sizes = new HashMap<>();
    private final Set<Integer> blocked = new TreeSet<>();
    private long bytes;
    private long overwrittenBytes;
    private volatile boolean refuses; // If false, the claims only make the ranges discard history.
    private long renewedNanos;
    private @Nullable Caller caller; // null until the host has started
    private volatile Claim claim = Claim.getDefaultInstance();

    public HeapGuard(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Starts to enforce the limit for the host at the given address. */
    public synchronized void start(Caller started, String address) {
        caller = started;
        renewedNanos = started.groups().nanoTime();
        claim = Claim.newBuilder()
                .setId(started.groups().random() | 1)
                .setFull(
                        "the ranges of the server at " + address + " have reached their limit of " + bytesMax
                                + " bytes of heap (RangeServer.Builder.heapBytes), so transactions that add data are refused. Delete data, add servers and call spread() on a host, enlarge the heap, or keep the ranges on disk (RangeServer.Builder.store)")
                .build();
    }

    /** {@return why this host makes its ranges refuse new data; empty if it does not} This method never blocks. */
    String refusal() {
        return refuses ? claim.getFull() : "";
    }

    /** Records the size of this host's replica of a range. */
    public synchronized void onResized(int range, long size, long overwritten) {
        Size before = Objects.requireNonNullElse(sizes.put(range, new Size(size, overwritten)), new Size(0, 0));
        bytes += size - before.bytes();
        overwrittenBytes += overwritten - before.overwritten();
        if (size <= before.bytes() || bytes <= bytesMax || caller == null) {
            return;
        }
        boolean isNew = blocked.add(range);
        if (!refuses && mustRefuse(bytesMax)) {
            refuses = true;
            LOG.warn("{}", claim.getFull());
            for (int each : blocked) {
                block(caller, each);
            }
        } else if (isNew) {
            block(caller, range);
        }
    }

    /**
     * {@return whether new data must be refused} That is the case if the data exceeds the limit even without its
     * history, or if history is not discarded fast enough.
     */
    private boolean mustRefuse(long limit) {
        return bytes - overwrittenBytes > limit || bytes - limit > limit / 8;
    }

    /**
     * Proposes the claim to a range, unless some host is too old to read claims. Claims were added in version 2 of the
     * request format. A host that leads no range may not know yet whether all hosts support that version. In that case,
     * it first asks the directory.
     */
    private void block(Caller via, int range) {
        Request.Builder command = Request.newBuilder()
                .setClaim(claim.toBuilder()
                        .setFull(refusal())
                        .setRenewal(via.groups().nanoTime()));
        CompletableFuture<?> formatKnown = via.hasFormat2()
                ? Futures.done()
                : via.read(
                        GroupNames.DIRECTORY,
                        Groups.Reach.LEADER,
                        Request.newBuilder().setKnows(range));
        Futures.logFailure(formatKnown.thenCompose(
                known -> via.hasFormat2() ? via.propose(range, command).thenAccept(claimed -> {}) : Futures.done()));
    }

    /**
     * Renews the claims, or releases them once the ranges use less than 95% of the limit.
     *
     * @param isHosted tells whether this host still has a replica of a range
     */
    public synchronized void tick(IntPredicate isHosted) {
        Caller via = caller;
        if (via == null || (blocked.isEmpty() && !refuses && bytes < bytesMax / 2)) {
            return;
        }
        sizes.keySet().removeIf(range -> !isHosted.test(range));
        bytes = sizes.values().stream().mapToLong(Size::bytes).sum();
        overwrittenBytes = sizes.values().stream().mapToLong(Size::overwritten).sum();
        long lowBytes = bytesMax - bytesMax / 20;
        boolean hasRoom = bytes < lowBytes;
        boolean isRenewalDue = via.groups().nanoTime() - renewedNanos >= RENEW_NANOS;
        if (refuses && !mustRefuse(lowBytes)) {
            refuses = false;
            isRenewalDue = true;
            LOG.info("the ranges use {} of {} bytes of heap, and accept new data again", bytes, bytesMax);
        }
        for (int range : List.copyOf(blocked)) {
            if (hasRoom || !sizes.containsKey(range)) {
                blocked.remove(range);
                if (via.hasFormat2()) {
                    Futures.logFailure(via.propose(range, Request.newBuilder().setRelease(claim.getId())));
                }
            } else if (isRenewalDue) {
                renewedNanos = via.groups().nanoTime();
                block(via, range);
            }
        }
    }
}
