package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles requests to transfer leadership. Every node handles the requests of its local application, and the leader
 * also handles the requests of other members. Owned by the event loop.
 */
public final class LeadershipTransfers implements Deadlines.Task {

    /** A request from the local application. */
    private static final class LocalTransferRequest {
        private final TransferLeadershipCall call;
        private int from; // the leader when the request was first checked; 0 until a leader is known
        private boolean requested;
        private Ballot requestedIn = Ballot.ZERO;

        LocalTransferRequest(TransferLeadershipCall call) {
            this.call = call;
        }
    }

    /**
     * A member that requested a transfer. The member is notified only if the transfer fails. If the transfer succeeds,
     * the member sees that there is a new leader.
     */
    private record TransferRequester(int node, int to) {}

    /** The request, the pending slots, the successor's promises and its first heartbeat each take a round trip. */
    private static final int ROUND_TRIPS = 4;

    /** With this limit, an operator's request is answered within its default timeout. */
    private static final long NETWORK_NANOS_MAX = 4_000_000_000L;

    private final int self;
    private final Driver driver;
    private final PeerNetwork network;
    private final FitnessReports fitness;
    private final Replica replica;
    private final Leadership leadership;
    private final Deadlines deadlines;
    private final Deadlines.Timer timer; // The turn in which it runs also calls poll.
    private final List<LocalTransferRequest> localRequests = new ArrayList<>();
    private final List<TransferRequester> requesters = new ArrayList<>();

    LeadershipTransfers(
            int self,
            Driver driver,
            PeerNetwork network,
            FitnessReports fitness,
            Leadership leadership,
            Deadlines deadlines) {
        this.deadlines = deadlines;
        this.timer = deadlines.expiryTimer(this);
        this.self = self;
        this.driver = driver;
        this.network = network;
        this.fitness = fitness;
        this.replica = driver.replica();
        this.leadership = leadership;
    }

    /** {@return the time that a transfer may spend on the network, to be added to a wait} Any thread may call this. */
    public static long networkNanos(PeerLinks links) {
        return Math.min(ROUND_TRIPS * links.timeoutNanosMax(), NETWORK_NANOS_MAX);
    }

    /** {@return the time that a transfer of this group may spend on the network} */
    public long networkNanos() {
        return networkNanos(network.links());
    }

    public void add(TransferLeadershipCall call) {
        localRequests.add(new LocalTransferRequest(call));
        timer.at(deadlines.nowNanos());
    }

    /**
     * Handles another member's request. A node that is not the leader ignores the request, because the requester will
     * learn which node leads.
     */
    public void onTransferLeadership(int from, ControlMessage.TransferLeadership wanted) {
        if (replica.isLeader()) {
            String problem = begin(wanted.to());
            if (problem == null) {
                requesters.add(new TransferRequester(from, wanted.to()));
                timer.poll();
            } else {
                network.send(from, new ControlMessage.TransferLeadershipRefused(wanted.to(), problem));
            }
        }
    }

    /** Asks the leader to transfer leadership to this node, and returns whether the request was sent. */
    boolean requestTransfer(int leader) {
        return canTakeOver(leader) && network.send(leader, new ControlMessage.TransferLeadership(self));
    }

    /** Transfers this node's leadership to the best member that can take over, if there is such a member. */
    void leave(List<Integer> full) {
        transferToOneOf(eligible().stream().filter(node -> !full.contains(node)).toList());
    }

    /**
     * Transfers this node's leadership to the best of the given members. Fitness counts most, then priority, then the
     * distance to a quorum. The protocol selects the most up-to-date of the remaining members.
     */
    void transferToOneOf(List<Integer> members) {
        List<Integer> fit = fitness.fittest(members);
        int highest = fit.stream().mapToInt(network.addresses()::priority).max().orElse(0);
        List<Integer> best = fitness.nearest(fit.stream()
                .filter(node -> network.addresses().priority(node) == highest)
                .toList());
        List<Integer> others = replica.register().members().nodes().stream()
                .filter(node -> node != self && !best.contains(node))
                .toList();
        driver.handle(new Input.HandOver(0, others));
    }

    /** Handles the leader's refusal of a transfer. */
    public void onRefused(int from, ControlMessage.TransferLeadershipRefused refused) {
        for (LocalTransferRequest localTransferRequest : localRequests) {
            if (localTransferRequest.requested
                    && localTransferRequest.from == from
                    && localTransferRequest.call.to() == refused.to()) {
                localTransferRequest.call.refuse(refused.why());
            }
        }
    }

    /**
     * Checks the progress of all requests. Called once per iteration of the event loop, before the lease is published.
     */
    public void poll() {
        if (!requesters.isEmpty() && !replica.isHandingOver()) {
            for (TransferRequester transferRequester : requesters) {
                if (replica.isLeader()) {
                    network.send(
                            transferRequester.node(),
                            new ControlMessage.TransferLeadershipRefused(
                                    transferRequester.to(), failureReason(transferRequester.to())));
                }
            }
            requesters.clear();
        }
        if (!localRequests.isEmpty()) {
            localRequests.forEach(this::advance);
            localRequests.removeIf(localTransferRequest -> localTransferRequest.call.isDone());
        }
    }

    private void advance(LocalTransferRequest localTransferRequest) {
        int leader = leadership.leader();
        if (leader == 0 || localTransferRequest.call.isDone()) {
            return;
        }
        localTransferRequest.from = localTransferRequest.from == 0 ? leader : localTransferRequest.from;
        if (leader != localTransferRequest.from || leader == localTransferRequest.call.to()) {
            localTransferRequest.call.succeed(leader);
        } else if (!localTransferRequest.requested || isForgotten(localTransferRequest)) {
            localTransferRequest.requested = true;
            localTransferRequest.requestedIn = leadership.ballot();
            String problem = leadership.isLeading()
                    ? begin(localTransferRequest.call.to())
                    : sendRequest(leader, localTransferRequest);
            if (problem != null) {
                localTransferRequest.call.refuse(problem);
            }
        } else if (leadership.isLeading() && !replica.isHandingOver()) {
            localTransferRequest.call.refuse(failureReason(localTransferRequest.call.to()));
        }
    }

    /** {@return whether a remote leader has begun another term, in which it will never respond to the request} */
    private boolean isForgotten(LocalTransferRequest localTransferRequest) {
        return !leadership.isLeading() && !leadership.ballot().equals(localTransferRequest.requestedIn);
    }

    /**
     * {@return why the transfer failed} The target is checked again here, because the check at the start of the
     * transfer might have wrongly found it reachable.
     */
    private String failureReason(int to) {
        List<Integer> ineligible = ineligible();
        return ineligible.contains(to)
                ? cannot(ineligible)
                : "node " + self + " remains the leader: a pending value was not chosen in time, or the other members"
                        + " did not respond or are too far behind";
    }

    private static String cannot(List<Integer> ineligible) {
        return "nodes " + ineligible + " cannot take over: they cannot be reached, or are witnesses";
    }

    /** {@return the other members that can take over} */
    List<Integer> eligible() {
        return replica.register().members().nodes().stream()
                .filter(node -> node != self && canTakeOver(node))
                .toList();
    }

    /** {@return the other members that cannot take over} */
    private List<Integer> ineligible() {
        return replica.register().members().nodes().stream()
                .filter(node -> node != self && !canTakeOver(node))
                .toList();
    }

    /** Starts a transfer on this leader. Returns null on success, otherwise the reason why it cannot start. */
    private @Nullable String begin(int to) {
        if (to != 0 && !replica.register().members().contains(to)) {
            return "node " + to + " is not a member";
        }
        List<Integer> ineligible = ineligible();
        if (to == 0) {
            transferToOneOf(eligible());
        } else {
            fitness.appoint(to);
            driver.handle(new Input.HandOver(to, ineligible));
        }
        if (replica.isHandingOver()) {
            return null;
        }
        return ineligible.isEmpty() ? "there is no other member" : cannot(ineligible);
    }

    private @Nullable String sendRequest(int leader, LocalTransferRequest localTransferRequest) {
        if (!canTakeOver(leader)) {
            return "the leader, node " + leader + ", cannot be reached";
        }
        // If the request cannot be sent, it is retried in the next iteration of the event loop.
        localTransferRequest.requested =
                network.send(leader, new ControlMessage.TransferLeadership(localTransferRequest.call.to()));
        return null;
    }

    private boolean canTakeOver(int node) {
        return network.isReachable(node) && !network.isWitness(node) && network.hasAnnounced(node);
    }

    @Override
    public void onDeadline(long nowNanos) {
        if (!localRequests.isEmpty() || !requesters.isEmpty()) {
            timer.poll();
        }
        for (LocalTransferRequest localTransferRequest : localRequests) {
            if (localTransferRequest.call.deadlineNanos() - nowNanos <= 0) {
                localTransferRequest.call.expire();
            }
        }
        localRequests.removeIf(localTransferRequest -> localTransferRequest.call.isDone());
    }

    public void failAll(StopReason stopReason) {
        for (LocalTransferRequest localTransferRequest : localRequests) {
            Call<?> call = localTransferRequest.call;
            call.fail(stopReason.exception(false));
        }
        localRequests.clear();
    }
}
