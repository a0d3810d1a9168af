package dev.multipaxos.runtime.services.feed;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.Set;
import java.util.TreeSet;

/** Exchanges the messages of the change feed with the other members. Owned by the event loop. */
public final class LogPeers {
    private final Replica replica;
    private final Mailbox<? extends CallEvents> mailbox;
    private final PeerNetwork network;
    private long lastId;

    public LogPeers(Replica replica, Mailbox<? extends CallEvents> mailbox, PeerNetwork network, long firstId) {
        this.replica = replica;
        this.mailbox = mailbox;
        this.network = network;
        this.lastId = firstId;
    }

    long nextId() {
        return ++lastId;
    }

    /** {@return the other members, including those that an unsettled change removes} */
    Set<Integer> members() {
        Set<Integer> members = new TreeSet<>(replica.register().members().nodes());
        Configuration former = replica.register().former();
        if (former != null) {
            members.addAll(former.nodes());
        }
        members.remove(replica.self());
        return members;
    }

    boolean isReachable(int member) {
        return network.isReachable(member) && network.hasAnnounced(member);
    }

    /** Sends a request, and returns false if it was dropped immediately. */
    boolean request(int member, long id, Bytes payload) {
        return network.send(member, new ControlMessage.ServiceRequest(id, payload, ServiceId.FEED));
    }

    /** Sends a response. Any thread may call this. */
    void respond(int member, long id, Bytes payload) {
        onLoop(() -> network.send(
                member,
                new ControlMessage.ServiceResponse(
                        id, ControlMessage.ServiceResponse.Status.OK, payload, ServiceId.FEED)));
    }

    /** Runs a task on the event loop. Any thread may call this. */
    void onLoop(Runnable task) {
        LoopEvent<CallEvents> event = loop -> task.run();
        mailbox.add(event);
    }
}
