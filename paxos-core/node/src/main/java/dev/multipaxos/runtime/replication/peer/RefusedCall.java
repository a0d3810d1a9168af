package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.ResponseEvent;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;

/**
 * Takes the place of a frame with commands or a query for which the mailbox had no room. The loop responds like a
 * member that knows no leader, so a client of any version sends the frame again after a short pause.
 *
 * @param group the group that the frame was routed to; 0 if it names none
 * @param id the id of the frame
 */
public record RefusedCall(long connection, int group, long id) implements ResponseEvent<RefusedCall.Sink> {

    /** The event loop of a node or host. */
    public interface Sink {
        void onRefused(RefusedCall call);

        /** Closes a connection that has too many queued responses. */
        void closeClient(long connection);
    }

    private static final int BYTES = 64;

    /** Queues the refusal of a frame. Requests other than calls get none. Any thread may call this. */
    public static void add(Mailbox<? extends Sink> mailbox, long connection, Bytes frame) {
        try {
            ClientMessage request = ClientCodec.decode(frame);
            int group = 0;
            if (request instanceof ClientMessage.Routed routed) {
                group = routed.group();
                request = ClientCodec.decode(routed.frame());
            }
            if (request instanceof ClientMessage.Submit submit) {
                new RefusedCall(connection, group, submit.id()).addTo(mailbox);
            } else if (request instanceof ClientMessage.Query query) {
                new RefusedCall(connection, group, query.id()).addTo(mailbox);
            }
        } catch (WireException e) {
            // The mailbox has counted the frame as dropped. The loop reports the next invalid frame that fits.
        }
    }

    private void addTo(Mailbox<? extends Sink> mailbox) {
        mailbox.addResponse(this, lost -> loop -> loop.closeClient(lost));
    }

    @Override
    public int bytes() {
        return BYTES;
    }

    @Override
    public void deliverTo(Sink loop) {
        loop.onRefused(this);
    }
}
