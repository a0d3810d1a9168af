package dev.multipaxos.runtime.host;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientCodec;

/**
 * The transport of a group's node. It reaches a member over the connection to that member's host. The connections
 * between hosts are maintained by the node of the catalog.
 */
record GroupTransport(int self, int group, HostTransport transport) implements Transport {

    @Override
    public boolean send(int member, Bytes head, Bytes body) {
        int to = Placement.hostOf(member);
        return to != self && transport.send(to, head, body);
    }

    @Override
    public boolean sendBulk(int member, Bytes head, Bytes body) {
        int to = Placement.hostOf(member);
        return to != self && transport.sendBulk(to, head, body);
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        return transport.sendToClient(connection, ClientCodec.routedHead(group, head, body), body);
    }

    @Override
    public void closeClient(long connection) {
        transport.closeClient(connection);
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) {
        throw new IllegalStateException("the host listens for all of its groups");
    }

    @Override
    public void connect(int member, String address) {}

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
