package dev.multipaxos.runtime.host;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.Permission;
import dev.multipaxos.runtime.execution.LogEvents;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Presence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Locates groups for clients, and routes client calls to the groups' nodes. Owned by the loop. */
final class Clients {
    private static final Logger LOG = LoggerFactory.getLogger(Clients.class);

    /**
     * The maximum number of lookups that wait for the catalog. Further lookups are dropped, and their clients retry.
     */
    private static final int PENDING_LOOKUPS_MAX = 16_384;

    /** A lookup of a group name that is not in this host's copy of the catalog (the replicated list of groups). */
    private record PendingLookup(long connection, ClientMessage.Locate question) {}

    private final HostParts host;
    private final GroupReconciler groupReconciler;
    private final OperatorRequests operators;
    private final Set<Long> connections = new HashSet<>(); // The open connections that have sent a request.

    // Both maps record which client connections have called which running groups. The first is keyed by connection, and
    // the second by group.
    private final Map<Long, Set<HostedGroup<?, ?, ?>>> called = new HashMap<>();
    private final Map<HostedGroup<?, ?, ?>, Set<Long>> callers = new HashMap<>();

    private List<PendingLookup> pendingLookups = new ArrayList<>();
    private boolean readsCatalog;

    Clients(HostParts host, GroupReconciler groupReconciler) {
        this.host = host;
        this.groupReconciler = groupReconciler;
        this.operators = new OperatorRequests(host, groupReconciler, this, new AuthorizerCalls(host));
    }

    void onMessage(long connection, Caller caller, ClientMessage message) {
        connections.add(connection);
        try {
            if (message instanceof ClientMessage.Routed routed) {
                onRouted(connection, caller, routed);
            } else if (message instanceof ClientMessage.Locate question) {
                onLocate(connection, question);
            } else if (message instanceof ClientMessage.Named named) {
                operators.onNamed(connection, caller, named);
            } else if (message instanceof ClientMessage.Operate request) {
                operators.onCatalogRequest(connection, caller, request);
            } else if (message instanceof ClientMessage.HostRequest request) {
                operators.onHostRequest(connection, caller, request);
            } else if (message instanceof ClientMessage.ChangeMembers) {
                throw new WireException(
                        "the members of a host cluster change only when a host joins or is retired", null);
            } else {
                throw new WireException("the request names no group; use HostClient to call a host", null);
            }
        } catch (WireException e) {
            close(connection, e);
        }
    }

    void close(long connection, WireException why) {
        LOG.warn("host {} closes client connection {}: {}", host.self(), connection, why.getMessage());
        host.transport().closeClient(connection);
    }

    // ---- calls

    private void onRouted(long connection, Caller caller, ClientMessage.Routed routed) throws WireException {
        HostedGroup<?, ?, ?> group = groupReconciler.get(routed.group());
        if (routed.frame().length() == 0) {
            if (group != null && remove(called, connection, group)) {
                release(group, connection);
            }
            return;
        }
        long call = idOfCall(ClientCodec.decode(routed.frame()));
        if (group == null || group.running() == null) {
            redirect(connection, routed.group(), call);
        } else {
            forward(connection, caller, group, routed.frame());
        }
    }

    boolean isOpen(long connection) {
        return connections.contains(connection);
    }

    /** Passes a request to a running group, which checks the caller's permission for the group. */
    void forward(long connection, Caller caller, HostedGroup<?, ?, ?> group, Bytes frame) {
        var open = group.running();
        if (open == null || !isOpen(connection)) {
            return;
        }
        if (called.computeIfAbsent(connection, none -> new LinkedHashSet<>()).add(group)) {
            callers.computeIfAbsent(group, none -> new HashSet<>()).add(connection);
        }
        open.node()
                .gate()
                .onClient(connection, Permission.forGroup(caller, group.entry().name()), frame);
        open.node().gate().onBurstEnd();
    }

    /**
     * Returns the id of a command or query, and rejects all other requests. Without this check, a client could ask a
     * group's node to change the group's membership, which only the catalog may manage.
     */
    private static long idOfCall(ClientMessage message) throws WireException {
        if (message instanceof ClientMessage.Submit submit) {
            return submit.id();
        } else if (message instanceof ClientMessage.Query query) {
            return query.id();
        }
        throw new WireException("the groups of a host accept only commands and queries", null);
    }

    /** Responds like a member that knows no leader, so that the client looks up the group again. */
    private void redirect(long connection, int group, long call) {
        Bytes refusal = ClientCodec.head(new ClientMessage.NotLeader(call, 0, Map.of()));
        send(connection, new ClientMessage.Routed(group, refusal));
    }

    void send(long connection, ClientMessage message) {
        host.transport().sendToClient(connection, ClientCodec.head(message), ClientCodec.body(message));
    }

    void onClosed(long connection) {
        connections.remove(connection);
        called.getOrDefault(connection, Set.of()).forEach(group -> release(group, connection));
        called.remove(connection);
    }

    private void release(HostedGroup<?, ?, ?> group, long connection) {
        remove(callers, group, connection);
        HostedGroup.Open<?, ?, ?> open = group.running();
        if (open != null) {
            open.node().gate().onClientClosed(connection);
        }
    }

    /** Redirects the clients of a group that has failed, moved or been removed, so that they stop waiting for it. */
    void onStopped(HostedGroup<?, ?, ?> group) {
        for (long connection : callers.getOrDefault(group, Set.of())) {
            remove(called, connection, group);
            redirect(connection, group.entry().id(), 0);
        }
        callers.remove(group);
    }

    private static <K, V> boolean remove(Map<K, Set<V>> pairs, K key, V value) {
        Set<V> values = pairs.get(key);
        if (values == null || !values.remove(value)) {
            return false;
        }
        if (values.isEmpty()) {
            pairs.remove(key);
        }
        return true;
    }

    // ---- group lookup

    /**
     * Responds to a lookup. The local catalog may lag, so a group is reported as absent only after a linearizable read.
     */
    private void onLocate(long connection, ClientMessage.Locate question) {
        ClientMessage.Located known = locate(question);
        if (known.group() != 0 || question.name().length() > GroupType.NAME_BYTES_MAX) {
            send(connection, known);
        } else if (pendingLookups.size() < PENDING_LOOKUPS_MAX) {
            pendingLookups.add(new PendingLookup(connection, question));
            readCatalog();
        }
    }

    /**
     * Starts a single catalog read that serves all waiting lookups, so that clients cannot exhaust the catalog's
     * request budget.
     */
    private void readCatalog() {
        if (readsCatalog || pendingLookups.isEmpty()) {
            return;
        }
        readsCatalog = true;
        List<PendingLookup> asked = pendingLookups;
        pendingLookups = new ArrayList<>();
        CompletableFuture<?> unused = host.catalogNode()
                .read(
                        Freshness.of(Consistency.LINEARIZABLE),
                        at -> true,
                        host.timing().callDeadline())
                .whenComplete((done, failure) -> host.mailbox().add(loop -> onCatalogRead(asked, failure)));
    }

    private void onCatalogRead(List<PendingLookup> asked, @Nullable Throwable failure) {
        readsCatalog = false;
        if (failure == null) {
            asked.forEach(pendingLookup -> send(pendingLookup.connection(), locate(pendingLookup.question())));
        } else {
            LOG.debug("host {} cannot respond to group lookups from clients: {}", host.self(), failure.getMessage());
        }
        readCatalog();
    }

    /**
     * Builds the response to a lookup. If the group has failed, the response omits the cause, because any client may
     * send a lookup and the cause may contain data from the state machine.
     */
    private ClientMessage.Located locate(ClientMessage.Locate question) {
        GroupEntry entry = host.catalog().group(question.name());
        if (entry == null || entry.ending()) {
            return new ClientMessage.Located(question.id(), 0, List.of(), Presence.ABSENT, 0, false);
        }
        HostedGroup<?, ?, ?> group = groupReconciler.get(entry.id());
        var open = group == null ? null : group.running();
        if (group == null || open == null) {
            Presence presence = group == null || group.failure() == null ? Presence.ABSENT : Presence.STOPPED;
            return new ClientMessage.Located(question.id(), entry.id(), entry.hosts(), presence, 0, false);
        }
        return new ClientMessage.Located(
                question.id(),
                entry.id(),
                entry.hosts(),
                Presence.RUNS,
                group.view().leader(),
                LogEvents.handlesSessionEnd(open.machine()));
    }
}
