package dev.multipaxos.transport.netty.io;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.bytes.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** A socket of a {@link MemoryNetwork}. The code under test has the channel, and the test plays the remote end. */
@SuppressWarnings("FutureReturnValueIgnored") // Closing cannot fail.
public final class MemorySocket extends AbstractChannel {

    /** The remote end. The socket answers pings by itself. */
    public interface Remote {
        void onFrame(Frame frame);
    }

    private final MemoryNetwork network;
    private final ChannelConfig config = new DefaultChannelConfig(this) {
        @Override
        public <T> boolean setOption(ChannelOption<T> option, T value) {
            return !option.equals(ChannelOption.CONNECT_TIMEOUT_MILLIS) || super.setOption(option, value);
        }
    };
    private @Nullable ChannelPromise unanswered; // an attempt to connect whose packets are dropped
    private SocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    private @Nullable Remote remote;
    private @Nullable Consumer<byte[]> pipe;
    private boolean open = true;
    private boolean stalled;

    /** Creates an accepted socket, or an unconnected socket if {@code remote} is null. */
    MemorySocket(MemoryNetwork network, @Nullable Remote remote) {
        super(null);
        this.network = network;
        this.remote = remote;
        config.setAllocator(network.allocator);
    }

    /** The remote end sends a frame. */
    public void deliver(byte kind, Bytes head, Bytes body) {
        network.afterLatency(() -> {
            if (open) {
                ByteBuf frame = Unpooled.wrappedBuffer(new byte[Frame.wireBytes(head.length() + body.length())]);
                Frame.write(frame.clear(), new CRC32C(), kind, head, body);
                pipeline().fireChannelRead(frame).fireChannelReadComplete();
            }
        });
    }

    /** Passes all written bytes, including pings, to the given consumer instead of the {@link Remote}. */
    public void pipeTo(Consumer<byte[]> consumer) {
        pipe = consumer;
    }

    /** Reads bytes at once. They need not end at the end of a frame. */
    public void receive(Bytes data) {
        if (open) {
            pipeline().fireChannelRead(Unpooled.wrappedBuffer(data.toArray())).fireChannelReadComplete();
        }
    }

    /** The remote end closes the connection. */
    public void reset() {
        network.afterLatency(this::close);
    }

    /** The remote end stops reading, so that writes remain queued. */
    public void stall() {
        stalled = true;
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer out) {
        while (!stalled && out.current() instanceof ByteBuf frames) {
            if (pipe != null) {
                pipe.accept(ByteBufUtil.getBytes(frames));
                frames.skipBytes(frames.readableBytes());
            }
            while (frames.isReadable()) {
                byte[] body = new byte[frames.readInt() - Frame.OVERHEAD_BYTES];
                byte kind = frames.skipBytes(Integer.BYTES).readByte();
                frames.readBytes(body);
                network.afterLatency(() -> arrive(new Frame(kind, Bytes.wrap(body))));
            }
            out.remove();
        }
    }

    private void arrive(Frame frame) {
        if (frame.kind() == Frame.PING) {
            deliver(Frame.PONG, Bytes.EMPTY, Bytes.EMPTY);
        } else if (remote != null) {
            remote.onFrame(frame);
        }
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress to, SocketAddress from, ChannelPromise promise) {
                address = to;
                network.afterLatency(() -> finishConnect(((InetSocketAddress) to).getPort(), promise));
            }
        };
    }

    private void finishConnect(int port, ChannelPromise promise) {
        if (open && network.dropsPacketsOf.test(port)) {
            unanswered = promise;
            network.loop.schedule(this::timeOut, config.getConnectTimeoutMillis(), TimeUnit.MILLISECONDS);
            return;
        }
        remote = open ? network.connect(port, this) : null;
        if (remote == null) {
            promise.tryFailure(new ConnectException("Connection refused"));
            close();
        } else {
            promise.trySuccess();
            pipeline().fireChannelActive();
        }
    }

    private void timeOut() {
        requireNonNull(unanswered).tryFailure(new ConnectTimeoutException("connection timed out"));
        close();
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return true;
    }

    @Override
    protected SocketAddress localAddress0() {
        return address;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return address;
    }

    @Override
    protected void doBind(SocketAddress local) {}

    @Override
    protected void doBeginRead() {}

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doClose() {
        open = false;
        network.sockets.remove(this);
        if (unanswered != null) {
            unanswered.tryFailure(new ClosedChannelException());
        }
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open && remote != null;
    }

    @Override
    public ChannelMetadata metadata() {
        return new ChannelMetadata(false);
    }
}
