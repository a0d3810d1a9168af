package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.cluster.leadership.MetadataProposer;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader to make this node a member, and repeats the request until it succeeds. A node that the cluster
 * expects is not ready and serves no calls before that, because an orchestrator would take either as permission to stop
 * the next member. Any other node serves as soon as it has caught up. Owned by the event loop.
 */
public final class AutomaticJoin {
    private static final OneLineLog LOG = NodeLog.of(AutomaticJoin.class);
    private static final long RETRY_NANOS = 200_000_000;

    /** The deadline is long, because catching up with a large state may take hours. */
    private static final Duration DEADLINE = Duration.ofDays(1);

    private final NodeIdentity identity;
    private final int self;
    private final Replica replica;
    private final MemberChanges changes;
    private final AddressBook addresses;
    private final MetadataProposer leader;
    private final Probation probation;
    private final HostedReplicas replicas;
    private final SplittableRandom ids;
    private final boolean wasMemberAtStart;
    private @Nullable ChangeCall call;
    private String refusal = "";
    private String logged = "";
    private long requestedNanos;
    private String retirementRefusal = "";
    private boolean servesWithoutVote;
    private boolean isDone;
    private volatile String progress = "";

    AutomaticJoin(
            NodeIdentity identity,
            Replica replica,
            MemberChanges changes,
            MetadataProposer leader,
            AddressBook addresses,
            Probation probation,
            HostedReplicas replicas) {
        this.identity = identity;
        this.self = identity.node();
        this.replica = replica;
        this.changes = changes;
        this.leader = leader;
        this.addresses = addresses;
        this.probation = probation;
        this.replicas = replicas;
        this.ids = new SplittableRandom(~identity.storageId() ^ identity.bootCount());
        this.wasMemberAtStart = replica.register().isMember(self);
        report(hasVote() ? remainingWork() : "it has just started");
    }

    /** {@return why this node is not ready because of its join; empty if it is} Any thread may call this. */
    public String progress() {
        return progress;
    }

    /** {@return whether the join is complete} */
    public boolean isDone() {
        return isDone;
    }

    /** {@return whether the application's commands and reads may run} Once true, the result stays true. */
    public boolean mayServe() {
        return servesWithoutVote || hasVote();
    }

    /** {@return whether the change that added this node is settled} The node may have been removed since. */
    private boolean hasVote() {
        Register register = replica.register();
        Configuration former = register.former();
        return register.isRemoved(self) || (former == null ? register.members() : former).contains(self);
    }

    /**
     * {@return the hosts whose address this new host has taken over, and which are still members} A stored membership
     * may hold a host together with its predecessor.
     */
    public List<Integer> remainingPredecessors() {
        return identity.group() != BootstrapConfig.CATALOG || wasMemberAtStart || isDone
                ? List.of()
                : addresses.sharingAddressWith(self).stream()
                        .filter(replica.register()::isMember)
                        .toList();
    }

    /** {@return what a host that has its vote still waits for; empty if there is nothing} */
    private String remainingWork() {
        Register register = replica.register();
        // After a restart, only the newest host is taken for a successor. Other hosts must not wait for its groups.
        boolean mayBeSuccessor =
                !wasMemberAtStart || self == Collections.max(register.members().nodes());
        if (!mayBeSuccessor || identity.isInitialMember(self) || register.isRemoved(self)) {
            return "";
        } else if (!replicas.isAnnounced(self)) {
            return "it is adding itself to the catalog";
        }
        List<Integer> replaced = new ArrayList<>(replicas.beingReplaced(register));
        replaced.addAll(remainingPredecessors());
        if (replaced.isEmpty()) {
            return "";
        }
        return retirementRefusal.isEmpty()
                ? "the groups of the replaced hosts " + replaced + " are getting new replicas"
                : retirementRefusal;
    }

    /** Records why the catalog cannot move the groups of a replaced host; empty if it can. */
    public void onRetirement(String refused) {
        retirementRefusal = refused;
    }

    /** Called periodically. */
    void checkTimeouts(long nowNanos) {
        if (isDone) {
            return;
        } else if (hasVote()) {
            report(remainingWork());
        } else if (replica.register().isMember(self)) {
            report("the membership change is not settled");
        } else if (!leader.problem().isEmpty()) {
            report(leader.problem());
        } else {
            report(seekVote(nowNanos));
        }
    }

    /** Asks for a vote if the probation is over, and returns what this node waits for. */
    private String seekVote(long nowNanos) {
        Probation.Standing standing = probation.standing(replica.leader(), nowNanos);
        ChangeCall last = call;
        if (last == null || last.isDone()) {
            if (standing == null) {
                return "it is contacting the members";
            }
            servesWithoutVote |= hasCaughtUp() && !standing.isExpected();
            if (!standing.reason().isEmpty()) {
                log(standing.reason());
                return standing.reason();
            }
        }
        MembershipChange.Progress reported = request(nowNanos).progress();
        if (servesWithoutVote && !refusal.isEmpty()) {
            log(refusal);
        }
        String why = refusal.isEmpty() || reported.node() != 0 ? reported.why() : refusal;
        return why.isEmpty() ? "the membership change is in progress" : why;
    }

    /** Applies the test by which the leader decides that a new member has caught up. */
    private boolean hasCaughtUp() {
        long executed = replica.slotOut() - 1;
        long behind = replica.knownUpTo() - executed;
        return behind < identity.bootstrapConfig().alpha() && (executed > 0 || behind == 0);
    }

    /** Logs why this node has no vote. The health status does not show that once the node serves. */
    private void log(String why) {
        if (!why.equals(logged)) {
            logged = why;
            LOG.info("node {} does not vote yet: {}", self, why);
        }
    }

    /** Publishes what this node waits for. An empty reason ends the join. */
    private void report(String why) {
        isDone = why.isEmpty();
        progress = isDone || servesWithoutVote ? "" : "it has id " + self + " and has not finished joining: " + why;
    }

    private ChangeCall request(long nowNanos) {
        ChangeCall last = call;
        if (last != null && (!last.isDone() || nowNanos - requestedNanos < RETRY_NANOS)) {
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
}
