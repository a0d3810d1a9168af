package dev.multipaxos.runtime.host;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.Beat;
import dev.multipaxos.wire.ClientCodec;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Envelope;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.PeerCodec;
import dev.multipaxos.wire.WireException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The one transport of a host. The catalog's node has it as if it were alone: it greets, judges who may connect, and
 * dials. Beats and the frames of groups are taken out of what arrives, and go to the loop.
 */
final class HostTransport implements Transport {

    private static final int FRAME_OVERHEAD_BYTES = 64;

    private final Transport transport;
    private final Mailbox<HostLoop> mailbox;
    private boolean said; // the loop's
    private volatile boolean isStarted;

    HostTransport(Transport transport, Mailbox<HostLoop> mailbox) {
        this.transport = transport;
        this.mailbox = mailbox;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver catalog) throws IOException {
        int port = transport.start(bind, frameBytesMax, new Router(catalog));
        isStarted = true;
        return port;
    }

    @Override
    public boolean send(int host, Bytes head, Bytes body) {
        said = true;
        return transport.send(host, head, body);
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        said = true;
        return transport.sendToClient(connection, head, body);
    }

    /** The loop pushes once for all groups. */
    @Override
    public void flush() {}

    void push() {
        if (said) {
            said = false;
            transport.flush();
        }
    }

    /** Leaves alone a transport that somebody else has started. */
    @Override
    public void close() {
        if (isStarted) {
            isStarted = false;
            transport.close();
        }
    }

    @Override
    public void check() throws IOException {
        transport.check();
    }

    @Override
    public void connect(int host, String address) {
        transport.connect(host, address);
    }

    @Override
    public void disconnect(int host) {
        transport.disconnect(host);
    }

    @Override
    public void ask(String address, Bytes hello, Bytes question, Answer answer) {
        transport.ask(address, hello, question, answer);
    }

    @Override
    public boolean sendBulk(int host, Bytes head, Bytes body) {
        return transport.sendBulk(host, head, body);
    }

    @Override
    public void closeClient(long connection) {
        transport.closeClient(connection);
    }

    @Override
    public CertificateStatus certificateStatus() {
        return transport.certificateStatus();
    }

    @Override
    public @Nullable Host host() {
        return transport.host();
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
        public Verdict onHello(int dialled, String remote, Bytes hello) {
            return catalog.onHello(dialled, remote, hello);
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

        /** Beats have a share of the mailbox that a host needs for nothing else, so that no load crowds them out. */
        private boolean isRouted(Mailbox.Part part, int host, Bytes frame) {
            int bytes = frame.length() + FRAME_OVERHEAD_BYTES;
            try {
                if (Beat.isIn(frame)) {
                    Beat beat = Beat.decode(frame);
                    mailbox.add(Mailbox.Part.LOG, loop -> loop.onBeat(host, beat), bytes);
                    return true;
                }
                Envelope address = PeerCodec.address(frame);
                if (address.group() == FoundingRecord.CATALOG) {
                    return false;
                }
                mailbox.add(part, loop -> loop.onFrame(host, address, frame), bytes);
                return true;
            } catch (WireException e) {
                return false; // the catalog's node cannot read it either, and says so
            }
        }

        @Override
        public void onClient(long connection, Bytes frame) {
            onClient(connection, Caller.ANYBODY, frame);
        }

        /** Anybody may ask who the hosts are; the catalog takes nothing else from clients. */
        @Override
        public void onClient(long connection, Caller caller, Bytes frame) {
            int bytes = frame.length() + FRAME_OVERHEAD_BYTES;
            try {
                ClientMessage message = ClientCodec.decode(frame);
                if (message instanceof ClientMessage.Describe) {
                    catalog.onClient(connection, caller, frame);
                    catalog.onBurstEnd();
                } else {
                    mailbox.add(
                            Mailbox.Part.CLIENTS, loop -> loop.clients().onMessage(connection, caller, message), bytes);
                }
            } catch (WireException e) {
                mailbox.add(Mailbox.Part.CLIENTS, loop -> loop.clients().close(connection, e), bytes);
            }
        }

        @Override
        public void onClientClosed(long connection) {
            catalog.onClientClosed(connection);
            mailbox.add(loop -> loop.clients().onClosed(connection));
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
    }
}
