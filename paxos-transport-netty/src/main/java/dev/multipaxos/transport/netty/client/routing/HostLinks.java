package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.client.ClientSettings;
import dev.multipaxos.transport.netty.client.ServerLink;
import dev.multipaxos.transport.netty.client.Servers;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connections, one to each host. While no host is connected, a discovery connection ({@code discoveryLink})
 * tries the seed addresses. When a host responds, the discovery connection becomes the regular connection to that host.
 * Owned by one event loop.
 */
final class HostLinks {

    /** Receives the events of the connections. */
    interface User {
        void onMessage(int host, ClientMessage message) throws WireException;

        /** Called after a burst of messages has been delivered, or a host was connected. */
        void onBurstEnd();

        /** Called when a connection is lost. Any frames in flight to or from the host may be lost. */
        void onDisconnected(int host);
    }

    private static final Logger LOG = LoggerFactory.getLogger(HostLinks.class);

    private final ClientSettings settings;
    private final EventLoops loops;
    private final EventLoop loop;
    private final Resolver resolver;
    private final long outboundBytesMax;
    private final User user;
    private final Map<Integer, Link> links = new HashMap<>();
    private final Map<Integer, HostPort> addresses = new HashMap<>();
    private final NavigableSet<Integer> connected = new TreeSet<>();
    private @Nullable Link discoveryLink;

    /**
     * The first connection that completed its handshake. It determines the cluster to which all other connections must
     * belong.
     */
    private @Nullable ServerLink first;

    /** The highest membership version that any host has reported. */
    private long version;

    /**
     * Whether a message is being handled. If the handler closes a connection, {@code onBurstEnd} is called reentrantly.
     */
    private boolean reading;

    private boolean closed;

    HostLinks(
            ClientSettings settings,
            EventLoops loops,
            EventLoop loop,
            Resolver resolver,
            long outboundBytesMax,
            User user) {
        this.settings = settings;
        this.loops = loops;
        this.loop = loop;
        this.resolver = resolver;
        this.outboundBytesMax = outboundBytesMax;
        this.user = user;
    }

    long nanoTime() {
        return loops.nanoTime();
    }

    /** Starts discovery, unless a host is connected. */
    void search() {
        if (connected.isEmpty() && discoveryLink == null && !closed) {
            discoveryLink = openLink(0);
        }
    }

    private Link openLink(int host) {
        Link made = new Link(host);
        if (first != null) {
            made.link.pairWith(first);
        }
        made.link.start();
        return made;
    }

    /** {@return the hosts to which frames can be sent} The caller must not modify the set. */
    NavigableSet<Integer> connected() {
        return connected;
    }

    /**
     * {@return a human-readable reason why the given host is not connected} For host 0, the result explains why no host
     * at all is connected.
     */
    String lastError(int host) {
        Link to = host == 0 ? discoveryLink : links.get(host);
        return to == null ? "no address is known" : to.link.lastError();
    }

    /** Queues a frame. Returns false if the host is not connected or its queue is full. */
    boolean offer(int host, Bytes head, Bytes body) {
        Link to = links.get(host);
        return to != null && to.queue.offer(head, body) == WriteQueue.Offer.QUEUED;
    }

    boolean offer(int host, ClientMessage message) {
        return offer(host, ClientCodec.head(message), ClientCodec.body(message));
    }

    void flush() {
        links.values().forEach(to -> to.queue.flush());
    }

    /** Closes all connections permanently. */
    void close() {
        closed = true;
        List.copyOf(links.values()).forEach(to -> to.link.close());
        endSearch();
    }

    private void endSearch() {
        if (discoveryLink != null) {
            discoveryLink.link.close();
            discoveryLink = null;
        }
    }

    private void learn(ClientMessage.Description hosts) {
        if (closed || hosts.version() < version) {
            return;
        }
        version = hosts.version();
        hosts.addresses().forEach((host, address) -> {
            try {
                addresses.put(host, HostPort.parseRemote(address));
                links.computeIfAbsent(host, this::openLink);
            } catch (IllegalArgumentException e) {
                LOG.warn("host {} has an address that cannot be used: {}", host, e.getMessage());
            }
        });
        for (Link to : List.copyOf(links.values())) {
            if (hosts.isRemoved(to.host)) {
                to.onDisconnected();
                links.remove(to.host);
                addresses.remove(to.host);
                to.link.close();
            }
        }
    }

    private final class Link implements ServerLink.User {
        private final WriteQueue queue = new WriteQueue(outboundBytesMax);
        private final ServerLink link;

        /** The host id; 0 for the discovery connection. */
        private int host;

        Link(int host) {
            this.host = host;
            this.link = new ServerLink(settings, loops, loop, resolver, queue, this, this::choose);
        }

        private void choose(Servers seeds, Consumer<HostPort> chosen) {
            HostPort address = addresses.get(host);
            chosen.accept(address == null ? seeds.choose() : address);
        }

        @Override
        public void onConnected() {
            if (discoveryLink == this) {
                discoveryLink = null;
                host = link.node();
                Link before = links.put(host, this);
                if (before != null) {
                    before.link.close();
                }
            } else if (host != link.node()) {
                link.failed("host " + link.node() + " responded instead of host " + host);
                return;
            }
            first = first == null ? link : first;
            connected.add(host);
            endSearch();
            offer(host, new ClientMessage.Describe(0));
            onBurstEnd();
        }

        @Override
        public void onMessage(ClientMessage message) {
            reading = true;
            try {
                if (message instanceof ClientMessage.Description hosts) {
                    link.progress();
                    learn(hosts);
                } else {
                    user.onMessage(host, message);
                }
            } catch (WireException e) {
                LOG.warn("host {} sent a malformed message: {}", host, e.getMessage());
                link.failed("it sent a malformed message");
            } finally {
                reading = false;
            }
        }

        @Override
        public void onReady() {}

        @Override
        public void onBurstEnd() {
            if (!reading) {
                user.onBurstEnd();
            }
        }

        @Override
        public void onDisconnected() {
            if (links.get(host) == this && connected.remove(host)) {
                search();
                user.onDisconnected(host);
            }
        }
    }
}
