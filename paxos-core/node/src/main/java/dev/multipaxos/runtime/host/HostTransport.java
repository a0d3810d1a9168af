package dev.multipaxos.runtime.host;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.replication.peer.RefusedCall;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import java.io.IOException;

/**
 * The transport that all groups of a host share. The node of the catalog uses this transport as a standalone node
 * would: that node performs handshakes, admits peers and opens connections. Host heartbeats and the frames of other
 * groups are filtered out of the incoming traffic and passed to the host's event loop.
 */
final class HostTransport extends ForwardingTransport {

    private static final int FRAME_OVERHEAD_BYTES = 64;

    private final Mailbox<HostLoop> mailbox;
    private boolean needsFlush; // Whether a sent frame is still waiting for a flush. Owned by the loop.
    private volatile boolean isStarted;

    HostTransport(Transport transport, Mailbox<HostLoop> mailbox) {
        super(transport);
        this.mailbox = mailbox;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver catalog) throws IOException {
        int port = super.start(bind, frameBytesMax, new Router(catalog));
        isStarted = true;
        return port;
    }

    @Override
    public boolean send(int host, Bytes head, Bytes body) {
        needsFlush = true;
        return super.send(host, head, body);
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        needsFlush = true;
        return super.sendToClient(connection, head, body);
    }

    /** Has no effect, because the loop flushes once for all groups. */
    @Override
    public void flush() {}

    void push() {
        if (needsFlush) {
            needsFlush = false;
            super.flush();
        }
    }

    /** Closes the transport only if this host started it. */
    @Override
    public void close() {
        if (isStarted) {
            isStarted = false;
            super.close();
        }
    }

    private final class Router implements Receiver {
        private final Receiver catalog;

        Router(Receiver catalog) {
            this.catalog = catalog;
        }

        @Override
        public Bytes hello(int host) {
            return catalog.hello(host);
        }

        @Override
        public Verdict onHello(int expectedPeer, String remote, Bytes hello) {
            return catalog.onHello(expectedPeer, remote, hello);
        }

        @Override
        public void onPeer(int host, Bytes frame) {
            if (!isRouted(Mailbox.Part.MEMBERS, host, frame)) {
                catalog.onPeer(host, frame);
                catalog.onBurstEnd();
            }
        }

        @Override
        public void onBulk(int host, Bytes frame) {
            if (!isRouted(Mailbox.Part.BULK, host, frame)) {
                catalog.onBulk(host, frame);
                catalog.onBurstEnd();
            }
        }

        /**
         * Routes a host heartbeat or a group's frame to the loop. Heartbeats are queued in a section of the mailbox
         * that a host uses for no other purpose, so that heavy traffic cannot displace them.
         */
        private boolean isRouted(Mailbox.Part part, int host, Bytes frame) {
            int bytes = frame.length() + FRAME_OVERHEAD_BYTES;
            try {
                if (HostHeartbeat.isIn(frame)) {
                    HostHeartbeat hostHeartbeat = HostHeartbeat.decode(frame);
                    mailbox.add(Mailbox.Part.LOG, loop -> loop.onHeartbeat(host, hostHeartbeat), bytes);
                    return true;
                }
                Envelope address = PeerCodec.address(frame);
                if (address.group() == BootstrapConfig.CATALOG) {
                    return false;
                }
                mailbox.add(part, loop -> loop.onFrame(host, address, frame), bytes);
                return true;
            } catch (WireException e) {
                return false; // The catalog's node cannot decode the frame either, and reports that.
            }
        }

        @Override
        public void onClient(long connection, Bytes frame) {
            onClient(connection, Caller.ANYBODY, frame);
        }

        /** Any client may request the list of hosts. All other requests go through {@link Clients}. */
        @Override
        public void onClient(long connection, Caller caller, Bytes frame) {
            int bytes = frame.length() + FRAME_OVERHEAD_BYTES;
            try {
                ClientMessage message = ClientCodec.decode(frame);
                if (message instanceof ClientMessage.Describe
                        || message instanceof ClientMessage.Discover
                        || message instanceof ClientMessage.Init) {
                    catalog.onClient(connection, caller, frame);
                    catalog.onBurstEnd();
                } else if (!mailbox.addRequest(loop -> loop.clients().onMessage(connection, caller, message), bytes)) {
                    RefusedCall.add(mailbox, connection, frame);
                }
            } catch (WireException e) {
                mailbox.addRequest(loop -> loop.clients().reject(connection, e), bytes);
            }
        }

        @Override
        public void onClientClosed(long connection) {
            catalog.onClientClosed(connection);
            mailbox.add(loop -> loop.clients().onClosed(connection));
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
        public void onPeerConnected(int host) {
            catalog.onPeerConnected(host);
            mailbox.add(loop -> loop.peers().onConnected(host, true));
        }

        @Override
        public void onPeerDisconnected(int host) {
            catalog.onPeerDisconnected(host);
            mailbox.add(loop -> loop.peers().onConnected(host, false));
        }

        @Override
        public void onFramesLost(int host, boolean wasSilent) {
            catalog.onFramesLost(host, wasSilent);
            mailbox.add(loop -> loop.peers().onFramesLost(host));
        }

        @Override
        public void onPeerExited(int host) {
            catalog.onPeerExited(host);
        }
    }
}
