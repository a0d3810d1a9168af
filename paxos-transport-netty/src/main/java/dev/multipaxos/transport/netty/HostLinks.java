package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.ClientCodec;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.WireException;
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
 * A client's connections, one to each host. While it has none, a scout dials the addresses that the client was started
 * with, and becomes the connection to the host that answers. Owned by one event loop.
 */
final class HostLinks {

    /** What the connections are for. */
    interface User {
        void onMessage(int host, ClientMessage message) throws WireException;

        /** Messages have been handed over, or a host was reached. */
        void onBurstEnd();

        /** Whatever was on its way to a host, or from it, may be lost. */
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
    private @Nullable Link scout;

    /** The first that was admitted knows the cluster to which all others must lead. */
    private @Nullable ServerLink first;

    /** The last change of the hosts that one of them has told of. */
    private long version;

    /** A connection that is closed in the middle of a message ends its burst at once. */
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

    /** Looks for a host, unless one is connected. */
    void search() {
        if (connected.isEmpty() && scout == null && !closed) {
            scout = dial(0);
        }
    }

    private Link dial(int host) {
        Link made = new Link(host);
        if (first != null) {
            made.link.goBeside(first);
        }
        made.link.start();
        return made;
    }

    /** {@return the hosts to which frames can be sent; the caller must not change it} */
    NavigableSet<Integer> connected() {
        return connected;
    }

    /** {@return why a host is not connected, or with 0 why none is, for people} */
    String trouble(int host) {
        Link to = host == 0 ? scout : links.get(host);
        return to == null ? "no address is known" : to.link.trouble();
    }

    /** Queues a frame. {@return false if the host is not connected, or there is no room} */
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

    /** Hangs up for ever. */
    void close() {
        closed = true;
        List.copyOf(links.values()).forEach(to -> to.link.close());
        endSearch();
    }

    private void endSearch() {
        if (scout != null) {
            scout.link.close();
            scout = null;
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
                links.computeIfAbsent(host, this::dial);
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

        /** It is 0 for the scout. */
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
            if (scout == this) {
                scout = null;
                host = link.node();
                Link before = links.put(host, this);
                if (before != null) {
                    before.link.close();
                }
            } else if (host != link.node()) {
                link.failed("host " + link.node() + " answers in place of host " + host);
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
                LOG.warn("host {} sent what makes no sense: {}", host, e.getMessage());
                link.failed("it sent what makes no sense");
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
