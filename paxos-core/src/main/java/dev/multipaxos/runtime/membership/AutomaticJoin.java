package dev.multipaxos.runtime.membership;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.leadership.MetadataProposer;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.wire.BootstrapConfig;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Asks the leader to make this node a member, and repeats the request until it succeeds. Owned by the event loop. */
public final class AutomaticJoin {
    private static final long RETRY_NANOS = 200_000_000;

    /** The deadline is long, because catching up with a large state may take hours. */
    private static final Duration DEADLINE = Duration.ofDays(1);

    private final NodeIdentity identity;
    private final Replica replica;
    private final MemberChanges changes;
    private final AddressBook addresses;
    private final MetadataProposer leader;
    private final SplittableRandom ids;
    private @Nullable ChangeCall call;
    private String refusal = "";
    private long requestedNanos;
    private volatile String progress;

    public AutomaticJoin(
            NodeIdentity identity,
            Replica replica,
            MemberChanges changes,
            MetadataProposer leader,
            AddressBook addresses) {
        this.addresses = addresses;
        this.identity = identity;
        this.replica = replica;
        this.changes = changes;
        this.leader = leader;
        this.ids = new SplittableRandom(~identity.storageId() ^ identity.bootCount());
        this.progress = hasJoined() ? "" : describe("it has just started");
    }

    /** {@return why this node has not finished joining; empty if it has} Any thread may call this. */
    public String progress() {
        return progress;
    }

    private boolean hasJoined() {
        Register register = replica.register();
        Configuration former = register.former();
        return register.isRemoved(identity.node())
                || ((former == null ? register.members() : former).contains(identity.node())
                        && predecessors().isEmpty());
    }

    /** {@return the earlier hosts that had this host's address and are still members of the cluster} */
    public List<Integer> predecessors() {
        int self = identity.node();
        return identity.group() != BootstrapConfig.CATALOG || identity.isFounder(self)
                ? List.of()
                : addresses.sharingAddressWith(self).stream()
                        .filter(other -> other < self && replica.register().isMember(other))
                        .toList();
    }

    /** Called periodically. */
    public void sweep(long nowNanos) {
        if (progress.isEmpty() || hasJoined()) {
            progress = "";
        } else if (replica.register().isMember(identity.node())) {
            progress = describe(
                    predecessors().isEmpty()
                            ? "the membership change is not settled"
                            : "the groups of hosts " + predecessors()
                                    + ", which had this address, are getting new replicas");
        } else if (!leader.problem().isEmpty()) {
            if (call != null && replica.leader() != 0) {
                // The leader runs an earlier library version. It would add this node without removing the member whose
                // address this node has taken over.
                call.cancel();
            }
            progress = describe(leader.problem());
        } else {
            MembershipChange.Progress reported = request(nowNanos).progress();
            progress = describe(refusal.isEmpty() || reported.node() != 0 ? reported.why() : refusal);
        }
    }

    private ChangeCall request(long nowNanos) {
        ChangeCall last = call;
        if (last != null && (!last.isOver() || nowNanos - requestedNanos < RETRY_NANOS)) {
            return last;
        } else if (last != null) {
            refusal = last.future()
                    .handle((members, failure) -> failure == null ? "" : String.valueOf(failure.getMessage()))
                    .join();
        }
        RequestBudget own = new RequestBudget(1, 0); // The application's calls must not be able to block the join.
        own.enter(1, 0);
        Members.Request request = new Members.Request(0, Set.of(), Set.of(identity.node()), 0, 0, DEADLINE);
        ChangeCall next = new ChangeCall(own, request, ids.nextLong() | 1, nowNanos + DEADLINE.toNanos(), true);
        call = next;
        requestedNanos = nowNanos;
        changes.add(next);
        return next;
    }

    private String describe(String why) {
        return "it has id " + identity.node() + " and has not finished joining" + (why.isEmpty() ? "" : ": " + why);
    }
}
