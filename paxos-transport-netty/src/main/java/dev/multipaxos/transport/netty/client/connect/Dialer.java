package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.Resolver;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Opens a client's connections on its event loop, and provides the clock and the timeouts for them. */
public class Dialer {
    /** How long an address may stay silent before the client also tries another. RFC 8305 recommends this value. */
    public static final long HEAD_START_NANOS = 250_000_000;

    private final ClientSettings settings;
    private final EventLoops loops;
    private final EventLoop loop;
    private final Resolver resolver;
    private final Reachability reachability;
    private final HandshakeDeadline handshakeDeadline;

    public Dialer(ClientSettings settings, EventLoops loops, EventLoop loop, Resolver resolver) {
        this.settings = settings;
        this.loops = loops;
        this.loop = loop;
        this.resolver = resolver;
        this.reachability = new Reachability();
        this.handshakeDeadline = new HandshakeDeadline(settings.connectDeadline());
    }

    /** Creates a dialer that shares everything with another, including what is known about the network. */
    protected Dialer(Dialer other) {
        this.settings = other.settings;
        this.loops = other.loops;
        this.loop = other.loop;
        this.resolver = other.resolver;
        this.reachability = other.reachability;
        this.handshakeDeadline = other.handshakeDeadline;
    }

    public ClientSettings settings() {
        return settings;
    }

    public EventLoop loop() {
        return loop;
    }

    public Reachability reachability() {
        return reachability;
    }

    public HandshakeDeadline handshakeDeadline() {
        return handshakeDeadline;
    }

    public long nanoTime() {
        return loops.nanoTime();
    }

    public long retryNanos() {
        return settings.retryInterval().toNanos();
    }

    /** Resolves a server's name. The callback runs on the event loop, as in {@link Resolver#resolve}. */
    public void resolve(HostPort server, int attempt, BiConsumer<@Nullable InetSocketAddress, String> resolved) {
        resolver.resolve(server, attempt, loop, resolved);
    }

    /** Records a connection to a member at the address that the member itself announces. */
    void onMemberReached(HostPort member, InetSocketAddress resolved, Channel channel) {
        reachability.onMemberReached();
        resolver.onConnected(member, resolved, channel);
    }

    /** Opens a connection. Both callbacks run on the event loop. */
    public void connect(InetSocketAddress address, Consumer<Channel> initializer, Consumer<Throwable> failed) {
        ChannelInitializer<Channel> handler = new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                initializer.accept(channel);
            }
        };
        loops.connect(loop, address, settings.connectDeadline(), handler, failed);
    }
}
