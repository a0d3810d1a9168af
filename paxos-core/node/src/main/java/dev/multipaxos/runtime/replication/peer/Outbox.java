package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/**
 * Adds an envelope to each message and sends the message. One flush covers any number of messages. Owned by the event
 * loop.
 */
public final class Outbox {

    private final Transport transport;
    private final NodeIdentity identity;
    private final JournalWriter storage;
    private final IntPredicate isLagging;
    private final PeerLinks links;

    private BooleanSupplier catchesUpOnFullDisk = () -> false;
    private boolean needsFlush;

    /**
     * Creates an outbox.
     * @param storage provides the journal position for each envelope
     * @param isLagging tests whether a peer lacks the required feature levels, in which case no messages are sent to it
     */
    public Outbox(
            Transport transport,
            NodeIdentity identity,
            JournalWriter storage,
            IntPredicate isLagging,
            PeerLinks links) {
        this.links = links;
        this.isLagging = isLagging;
        this.transport = transport;
        this.identity = identity;
        this.storage = storage;
    }

    /** Sets the condition under which catch-up requests are sent although the disk is full. */
    public void catchUpOnFullDiskIf(BooleanSupplier condition) {
        catchesUpOnFullDisk = condition;
    }

    /** {@return the links on which the messages travel} Any thread may call this. */
    public PeerLinks links() {
        return links;
    }

    /** Sends a message of the consensus protocol. Returns false if it was dropped immediately. */
    boolean offer(int to, Message message) {
        boolean inVain =
                // If this node's disk is full, the node would be unable to store the response to a catch-up request.
                message instanceof Message.CatchUpRequest
                        && storage.space().isFull()
                        && !catchesUpOnFullDisk.getAsBoolean();
        if (inVain || isLagging.test(to)) {
            return false;
        }
        needsFlush = true;
        return OutOfLine.get(() -> transport.send(to, PeerCodec.head(envelope(to), message), PeerCodec.body(message)));
    }

    /** Sends a message outside the consensus protocol. Returns false if it was dropped immediately. */
    public boolean send(int to, ControlMessage controlMessage) {
        if (isLagging.test(to)) {
            return false;
        }
        needsFlush = true;
        return OutOfLine.get(
                () -> transport.send(to, PeerCodec.head(envelope(to), controlMessage), PeerCodec.body(controlMessage)));
    }

    public void sendToClient(long connection, ClientMessage message) {
        sendToClient(connection, ClientCodec.head(message), ClientCodec.body(message));
    }

    public void sendToClient(long connection, Bytes head, Bytes body) {
        needsFlush = true;
        transport.sendToClient(connection, head, body);
    }

    public void closeClient(long connection) {
        transport.closeClient(connection);
    }

    public void flush() {
        if (needsFlush) {
            needsFlush = false;
            OutOfLine.run(transport::flush);
        }
    }

    private Envelope envelope(int to) {
        return identity.envelope(to, storage.position());
    }
}
