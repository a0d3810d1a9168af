package dev.multipaxos.runtime.host;

import dev.multipaxos.wire.Beat;
import dev.multipaxos.wire.Beat.Claim;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What this host has to tell another one of the groups that it leads: the last claim for each, numbered in the order in
 * which they were made. The other one says up to which number it has them all, so what was lost is found exactly, and a
 * host that has started again gets everything. Owned by the loop.
 */
final class OwnClaims {

    /** A beat with so many is still a short frame, and these keep their order. */
    private static final int IN_A_BEAT_MAX = 256;

    private final TreeMap<Long, Claim> byNumber = new TreeMap<>();
    private final Map<Integer, Long> numbers = new HashMap<>(); // by group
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

    /** {@return those for the next beat} */
    Beat.Claims next() {
        long from = sentUpTo;
        List<Claim> claims = new ArrayList<>();
        sentUpTo = last;
        for (Map.Entry<Long, Claim> claim : byNumber.tailMap(from, false).entrySet()) {
            if (claims.size() == IN_A_BEAT_MAX) {
                sentUpTo = claim.getKey() - 1;
                break;
            }
            claims.add(claim.getValue());
        }
        return new Beat.Claims(from, sentUpTo, claims);
    }

    /** The other host says what it has of this life's claims. */
    void onHeard(Beat.Heard heard) {
        while (!withdrawals.isEmpty() && withdrawals.first() <= heard.claims()) {
            Claim withdrawal = Objects.requireNonNull(byNumber.remove(withdrawals.pollFirst()));
            numbers.remove(withdrawal.group());
        }
        if (heard.lacksClaims()) {
            sentUpTo = Math.min(sentUpTo, heard.claims());
        }
    }
}
