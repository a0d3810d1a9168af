package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.client.ClientRuntime;
import dev.multipaxos.transport.netty.client.Connector;
import dev.multipaxos.transport.netty.client.GroupClient;
import dev.multipaxos.transport.netty.client.ServerLink;
import dev.multipaxos.transport.netty.client.Servers;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.transport.netty.client.connect.Target;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's connections, one to each host, and the groups that it calls through them. While no host is connected, a
 * discovery connection tries the seed addresses. When a host responds, the discovery connection becomes the regular
 * connection to that host. Owned by one event loop.
 */
public final class HostCluster implements ClientRuntime.Cluster {
    private static final OneLineLog LOG = OneLineLog.of(HostCluster.class);

    private final Connector connector;
    private final ClientRuntime runtime;
    private final Map<String, CatalogLocator> byName = new HashMap<>();
    private final Map<Integer, CatalogLocator> byId = new HashMap<>();
    private final Map<Long, CatalogLocator> byLocateRequest = new HashMap<>();
    private long lastLocateRequest;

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

    private boolean closed;

    public HostCluster(Connector connector, ClientRuntime runtime) {
        this.connector = connector;
        this.runtime = runtime;
    }

    @Override
    public GroupClient group(String name) {
        return byName.computeIfAbsent(name, unknown -> new CatalogLocator(unknown, this, connector))
                .calls();
    }

    @Override
    public Collection<GroupClient> groups() {
        return byName.values().stream().map(CatalogLocator::calls).toList();
    }

    @Override
    public Map<Integer, HostPort> addresses() {
        return Map.copyOf(addresses);
    }

    @Override
    public void checkIdle(long now) {
        byName.values().removeIf(group -> group.endIfIdle(now));
    }

    /**
     * Changes the group id under which a locator receives responses. The id 0 stands for no group.
     */
    void changeId(CatalogLocator group, int from, int to) {
        byId.remove(from);
        if (to != 0) {
            byId.put(to, group);
        }
    }

    /** {@return a new id for locate requests} Their responses go to the given locator until {@link #endLocate}. */
    long beginLocate(CatalogLocator group) {
        byLocateRequest.put(++lastLocateRequest, group);
        return lastLocateRequest;
    }

    void endLocate(long request) {
        byLocateRequest.remove(request);
    }

    /** Starts discovery, unless a host is connected. */
    @Override
    public void start() {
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
     * {@return a human-readable reason why the given host is not connected} If {@code host} is 0, the result explains
     * why no host at all is connected.
     */
    String lastError(int host) {
        Link to = host == 0 ? discoveryLink : links.get(host);
        return to == null ? "no address is known" : to.link.lastError();
    }

    /** {@return the measurements of the connection to a host; null without a connection} */
    @Nullable
    ConnectionActivity activity(int host) {
        Link to = links.get(host);
        return to == null ? null : to.link.activity();
    }

    /** Replaces the connection to a host if nothing has arrived since a time. Another host may relay the next one. */
    void replaceIfSilent(int host, long sinceNanos) {
        Link to = links.get(host);
        ConnectionActivity activity = activity(host);
        if (to != null && activity != null && activity.heardNanos() - sinceNanos <= 0) {
            to.link.failed("it does not respond");
        }
    }

    /** Queues a frame. Returns false if the host is not connected or its queue is full. */
    boolean offer(int host, ClientMessage message) {
        Link to = links.get(host);
        return to != null && to.link.offer(message);
    }

    /** Queues a frame for one of a host's groups. */
    boolean offer(int host, int group, ClientMessage message) {
        Link to = links.get(host);
        Bytes body = ClientCodec.body(message);
        return to != null && to.link.offer(ClientCodec.routedHead(group, ClientCodec.head(message), body), body);
    }

    @Override
    public void flush() {
        links.values().forEach(to -> to.link.flush());
    }

    @Override
    public void close() {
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

        private final ServerLink link;

        /** The host id; 0 for the discovery connection. */
        private int host;

        Link(int host) {
            this.host = host;
            this.link = new ServerLink(connector, runtime, this, this::choose);
        }

        private void choose(Servers seeds, Consumer<Target> chosen) {
            HostPort address = addresses.get(host);
            chosen.accept(address == null ? seeds.target(seeds.choose()) : new Target(address, host, true));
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
        }

        /**
         * Dispatches a message from the host. Ignores the messages that affect no call, such as a notice that the
         * hosts' metadata group has a new leader.
         */
        @Override
        public void onMessage(ClientMessage message) {
            if (message instanceof ClientMessage.Routed routed) {
                onRouted(routed);
            } else if (message instanceof ClientMessage.Located response) {
                CatalogLocator group = byLocateRequest.get(response.id());
                if (group != null) {
                    group.onLocated(host, response);
                    runtime.wake(group.calls());
                }
            } else if (message instanceof ClientMessage.Description hosts) {
                link.progress();
                learn(hosts);
            }
        }

        private void onRouted(ClientMessage.Routed routed) {
            CatalogLocator group = byId.get(routed.group());
            if (group == null) {
                return;
            }
            try {
                group.onMessage(host, ClientCodec.decode(routed.frame()));
                runtime.wake(group.calls());
            } catch (WireException e) {
                LOG.warn("host {} sent a malformed message: {}", host, e.getMessage());
                link.failed("it sent a malformed message");
            }
        }

        @Override
        public void onNoRoom() {
            for (CatalogLocator group : byName.values()) {
                if (connected.isEmpty() || group.needs(host)) {
                    group.calls().failWithoutRoom(link.lastError());
                }
                if (connected.isEmpty()) {
                    group.calls().failNearestWithoutRoom(link.lastError());
                }
            }
        }

        @Override
        public boolean awaitsResponse() {
            return byId.values().stream().anyMatch(group -> group.awaitsResponseFrom(host));
        }

        @Override
        public void onDisconnected() {
            if (links.get(host) == this && connected.remove(host)) {
                start();
                for (CatalogLocator group : byName.values()) {
                    group.onDisconnected(host);
                    if (group.calls().isBusy()) {
                        runtime.wake(group.calls());
                    }
                }
            }
        }
    }
}
