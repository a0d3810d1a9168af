package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Forwards every call to another transport. Extend this class to wrap a transport, and override the calls that you
 * observe or change. A wrapper that implements {@link Transport} directly hides each optional method that it does not
 * forward, including those that later versions add.
 *
 * <p>No method calls another method of this object. For example, {@link #sendBulk} does not call {@link #send}.
 */
public class ForwardingTransport implements Transport {
    private final Transport delegate;

    /** Wraps a transport, which {@link #close} closes. */
    public ForwardingTransport(Transport delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
    }

    /** {@return the transport inside all wrappers of this class; the argument itself if it is no such wrapper} */
    public static Transport unwrap(Transport transport) {
        return transport instanceof ForwardingTransport wrapper ? unwrap(wrapper.delegate) : transport;
    }

    @Override
    public void check() throws IOException {
        delegate.check();
    }

    @Override
    public void checkAddress(String address) throws IOException {
        delegate.checkAddress(address);
    }

    @Override
    public boolean isInProcess() {
        return delegate.isInProcess();
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
        return delegate.start(bind, frameBytesMax, receiver);
    }

    @Override
    public void connect(int node, String address) {
        delegate.connect(node, address);
    }

    @Override
    public void disconnect(int node) {
        delegate.disconnect(node);
    }

    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer answer) {
        delegate.ask(address, hello, request, answer);
    }

    @Override
    public @Nullable Link openLink(String address, Bytes hello, LinkListener listener) {
        return delegate.openLink(address, hello, listener);
    }

    @Override
    public boolean send(int node, Bytes head, Bytes body) {
        return delegate.send(node, head, body);
    }

    @Override
    public boolean sendBulk(int node, Bytes head, Bytes body) {
        return delegate.sendBulk(node, head, body);
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        return delegate.sendToClient(connection, head, body);
    }

    @Override
    public void closeClient(long connection) {
        delegate.closeClient(connection);
    }

    @Override
    public void flush() {
        delegate.flush();
    }

    @Override
    public @Nullable Host host() {
        return delegate.host();
    }

    @Override
    public CertificateStatus certificateStatus() {
        return delegate.certificateStatus();
    }

    @Override
    public ClientConnections clientConnections() {
        return delegate.clientConnections();
    }

    @Override
    public int certifiedNode() throws IOException {
        return delegate.certifiedNode();
    }

    @Override
    public void close() {
        delegate.close();
    }

    @Override
    public String toString() {
        return delegate.toString();
    }
}
