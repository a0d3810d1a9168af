package dev.multipaxos.wire.peer;

import dev.multipaxos.core.Message;

/** Receives the messages that {@link PeerCodec} decodes. */
public interface PeerFrames {

    /** Handles a consensus protocol message. */
    void onMessage(Envelope envelope, Message message);

    /** Handles a message outside the consensus protocol, such as a forwarded command or read. */
    void onControlMessage(Envelope envelope, ControlMessage controlMessage);
}
