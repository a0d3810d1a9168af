package dev.multipaxos.runtime.feed;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.LoopEvent;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/** Exchanges the messages of the change feed with the other members. Owned by the event loop. */
public final class LogPeers {
    public record Parts(
            Replica replica,
            Mailbox<? extends CallEvents> mailbox,
            Outbox outbox,
            Driver.Network protocol,
            Handshake handshake,
            Supplier<Set<Integer>> connected) {}

    private final Parts parts;
    private long lastId;

    public LogPeers(Parts parts, long firstId) {
        this.parts = parts;
        this.lastId = firstId;
    }

    long nextId() {
        return ++lastId;
    }

    /** {@return the other members, including those that an unsettled change removes} */
    Set<Integer> members() {
        Set<Integer> members =
                new TreeSet<>(parts.replica().register().members().nodes());
        Configuration former = parts.replica().register().former();
        if (former != null) {
            members.addAll(former.nodes());
        }
        members.remove(parts.replica().self());
        return members;
    }

    /** {@return whether a member is connected, and has the change feed} */
    boolean isReachable(int member) {
        return parts.connected().get().contains(member) && hasFeed(member);
    }

    private boolean hasFeed(int member) {
        return parts.handshake().levels(member).covers(FeatureLevels.METADATA);
    }

    /** Sends a request, and returns false if it was dropped immediately. */
    boolean request(int member, long id, Bytes payload) {
        return hasFeed(member) && parts.outbox().send(member, new ControlMessage.ServiceRequest(id, payload, true));
    }

    /** Requests chosen values as a lagging member does. Members of all versions respond to that. */
    void requestChosen(int member, long fromSlot, long toSlot) {
        parts.protocol().send(member, new Message.CatchUpRequest(fromSlot, toSlot, false));
        parts.protocol().flush();
    }

    /** Sends a response. Any thread may call this. */
    void respond(int member, long id, Bytes payload) {
        onLoop(() -> parts.outbox()
                .send(
                        member,
                        new ControlMessage.ServiceResponse(
                                id, ControlMessage.ServiceResponse.Status.OK, payload, true)));
    }

    /** Runs a task on the event loop. Any thread may call this. */
    void onLoop(Runnable task) {
        LoopEvent<CallEvents> event = loop -> task.run();
        parts.mailbox().add(event);
    }
}
