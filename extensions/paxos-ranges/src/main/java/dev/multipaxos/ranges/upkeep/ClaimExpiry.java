package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Releases the claims on a range when their owners stop renewing them. A claim reserves keys for a transaction, keeps
 * old versions for a backup, or limits the range's growth. The timeouts use the leader's monotonic clock, so wrong wall
 * clocks have no effect. A new leader starts each timeout again. One check runs at a time.
 */
final class ClaimExpiry {

    private record Seen(long renewal, long nanos) {}

    private final Caller caller;
    private final int range;
    private Map<Long, Seen> known = Map.of();

    ClaimExpiry(Caller caller, int range) {
        this.caller = caller;
        this.range = range;
    }

    private static Duration timeout(Claim claim) {
        return Duration.ofSeconds(
                switch (claim.getKindCase()) {
                    case PIN -> 60;
                    case FULL, SLOW_ABOVE -> 15;
                    default -> 2;
                });
    }

    CompletableFuture<?> check(List<Claim> claims) {
        long now = caller.groups().nanoTime();
        Map<Long, Seen> present = new HashMap<>();
        List<CompletableFuture<Response>> releases = new ArrayList<>();
        for (Claim claim : claims) {
            Seen seen = known.get(claim.getId());
            if (seen == null || seen.renewal() != claim.getRenewal()) {
                seen = new Seen(claim.getRenewal(), now);
            } else if (now - seen.nanos() >= timeout(claim).toNanos()) {
                releases.add(caller.propose(range, Request.newBuilder().setRelease(claim.getId())));
            }
            present.put(claim.getId(), seen);
        }
        known = present;
        return Futures.all(releases);
    }
}
