package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import java.io.IOException;

/** Forwards all calls to another transport. Tests subclass it to modify or observe some of the calls. */
public class PassingTransport implements Transport {
    protected final Transport under;

    /**
     * Wraps a transport.
     *
     * @param under the transport to forward to
     */
    public PassingTransport(Transport under) {
        this.under = under;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
        return under.start(bind, frameBytesMax, receiver);
    }

    @Override
    public void connect(int node, String address) {
        under.connect(node, address);
    }

    @Override
    public boolean send(int node, Bytes head, Bytes body) {
        return under.send(node, head, body);
    }

    @Override
    public boolean sendBulk(int node, Bytes head, Bytes body) {
        return under.sendBulk(node, head, body);
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        return under.sendToClient(connection, head, body);
    }

    @Override
    public void closeClient(long connection) {
        under.closeClient(connection);
    }

    @Override
    public void flush() {
        under.flush();
    }

    @Override
    public void close() {
        under.close();
    }
}
