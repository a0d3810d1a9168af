package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Receives the node's incoming traffic from the transport. Performs handshakes and puts incoming frames into the
 * mailbox. Called on the transport's threads.
 */
public final class PeerGate implements Transport.Receiver {

    /** A frame from a node. */
    public record PeerFrame(int node, Bytes frame) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onPeerFrame(this);
        }
    }

    /** A frame from a client. */
    public record ClientFrame(long connection, Caller caller, Bytes frame) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onClientFrame(this);
        }
    }

    /** A client has disconnected. */
    record ClientClosed(long connection) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onClientClosed(connection);
        }
    }

    /**
     * A peer has completed the handshake, in which it reported its address. This node may need to persist the state of
     * that peer's storage.
     */
    public record HandshakeCompleted(Hello.Member hello) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onHandshakeCompleted(this);
        }
    }

    /** A node has responded to a query with the addresses of the nodes that it knows. */
    public record Described(List<Contact> contacts) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onContacts(contacts);
        }
    }

    /** A peer has permanently refused this node's data directory. */
    record Excluded(Hello.Refusal refusal) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onExcluded(refusal);
        }
    }

    /** A peer connected or disconnected. */
    public record Reachable(int node, boolean connected) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onReachable(this);
        }
    }

    /** A peer's process appears to have ended. */
    record Exited(int node) implements LoopEvent<PeerEvents> {
        @Override
        public void deliverTo(PeerEvents loop) {
            loop.onPeerExited(node);
        }
    }

    private static final int FRAME_OVERHEAD_BYTES = 64;

    private final Handshake handshake;
    private final JournalWriter storage;
    private final Mailbox<? extends PeerEvents> mailbox;
    private final Set<Integer> connected = new TreeSet<>(); // guarded by itself
    private volatile @Nullable String refusalOfMembers;

    public PeerGate(Handshake handshake, JournalWriter storage, Mailbox<? extends PeerEvents> mailbox) {
        this.handshake = handshake;
        this.storage = storage;
        this.mailbox = mailbox;
    }

    @Override
    public Bytes hello(int node) {
        return HelloCodec.encode(handshake.hello(node, storage.position()));
    }

    @Override
    public Transport.Verdict onHello(int expectedPeer, String remote, Bytes hello) {
        String refusal = refusalOfMembers;
        if (refusal != null && isMember(hello)) {
            return Transport.Verdict.refused(refusal);
        }
        Transport.Verdict verdict = handshake.judge(expectedPeer, remote, hello);
        // An inbound connection must not be able to stop the node.
        Hello.Refusal exclusion = expectedPeer == 0 ? null : handshake.exclusion(hello);
        if (exclusion != null) {
            mailbox.add(new Excluded(exclusion));
        } else if (verdict.refusal() == null && verdict.node() != 0) {
            mailbox.add(new HandshakeCompleted(member(hello)));
        }
        return verdict;
    }

    /** Refuses the connections of members with this reason, or admits them if it is null. Clients may connect. */
    public void refuseMembers(@Nullable String reason) {
        refusalOfMembers = reason;
    }

    public boolean refusesMembers() {
        return refusalOfMembers != null;
    }

    private static boolean isMember(Bytes hello) {
        try {
            return HelloCodec.decode(hello) instanceof Hello.Member;
        } catch (WireException e) {
            return false; // The handshake refuses it, with the reason.
        }
    }

    private static Hello.Member member(Bytes hello) {
        try {
            return (Hello.Member) HelloCodec.decode(hello);
        } catch (WireException e) {
            throw new IllegalStateException("cannot decode a handshake that was decoded before", e);
        }
    }

    @Override
    public void onPeer(int node, Bytes frame) {
        mailbox.add(Mailbox.Part.MEMBERS, new PeerFrame(node, frame), frame.length() + FRAME_OVERHEAD_BYTES);
    }

    @Override
    public void onBulk(int node, Bytes frame) {
        mailbox.add(Mailbox.Part.BULK, new PeerFrame(node, frame), frame.length() + FRAME_OVERHEAD_BYTES);
    }

    @Override
    public void onClient(long connection, Bytes frame) {
        onClient(connection, Caller.ANYBODY, frame);
    }

    @Override
    public void onClient(long connection, Caller caller, Bytes frame) {
        if (!mailbox.addRequest(new ClientFrame(connection, caller, frame), frame.length() + FRAME_OVERHEAD_BYTES)) {
            RefusedCall.add(mailbox, connection, frame);
        }
    }

    /** Queues a client's frame that a host's mailbox has already admitted, and wakes the loop. */
    public void onAdmittedFrame(long connection, Caller caller, Bytes frame) {
        mailbox.add(new ClientFrame(connection, caller, frame));
    }

    @Override
    public void onOutOfMemory(OutOfMemoryError error) {
        mailbox.add(loop -> {
            throw error;
        });
    }

    @Override
    public void onBurstEnd() {
        mailbox.wake();
    }

    @Override
    public void onClientClosed(long connection) {
        mailbox.add(new ClientClosed(connection));
    }

    @Override
    public void onPeerConnected(int node) {
        reachable(node, true);
        mailbox.add(new Reachable(node, true));
    }

    @Override
    public void onPeerDisconnected(int node) {
        reachable(node, false);
        mailbox.add(new Reachable(node, false));
    }

    @Override
    public void onFramesLost(int node, boolean wasSilent) {
        mailbox.add(loop -> loop.onFramesLost(node, wasSilent));
    }

    @Override
    public void onPeerExited(int node) {
        mailbox.add(new Exited(node));
    }

    /** {@return the reachable peers, in ascending order} Any thread may call this. */
    public Set<Integer> connected() {
        synchronized (connected) {
            return new TreeSet<>(connected);
        }
    }

    boolean isConnected(int node) {
        synchronized (connected) {
            return connected.contains(node);
        }
    }

    /** Records whether a peer is reachable, without notifying the loop. */
    public void reachable(int node, boolean isReached) {
        synchronized (connected) {
            if (isReached) {
                connected.add(node);
            } else {
                connected.remove(node);
            }
        }
    }
}
