package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A transport that starts before its node. A joining node needs this, because it must query the seeds (the addresses of
 * running members) before it can open its storage. Until the node has started, only nodes that are looking for their
 * cluster and {@code init} may connect.
 */
public final class EarlyTransport extends ForwardingTransport {

    private final int port;
    private final DeferredReceiver deferredReceiver;

    /**
     * Starts the underlying transport.
     *
     * @param responder handles connections until the node has started; null to refuse them all
     * @throws IOException if {@link Transport#start} fails; the caller then need not close the transport
     */
    EarlyTransport(Transport transport, String bind, int frameBytesMax, @Nullable DiscoveryResponder responder)
            throws IOException {
        super(transport);
        this.deferredReceiver = new DeferredReceiver(bind, transport, responder);
        this.port = transport.start(bind, frameBytesMax, deferredReceiver);
    }

    /** Has no effect, because the underlying transport was checked before it started. */
    @Override
    public void check() {}

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) {
        synchronized (deferredReceiver) { // Waits for a response in progress, because only one thread may send.
            deferredReceiver.receiver = receiver;
        }
        return port;
    }

    int port() {
        return port;
    }

    /** Refuses connections until the node has started, and then forwards all events to the node. */
    private static final class DeferredReceiver implements Receiver {
        private final String bind;
        private final Transport transport;
        private final @Nullable DiscoveryResponder responder;
        private volatile @Nullable Receiver receiver;

        DeferredReceiver(String bind, Transport transport, @Nullable DiscoveryResponder responder) {
            this.transport = transport;
            this.responder = responder;
            this.bind = bind;
        }

        private Receiver receiver() {
            Receiver now = receiver;
            if (now == null) {
                throw new IllegalStateException("no connection has been accepted yet");
            }
            return now;
        }

        @Override
        public Bytes hello(int node) {
            Receiver now = receiver;
            if (now == null) {
                return responder == null ? Bytes.EMPTY : responder.hello();
            }
            return now.hello(node);
        }

        @Override
        public Verdict onHello(int dialled, String remote, Bytes hello) {
            Receiver now = receiver;
            if (now == null && responder != null) {
                return responder.judge(hello);
            }
            return now == null ? Verdict.refused(RefusalTexts.starting(bind)) : now.onHello(dialled, remote, hello);
        }

        @Override
        public void onPeer(int node, Bytes frame) {
            receiver().onPeer(node, frame);
        }

        @Override
        public void onBulk(int node, Bytes frame) {
            receiver().onBulk(node, frame);
        }

        @Override
        public void onClient(long connection, Bytes frame) {
            onClient(connection, Caller.ANYBODY, frame);
        }

        @Override
        public void onClient(long connection, Caller caller, Bytes frame) {
            if (receiver != null || !respondEarly(connection, caller, frame)) {
                receiver().onClient(connection, caller, frame);
            }
        }

        private synchronized boolean respondEarly(long connection, Caller caller, Bytes request) {
            if (receiver != null || responder == null) {
                return false;
            }
            ClientMessage response = responder.respond(caller, request);
            if (response == null) {
                transport.closeClient(connection);
            } else {
                transport.sendToClient(connection, ClientCodec.head(response), ClientCodec.body(response));
            }
            transport.flush();
            return true;
        }

        @Override
        public void onOutOfMemory(OutOfMemoryError error) {
            Receiver now = receiver;
            if (now != null) {
                now.onOutOfMemory(error);
            }
        }

        @Override
        public void onBurstEnd() {
            Receiver now = receiver;
            if (now != null) {
                now.onBurstEnd();
            }
        }

        @Override
        public void onClientClosed(long connection) {
            if (receiver != null) {
                receiver().onClientClosed(connection);
            }
        }

        @Override
        public void onPeerConnected(int node) {
            receiver().onPeerConnected(node);
        }

        @Override
        public void onPeerDisconnected(int node) {
            receiver().onPeerDisconnected(node);
        }

        @Override
        public void onFramesLost(int node, boolean wasSilent) {
            receiver().onFramesLost(node, wasSilent);
        }

        @Override
        public void onPeerExited(int node) {
            receiver().onPeerExited(node);
        }
    }
}
