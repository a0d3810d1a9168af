package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.core.Awaited;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.calls.MembershipHandler;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.leadership.PeerDiskStatus;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles membership change requests. For a local caller, this class sends the request to the leader repeatedly, and
 * reads the outcome from the local log. On the leader, this class turns the oldest request into a change of the current
 * configuration. Requests are repeated to each new leader, so none of this state needs to be durable. Owned by the
 * event loop.
 */
public final class MemberChanges implements MembershipHandler, Deadlines.Task {

    public record Parts(
            Driver driver,
            JournalQueue storage,
            PeerNetwork network,
            IntToLongFunction announcedStorage,
            ClusterFeatureLevels levels) {}

    private static final long REPEAT_NANOS = 100_000_000;
    /** A request that is not repeated within this time is dropped. */
    private static final long FORGET_NANOS = 2_000_000_000;

    private final GroupConfig<?, ?> settings;
    private final boolean hasJoined;
    private final NodeIdentity identity;
    private final Parts parts;
    private final Replica replica;
    private final Leadership leadership;
    private final PeerDiskStatus disks;
    private final TurnClock clock;
    private final Deadlines.Timer timer;
    private final List<ChangeCall> calls = new ArrayList<>();
    private final Map<Long, Long> wanted =
            new LinkedHashMap<>(); // when each request was last received, in order of arrival
    private Ballot wantedIn = Ballot.ZERO; // the term to which those requests belong
    private Set<Integer> beingAdded = Set.of(); // the nodes that the first wanted request adds
    private @Nullable Supplier<JoinRules> joinRules; // null in a hosted group, which no node joins by itself
    private long lastSentNanos;

    public MemberChanges(
            GroupConfig<?, ?> settings,
            boolean hasJoined,
            NodeIdentity identity,
            Parts parts,
            Leadership leadership,
            PeerDiskStatus disks,
            TurnClock clock) {
        this.settings = settings;
        this.hasJoined = hasJoined;
        this.identity = identity;
        this.parts = parts;
        this.replica = parts.driver().replica();
        this.leadership = leadership;
        this.disks = disks;
        this.clock = clock;
        this.timer = clock.deadlines().timer(this);
        this.lastSentNanos = clock.nowNanos();
    }

    // ---- for this node's callers

    public void add(ChangeCall call) {
        calls.add(call);
        timer.poll();
        lastSentNanos = clock.nowNanos() - REPEAT_NANOS; // send immediately
    }

    /** Checks the progress of the local requests and repeats them. */
    @Override
    public void onDeadline(long nowNanos) {
        forgetEarlierTerms();
        boolean isRepeatDue = nowNanos - lastSentNanos >= REPEAT_NANOS;
        lastSentNanos = isRepeatDue ? nowNanos : lastSentNanos;
        Register register = replica.register();
        boolean governed = isInEffect(register);
        for (Iterator<ChangeCall> all = calls.iterator(); all.hasNext(); ) {
            ChangeCall call = all.next();
            call.read(register, governed);
            call.withdrawIfDue(nowNanos);
            if (!call.isDone()) {
                if (call.deadlineNanos() - nowNanos <= 0) {
                    call.expire();
                } else if (isRepeatDue) {
                    sendRequest(call, register);
                }
            }
            if (call.isDone()) {
                all.remove();
            }
        }
        if (leadership.isLeading()) {
            forget(nowNanos);
        } else {
            wanted.clear();
        }
        if (!calls.isEmpty() || !wanted.isEmpty()) {
            timer.poll();
        }
    }

    /** {@return whether the configuration of the last change is in effect} */
    private boolean isInEffect(Register register) {
        return replica.chosenUpTo() >= register.version() + settings.limits().alpha() - 1;
    }

    private void sendRequest(ChangeCall call, Register register) {
        int leader = leadership.leader();
        if (leadership.isLeading()) {
            call.onLeaderProgress(leader, lead(call.buildRequest(register, leader)));
        } else if (leader != 0 && parts.network().hasAnnounced(leader)) {
            parts.network().send(leader, new ControlMessage.ChangeMembers(call.buildRequest(register, leader)));
        } else if (leader != 0) {
            call.waits(leader, "the leader, node " + leader + ", cannot be reached from this node");
        }
    }

    /** Handles the leader's response. */
    public void onProgress(int leader, ChangeStatus progress) {
        forgetEarlierTerms();
        for (ChangeCall call : calls) {
            if (call.id() == progress.change()) {
                call.onLeaderProgress(leader, progress);
            }
        }
    }

    /** Handles the loss of the connection to a node. */
    public void onDisconnected(int node) {
        calls.forEach(call -> call.onDisconnected(node));
    }

    public void failAll(StopReason stopReason) {
        calls.forEach(call -> call.fail(stopReason.exception(call.mayTakeEffect())));
        calls.clear();
    }

    // ---- while this node leads

    /** Sets the rules for nodes that ask to be added. */
    void admitJoinsBy(Supplier<JoinRules> rules) {
        joinRules = rules;
    }

    /** {@return whether this leader is working on a change that adds a node} */
    boolean isAdding(int node) {
        return !wanted.isEmpty() && beingAdded.contains(node);
    }

    /** Handles a change request from another node. */
    public void onChangeRequest(int from, ChangeRequest changeRequest) {
        if (leadership.isLeading()) {
            parts.network().send(from, new ControlMessage.ChangeProgress(lead(changeRequest)));
        }
    }

    @Override
    public ChangeStatus change(ChangeRequest changeRequest) {
        return lead(changeRequest);
    }

    private void forgetEarlierTerms() {
        if (!wantedIn.equals(leadership.ballot())) {
            wantedIn = leadership.ballot();
            wanted.clear();
            calls.forEach(ChangeCall::onTermEnded);
        }
    }

    private void forget(long nowNanos) {
        if (wanted.values().removeIf(heard -> nowNanos - heard > FORGET_NANOS)) {
            parts.driver().handle(new Input.Change(null)); // the next change starts when its request is repeated
        }
    }

    private ChangeStatus lead(ChangeRequest requested) {
        forgetEarlierTerms();
        Register register = replica.register();
        JoinRules joins = requested.automatic() && joinRules != null ? joinRules.get() : null;
        ChangeRequest changeRequest = joins == null ? requested : joins.resolve(requested);
        long slot = register.slotOf(changeRequest.change());
        if (slot != 0) {
            wanted.remove(changeRequest.change());
            boolean settled = slot != register.version() || register.isSettled();
            return new ChangeStatus(
                    changeRequest.change(), 0, 0, "", false, slot, settled, settled || isInEffect(register));
        }
        if (register.mayHaveForgotten(changeRequest.base())) {
            // A caller would take a refusal as proof that the change has had no effect. A joining node only asks again.
            String why = "too many other changes have been made since this change was first requested, so it is"
                    + " unknown whether this change took effect: check the members, and request another change if"
                    + " necessary";
            return changeRequest.automatic() ? refuse(changeRequest, why) : waiting(changeRequest, 0, 0, why);
        }
        String problem = changeRequest.withdrawn() ? "the change was withdrawn" : problem(register, changeRequest);
        if (problem != null) {
            return refuse(changeRequest, problem);
        }
        String obstacle = joins == null ? "" : joins.obstacle(changeRequest);
        if (!obstacle.isEmpty()) {
            return refuse(changeRequest, obstacle); // The node asks again, and other changes can run meanwhile.
        }
        wanted.put(changeRequest.change(), clock.nowNanos());
        timer.poll();
        if (!isFirst(changeRequest)) {
            return waiting(changeRequest, 0, 0, "another membership change is ahead of this one");
        } else if (!register.isSettled()) {
            return waiting(
                    changeRequest, 0, 0, "the membership change in slot " + register.version() + " is not settled yet");
        }
        beingAdded = changeRequest.added();
        return propose(register, changeRequest, joins == null ? this::storage : joins::storage);
    }

    private ChangeStatus refuse(ChangeRequest changeRequest, String problem) {
        if (isFirst(changeRequest) && replica.hasProposedChange()) {
            return waiting(changeRequest, 0, 0, ""); // already proposed, so the log determines the outcome
        } else if (isFirst(changeRequest)) {
            parts.driver().handle(new Input.Change(null));
        }
        wanted.remove(changeRequest.change());
        // A refusal tells the caller that this process has not proposed the change, in this term or an earlier one.
        return replica.isRecovered()
                ? new ChangeStatus(changeRequest.change(), 0, 0, problem, true)
                : waiting(changeRequest, 0, 0, "the slots of earlier leader terms are not chosen yet");
    }

    /** Returns whether this is the request that is currently being carried out. */
    private boolean isFirst(ChangeRequest changeRequest) {
        return !wanted.isEmpty() && wanted.keySet().iterator().next() == changeRequest.change();
    }

    private static ChangeStatus waiting(ChangeRequest changeRequest, int node, long slots, String why) {
        return new ChangeStatus(changeRequest.change(), node, slots, why, false);
    }

    /** Returns why a request can never take effect, or null if it can. */
    private @Nullable String problem(Register register, ChangeRequest changeRequest) {
        for (int node : changeRequest.removed()) {
            if (!register.members().contains(node)) {
                return "node " + node + " is not a member; the members are "
                        + register.members().nodes();
            }
        }
        for (int node : changeRequest.added()) {
            if (register.members().contains(node)) {
                return "node " + node + " is already a member";
            } else if (register.isRemoved(node) || register.isMember(node)) {
                return "node " + node
                        + " was removed, and ids are never reused. Start the machine with an empty directory"
                        + " and a new id, for example " + free(register) + ", and add that id";
            }
        }
        int count = register.members().size()
                - changeRequest.removed().size()
                + changeRequest.added().size();
        int all = register.members().size() + changeRequest.added().size();
        boolean zones = countsZones(register, changeRequest);
        if (count == 0) {
            return "no member would be left";
        } else if (all > Configuration.MEMBERS_MAX) {
            return "until the change is settled there would be " + all
                    + " members, counting old and new, but the maximum is " + Configuration.MEMBERS_MAX
                    + ". Remove some members first";
        } else if (nodes(register, changeRequest)
                .allMatch(node -> parts.network().isWitness(node))) {
            return "only witnesses would be left, which have no state machine";
        } else if (changeRequest.phase1() == 0 && !isMajority(register.members())) {
            return "the cluster uses custom quorums: specify with withQuorums(…) how many of the "
                    + (zones ? "zones" : count + " members") + " form a quorum after the change";
        } else if (!zones
                && hasInvalidQuorums(
                        changeRequest, count)) { // zones are checked once each new node has reported its zone
            return invalidQuorumsMessage(changeRequest, count, "members");
        } else if (identity.bootstrapConfig().members().size() == 1
                && !hasJoined
                && identity.isInitialMember(identity.node())) {
            return "node " + identity.node()
                    + " bootstrapped the cluster alone, so starting it in the same way on an empty"
                    + " directory would bootstrap a second cluster beside the other members. Restart"
                    + " it on its current directory with join(…) instead of member(…), and repeat the request";
        }
        return null;
    }

    private static Stream<Integer> nodes(Register register, ChangeRequest changeRequest) {
        return Stream.concat(
                changeRequest.added().stream(),
                register.members().nodes().stream()
                        .filter(node -> !changeRequest.removed().contains(node)));
    }

    private static boolean isMajority(Configuration members) {
        return members.quorums().equals(Quorums.majority(members.quorums().voters()));
    }

    private static boolean hasInvalidQuorums(ChangeRequest changeRequest, int count) {
        return changeRequest.phase1() != 0
                && (changeRequest.phase1() > count
                        || changeRequest.phase2() > count
                        || changeRequest.phase1() + changeRequest.phase2() <= count);
    }

    private static String invalidQuorumsMessage(ChangeRequest changeRequest, int count, String voters) {
        return "quorums of " + changeRequest.phase1() + " and " + changeRequest.phase2() + " of " + count + " " + voters
                + " are invalid: each must be at most the total, and they must intersect";
    }

    private static int free(Register register) {
        return (int) register.named().last(register.named().count() - 1) + 1;
    }

    /**
     * Turns a request into a new configuration. The configuration binds each voter to its data directory, by recording
     * the storage id that the voter uses in protocol messages.
     */
    private ChangeStatus propose(Register register, ChangeRequest changeRequest, IntToLongFunction storageOf) {
        TreeSet<Integer> nodes = new TreeSet<>(nodes(register, changeRequest).toList());
        if (nodes.stream().noneMatch(node -> parts.network().addresses().kind(node) == Contact.Kind.STATE)) {
            int silent = nodes.stream()
                    .filter(node -> parts.network().addresses().kind(node) == Contact.Kind.UNKNOWN)
                    .findFirst()
                    .orElseThrow();
            return waiting(
                    changeRequest,
                    silent,
                    0,
                    "node " + silent + " has not yet reported whether it has a state machine");
        }
        List<Voter> voters = new ArrayList<>();
        Set<String> zones = new HashSet<>();
        for (int node : nodes) {
            long storage = storageOf.applyAsLong(node);
            if (storage == 0) {
                return waiting(changeRequest, node, 0, reason(node, 0));
            }
            String zone = countsZones(register, changeRequest) ? zone(register.members(), node) : "";
            if (zone.isEmpty() && countsZones(register, changeRequest)) {
                return waiting(
                        changeRequest,
                        node,
                        0,
                        "node " + node
                                + " has not reported a zone, but the quorums are to count zones: restart it on its"
                                + " current directory with cluster(…) and zone(…), or with join(new Member(" + node
                                + ", address, zone), …)");
            }
            zones.add(zone);
            voters.add(new Voter(node, storage, zone));
        }
        int count = countsZones(register, changeRequest) ? zones.size() : voters.size();
        if (hasInvalidQuorums(changeRequest, count)) {
            return refuse(changeRequest, invalidQuorumsMessage(changeRequest, count, "zones"));
        } else if (changeRequest.zones() != null && zones.size() == 1 && !zones.contains("") && voters.size() > 1) {
            return refuse(
                    changeRequest,
                    "all members are in zone " + voters.get(0).zone() + ", so quorums cannot count zones");
        }
        Quorums quorums = changeRequest.phase1() == 0
                ? Quorums.majority(count)
                : new Quorums(count, changeRequest.phase1(), changeRequest.phase2());
        Configuration next = new Configuration(quorums, voters);
        FeatureLevels needed = FeatureLevels.of(next);
        parts.network().handshake().require(needed);
        FeatureLevelMonitor.requireOfStorage(parts.storage(), parts.levels(), needed);
        parts.driver()
                .handle(new Input.Change(
                        new Value.Reconfigure(changeRequest.change(), register.version(), next), disks.nodes()));
        Awaited awaited = replica.awaited();
        return awaited == null
                ? waiting(changeRequest, 0, 0, "")
                : waiting(changeRequest, awaited.node(), awaited.slots(), reason(awaited.node(), awaited.slots()));
    }

    /**
     * Returns a node's storage id. This method does not use the id that was recorded during the handshake. That id
     * might belong to a second process with the same node id, which was never allowed to vote.
     */
    long storage(int node) {
        long named = replica.register().members().storage(node);
        long known = named == 0 ? replica.storage(node) : named;
        return known == 0 ? parts.announcedStorage().applyAsLong(node) : known;
    }

    /**
     * {@return why a change is waiting for the given node} If the local node refused the other node's handshake, only
     * the local node knows the details.
     */
    private String reason(int node, long slots) {
        String lack = parts.network().handshake().lack(node);
        String full = disks.of(node);
        boolean mayBeCopying = slots == 0
                && parts.network().isConnected(node)
                && !replica.register().isMember(node);
        if (lack.isEmpty() && full.isEmpty() && mayBeCopying) {
            return ChangeCall.reason(node, 0) + ", or is still copying the log that the change feed retains";
        }
        return !lack.isEmpty() ? lack : !full.isEmpty() ? full : ChangeCall.reason(node, slots);
    }

    private static boolean countsZones(Register register, ChangeRequest changeRequest) {
        Boolean wanted = changeRequest.zones();
        return wanted == null ? register.members().hasZones() : wanted;
    }

    /**
     * A member that already has a zone keeps that zone. For any other node, the zone that the node itself reports is
     * used.
     */
    private String zone(Configuration members, int node) {
        String zone = members.zone(node);
        return zone.isEmpty() ? parts.network().addresses().zone(node) : zone;
    }

    @Override
    public ClientMessage.Description describe(long id) {
        return new ClientMessage.Description(
                id,
                identity.bootstrapRecord(),
                identity.node(),
                replica.register(),
                parts.network().addresses().contacts(),
                leadership.leader(),
                parts.network().handshake().instanceId(),
                isStale());
    }

    /**
     * Returns whether this node's list of members may be outdated. A change takes effect α ({@code Limits.alpha}) slots
     * after the slot in which it is chosen. A node that lags by fewer than α slots therefore knows the current members.
     */
    private boolean isStale() {
        return leadership.leader() == 0
                || replica.knownUpTo() - replica.slotOut() >= settings.limits().alpha();
    }
}
