package dev.multipaxos.runtime;

import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.HandOverCall;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Ending;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.Levels;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles leadership transfer requests from the local application and, on the leader, from other members. Owned by the
 * event loop.
 */
final class HandOvers {

    /** The collaborators of this class. */
    record Parts(
            Replica replica,
            Driver driver,
            Outbox outbox,
            Handshake handshake,
            AddressBook addresses,
            Supplier<Set<Integer>> connected) {}

    /** A request from the local application. */
    private static final class Wish {
        private final HandOverCall call;
        private int from; // the leader when the request was first checked; 0 until a leader is known
        private boolean asked;

        Wish(HandOverCall call) {
            this.call = call;
        }
    }

    /** A member that requested a transfer. It is notified only of failure; on success it sees the new leader. */
    private record Asker(int node, int to) {}

    private final int self;
    private final Parts parts;
    private final Replica replica;
    private final Leadership leadership;
    private final List<Wish> wishes = new ArrayList<>();
    private final List<Asker> askers = new ArrayList<>();

    HandOvers(int self, Parts parts, Leadership leadership) {
        this.self = self;
        this.parts = parts;
        this.replica = parts.replica();
        this.leadership = leadership;
    }

    void add(HandOverCall call) {
        wishes.add(new Wish(call));
    }

    /** Handles another member's request. A non-leader ignores it, since the requester will learn of the leader. */
    void onHandOver(int from, Edge.HandOver wanted) {
        if (replica.isLeader()) {
            String problem = begin(wanted.to());
            if (problem == null) {
                askers.add(new Asker(from, wanted.to()));
            } else {
                parts.outbox().send(from, new Edge.HandOverRefused(wanted.to(), problem));
            }
        }
    }

    /** Asks the leader to transfer leadership to this node, and returns whether the request was sent. */
    boolean askFor(int leader) {
        return canTakeOver(leader) && parts.outbox().send(leader, new Edge.HandOver(self));
    }

    /** Transfers this node's leadership to the most up-to-date member that can take over, if any. */
    void leave(List<Integer> full) {
        List<Integer> cannot = new ArrayList<>(unable());
        cannot.addAll(full);
        parts.driver().handle(new Input.HandOver(0, cannot));
    }

    /** Handles the leader's refusal of a transfer. */
    void onRefused(int from, Edge.HandOverRefused refused) {
        for (Wish wish : wishes) {
            if (wish.asked && wish.from == from && wish.call.to() == refused.to()) {
                wish.call.refuse(refused.why());
            }
        }
    }

    /** Checks the progress of all requests. Called once per turn, before the lease is published. */
    void notice() {
        if (!askers.isEmpty() && !replica.isHandingOver()) {
            for (Asker asker : askers) {
                if (replica.isLeader()) {
                    parts.outbox().send(asker.node(), new Edge.HandOverRefused(asker.to(), gaveUp(asker.to())));
                }
            }
            askers.clear();
        }
        if (!wishes.isEmpty()) {
            wishes.forEach(this::look);
            wishes.removeIf(wish -> wish.call.isOver());
        }
    }

    private void look(Wish wish) {
        int leader = leadership.leader();
        if (leader == 0 || wish.call.isOver()) {
            return;
        }
        wish.from = wish.from == 0 ? leader : wish.from;
        if (leader != wish.from || leader == wish.call.to()) {
            wish.call.succeed(leader);
        } else if (!wish.asked) {
            wish.asked = true;
            String problem = leadership.isLeading() ? begin(wish.call.to()) : ask(leader, wish);
            if (problem != null) {
                wish.call.refuse(problem);
            }
        } else if (leadership.isLeading() && !replica.isHandingOver()) {
            wish.call.refuse(gaveUp(wish.call.to()));
        }
    }

    /** {@return why the transfer failed} The target may have seemed reachable when the transfer began. */
    private String gaveUp(int to) {
        List<Integer> unable = unable();
        return unable.contains(to)
                ? cannot(unable)
                : "node " + self + " remains the leader: a pending value was not chosen in time, or the other members"
                        + " did not respond or are too far behind";
    }

    private static String cannot(List<Integer> unable) {
        return "nodes " + unable
                + " cannot take over: they cannot be reached, are witnesses, or run an earlier version of the"
                + " library without leadership transfer";
    }

    /** {@return the other members that cannot take over} */
    private List<Integer> unable() {
        return replica.register().members().nodes().stream()
                .filter(node -> node != self && !canTakeOver(node))
                .toList();
    }

    /** Starts a transfer on this leader. Returns null on success, otherwise the reason why it cannot start. */
    private @Nullable String begin(int to) {
        if (to != 0 && !replica.register().members().contains(to)) {
            return "node " + to + " is not a member";
        }
        List<Integer> unable = unable();
        parts.driver().handle(new Input.HandOver(to, unable));
        if (replica.isHandingOver()) {
            return null;
        }
        return unable.isEmpty() ? "there is no other member" : cannot(unable);
    }

    private @Nullable String ask(int leader, Wish wish) {
        if (!canTakeOver(leader)) {
            return "the leader, node " + leader + ", cannot be reached or runs an earlier version of the library";
        }
        // If the request cannot be sent, it is retried in the next turn.
        wish.asked = parts.outbox().send(leader, new Edge.HandOver(wish.call.to()));
        return null;
    }

    private boolean canTakeOver(int node) {
        return parts.connected().get().contains(node)
                && parts.addresses().kind(node) != Contact.Kind.WITNESS
                && parts.handshake().levels(node).covers(Levels.MEMBERS);
    }

    void sweep(long nowNanos) {
        for (Wish wish : wishes) {
            if (wish.call.deadlineNanos() - nowNanos <= 0) {
                wish.call.expire();
            }
        }
        wishes.removeIf(wish -> wish.call.isOver());
    }

    void failAll(Ending ending) {
        for (Wish wish : wishes) {
            Call<?> call = wish.call;
            call.fail(ending.exception(false));
        }
        wishes.clear();
    }
}
