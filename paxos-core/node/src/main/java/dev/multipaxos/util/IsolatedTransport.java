package dev.multipaxos.util;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;

/** The transport of a cluster that has one member and no clients. It opens no port, so no other process can connect. */
public class IsolatedTransport implements Transport {
    /** The member's address, at which nothing listens. */
    public static final String ADDRESS = "127.0.0.1:1";

    @Override
    public boolean isInProcess() {
        return true;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) {
        return 1;
    }

    @Override
    public void connect(int node, String address) {}

    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer answer) {
        answer.failed(address + ": this member opens no connections");
    }

    @Override
    public boolean send(int node, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public boolean sendBulk(int node, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public void closeClient(long connection) {}

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
