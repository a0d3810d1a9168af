package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long a new node must have been running before it asks for a vote. Normally it asks at once. A process
 * that the cluster does not expect may be a short job, whose vote would be lost when it ends. A process at an address
 * where many have joined recently is probably in a crash loop, and each join uses up an id. Owned by the event loop.
 */
final class Probation {
    /** The wait of a process that no address list names, and that does not replace a member. */
    private static final Duration UNLISTED = Duration.ofMinutes(5);

    /** This many nodes can join at one address without a wait. After that, the wait doubles with each join. */
    private static final int FREE_JOINS = 3;

    private static final Duration CRASH_LOOP_MIN = Duration.ofSeconds(10);
    private static final Duration CRASH_LOOP_MAX = Duration.ofHours(1);

    /** The wait starts again if no leader is known for this long. An election takes less time. */
    private static final long INTERRUPTION_NANOS = 10_000_000_000L;

    /**
     * The current state of the wait.
     *
     * @param isExpected whether an address list names this node, or this node has taken over a member's address
     * @param reason why the node does not ask for a vote yet; empty if it may ask
     */
    record Standing(boolean isExpected, String reason) {}

    private final NodeIdentity identity;
    private final AddressBook addresses;
    private final AddressList list;
    private final AddressProbe probe;
    private @Nullable Long stableSinceNanos;
    private long ledNanos;

    Probation(NodeIdentity identity, AddressBook addresses, AddressList list, AddressProbe probe) {
        this.identity = identity;
        this.addresses = addresses;
        this.list = list;
        this.probe = probe;
    }

    /** {@return the state of the wait; null until the members have responded} Called while a leader is known. */
    @Nullable
    Standing standing(int leader, long nowNanos) {
        long sinceNanos =
                stableSinceNanos == null || nowNanos - ledNanos > INTERRUPTION_NANOS ? nowNanos : stableSinceNanos;
        stableSinceNanos = sinceNanos;
        ledNanos = nowNanos;
        List<Integer> missing = list.missing();
        String own = Address.plain(identity.contact().address());
        boolean isExpected = list.contains(own) || (missing != null && !missing.contains(identity.node()));
        boolean isComplete = isExpected || missing != null;
        boolean probesAll = !isExpected;
        int joins = 0;
        for (Map.Entry<Integer, String> member : addresses.members().entrySet()) {
            if (probesAll || member.getKey() == leader) {
                AddressProbe.Finding found = probe.at(member.getValue());
                isComplete &= found != null;
                if (found != null) {
                    isExpected |= found.listsThisNode() || found.node() == identity.node();
                    joins = Math.max(joins, found.recentJoins());
                }
            }
        }
        return isComplete ? new Standing(isExpected, reason(isExpected, joins, nowNanos - sinceNanos)) : null;
    }

    private static String reason(boolean isExpected, int joins, long stableNanos) {
        if (!isExpected && stableNanos < UNLISTED.toNanos()) {
            return "no address list names it, so it votes only after running for " + UNLISTED.toMinutes() + " minutes";
        }
        long waitSeconds = joins < FREE_JOINS
                ? 0
                : Math.min(CRASH_LOOP_MAX.toSeconds(), CRASH_LOOP_MIN.toSeconds() << Math.min(joins - FREE_JOINS, 20));
        return Duration.ofNanos(stableNanos).toSeconds() >= waitSeconds
                ? ""
                : joins
                        + " nodes have recently joined at its address and lost their directories, so it votes only after"
                        + " running for " + waitSeconds + " s. Check that its directory is on a persistent volume";
    }
}
