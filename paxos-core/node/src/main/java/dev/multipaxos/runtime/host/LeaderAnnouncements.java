package dev.multipaxos.runtime.host;

import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The leadership claims that this host sends to one peer. A claim announces that this host leads a group. Only the
 * latest claim for each group is kept, and claims are numbered in order of creation. The peer acknowledges the highest
 * number up to which it has received every claim. From that number, this host knows exactly which claims to resend. A
 * peer that has restarted receives all claims again. Owned by the loop.
 */
final class LeaderAnnouncements {

    /**
     * The maximum number of claims in one heartbeat. The limit keeps heartbeats short, and therefore in order: the
     * transport lets a short message overtake a long one.
     */
    private static final int CLAIMS_PER_HEARTBEAT_MAX = 256;

    private final TreeMap<Long, Claim> byNumber = new TreeMap<>();
    private final Map<Integer, Long> numbers = new HashMap<>(); // Keyed by group.
    private final TreeSet<Long> withdrawals = new TreeSet<>();
    private long last;
    private long sentUpTo;

    void make(Claim claim) {
        Long before = numbers.put(claim.group(), ++last);
        if (before != null) {
            byNumber.remove(before);
            withdrawals.remove(before);
        }
        byNumber.put(last, claim);
        if (claim.isWithdrawn()) {
            withdrawals.add(last);
        }
    }

    boolean hasUnsent() {
        return sentUpTo < last;
    }

    /** {@return the claims for the next heartbeat} */
    HostHeartbeat.Claims next() {
        long from = sentUpTo;
        List<Claim> claims = new ArrayList<>();
        sentUpTo = last;
        for (Map.Entry<Long, Claim> claim : byNumber.tailMap(from, false).entrySet()) {
            if (claims.size() == CLAIMS_PER_HEARTBEAT_MAX) {
                sentUpTo = claim.getKey() - 1;
                break;
            }
            claims.add(claim.getValue());
        }
        return new HostHeartbeat.Claims(from, sentUpTo, claims);
    }

    /**
     * Handles the peer's acknowledgement. The caller has checked that it refers to claims that this host has made since
     * its latest start.
     */
    void onHeard(HostHeartbeat.Heard heard) {
        while (!withdrawals.isEmpty() && withdrawals.first() <= heard.claims()) {
            Claim withdrawal = Objects.requireNonNull(byNumber.remove(withdrawals.pollFirst()));
            numbers.remove(withdrawal.group());
        }
        if (heard.lacksClaims()) {
            sentUpTo = Math.min(sentUpTo, heard.claims());
        }
    }
}
