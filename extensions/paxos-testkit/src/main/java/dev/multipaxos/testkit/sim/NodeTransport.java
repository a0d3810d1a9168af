package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The simulated transport of a standalone node. Before the node sends a protocol message, the message is passed to
 * {@link #nextMessage(Message)}, so that the network knows the frame's content without decoding it.
 */
final class NodeTransport extends SimulatedTransport {

    private final SimulatedNode node;
    // the last snapshot chunk sent, by receiver
    private final Map<Integer, ControlMessage.SnapshotChunk> parts = new HashMap<>();
    private @Nullable Message nextMessage; // the content of the next frame, if it is a protocol message

    NodeTransport(SimulatedNetwork network, SimulatedNode node) {
        super(network, node);
        this.node = node;
    }

    /** Sets the protocol message that the next frame carries. */
    void nextMessage(@Nullable Message message) {
        nextMessage = message;
    }

    @Override
    SimulatedNetwork.Parcel parcel(int peer, Bytes frame) {
        Object content = nextMessage != null ? nextMessage : readIfValid(frame);
        // A proposal that has waited for the link's window is not announced.
        Message message = nextMessage != null || content instanceof Message.Accept ? (Message) content : null;
        nextMessage = null;
        if (content instanceof ControlMessage.SnapshotWanted) {
            node.onSnapshotWanted();
        }
        if (message == null && node.simulation().foreignState().isJoiner(peer)) {
            Checks.check(
                    !(decode(frame) instanceof ControlMessage.SnapshotRequest),
                    () -> "foreign state: " + node + " fetches the snapshot of a node that is not a member");
        }
        return new SimulatedNetwork.Parcel(frame, content instanceof ControlMessage ? content : message, "", false);
    }

    @Override
    SimulatedNetwork.Parcel bulkParcel(int peer, Bytes frame) {
        detectRepeat(peer, frame);
        return new SimulatedNetwork.Parcel(frame, null, "", false);
    }

    private static @Nullable Object readIfValid(Bytes frame) {
        try {
            return read(frame);
        } catch (WireException e) {
            return null; // A test may send any bytes. The receiver's checks report a node that does.
        }
    }

    private void detectRepeat(int peer, Bytes frame) {
        if (decode(frame) instanceof ControlMessage.SnapshotChunk part) {
            ControlMessage.SnapshotChunk before = parts.put(peer, part);
            if (before != null && before.id().equals(part.id()) && part.offset() <= before.offset()) {
                node.observer().hit(Situation.TRANSFER_RESUMED);
            }
        }
    }

    /** {@return the control message in a frame, or null if the frame holds a protocol message} */
    private static Object decode(Bytes frame) {
        try {
            return read(frame);
        } catch (WireException e) {
            throw new AssertionError("a frame that a node sent cannot be decoded: " + e, e);
        }
    }

    /** {@return the frame's {@link Message} or {@link ControlMessage}} */
    private static Object read(Bytes frame) throws WireException {
        List<Object> found = new ArrayList<>();
        PeerCodec.decode(frame, new PeerFrames() {
            @Override
            public void onMessage(Envelope envelope, Message message) {
                found.add(message);
            }

            @Override
            public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
                found.add(controlMessage);
            }
        });
        return found.get(0);
    }
}
