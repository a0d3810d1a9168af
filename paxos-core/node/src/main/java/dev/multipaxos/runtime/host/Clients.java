package dev.multipaxos.runtime.host;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.Permission;
import dev.multipaxos.runtime.state.execution.LogEvents;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Presence;
import dev.multipaxos.wire.client.UnknownMessageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Locates groups for clients, and routes client calls to the groups' nodes. Owned by the loop. */
final class Clients {

    private static final OneLineLog LOG = OneLineLog.of(Clients.class);

    /**
     * The maximum number of lookups that wait for the catalog. Further lookups are dropped, and their clients retry.
     */
    private static final int PENDING_LOOKUPS_MAX = 16_384;

    /** A lookup of a group name that is not in this host's copy of the catalog. */
    private record PendingLookup(long connection, ClientMessage.Locate locate) {}

    /** The requests of one connection to one group. */
    private record Route(long connection, int group) {}

    /** A frame for a group, and the id of the command or query in it. An empty frame has the id 0. */
    private record Request(long id, Bytes frame) {}

    private final HostAssembly host;
    private final GroupReconciler groupReconciler;
    private final AuthorizerCalls authorizer;
    private final OperatorRequests operators;
    private final Set<Long> connections = new HashSet<>(); // The open connections that have sent a request.

    // Both maps record which client connections have called which running groups. The first is keyed by connection, and
    // the second by group.
    private final Map<Long, Set<HostedGroup<?, ?, ?>>> called = new HashMap<>();
    private final Map<HostedGroup<?, ?, ?>, Set<Long>> callers = new HashMap<>();

    // The requests that wait until the authorizer has decided whether their client may use the group, oldest first.
    private final Map<Route, List<Request>> unauthorized = new HashMap<>();

    private List<PendingLookup> pendingLookups = new ArrayList<>();
    private boolean readsCatalog;

    Clients(HostLoop loop, HostAssembly host, GroupReconciler groupReconciler) {
        this.host = host;
        this.groupReconciler = groupReconciler;
        this.authorizer = new AuthorizerCalls(host);
        this.operators = new OperatorRequests(loop, host, groupReconciler, this, authorizer);
    }

    void onMessage(long connection, Caller caller, ClientMessage message) {
        connections.add(connection);
        try {
            switch (message) {
                case ClientMessage.Routed routed -> {
                    try {
                        onRouted(connection, caller, routed);
                    } catch (UnknownMessageException e) {
                        send(connection, new ClientMessage.Routed(routed.group(), ClientCodec.frame(e.response())));
                    }
                }
                case ClientMessage.Locate locate -> onLocate(connection, caller, locate);
                case ClientMessage.Named named -> operators.onNamed(connection, caller, named);
                case ClientMessage.AdminRequest request -> operators.onCatalogRequest(connection, caller, request);
                case ClientMessage.HostRequest request -> operators.onHostRequest(connection, caller, request);
                case ClientMessage.ChangeMembers _ ->
                    throw new WireException(
                            "the members of a host cluster change only when a host joins or is retired", null);
                default -> throw new WireException("the request names no group; use HostClient to call a host", null);
            }
        } catch (WireException e) {
            reject(connection, e);
        }
    }

    /** Responds to a request of a later version, and closes the connection for any other invalid frame. */
    void reject(long connection, WireException why) {
        if (why instanceof UnknownMessageException unknown) {
            send(connection, unknown.response());
            return;
        }
        LOG.warn("host {} closes client connection {}: {}", host.self(), connection, why.getMessage());
        host.transport().closeClient(connection);
    }

    // ---- calls

    /**
     * Handles a command or query. A group responds to some requests without asking the authorizer, for example to name
     * its leader. Those responses must not reach unauthorized clients. A connection's first request to a group
     * therefore waits until the authorizer has confirmed that the client has some permission for that group. A client
     * without that permission gets the same response as for an unknown group id.
     */
    private void onRouted(long connection, Caller caller, ClientMessage.Routed routed) throws WireException {
        Bytes frame = routed.frame();
        Request request = new Request(frame.length() == 0 ? 0 : idOfCall(ClientCodec.decode(frame)), frame);
        HostedGroup<?, ?, ?> group = groupReconciler.get(routed.group());
        Route route = new Route(connection, routed.group());
        if (caller.hasDefaultPermissions()) {
            deliver(route, caller, group, request);
            return;
        }
        List<Request> waiting = unauthorized.get(route);
        if (waiting == null
                && (group == null
                        || frame.length() == 0
                        || called.getOrDefault(connection, Set.of()).contains(group))) {
            deliver(route, caller, group, request);
        } else if (!host.requestBudget().enter(1, frame.length())) {
            deliver(route, caller, null, request);
        } else if (waiting != null) {
            waiting.add(request);
        } else {
            unauthorized.put(route, new ArrayList<>(List.of(request)));
            Caller forGroup =
                    forGroup(caller, Objects.requireNonNull(group).entry().name());
            if (!authorizer.run(
                    () -> Permission.lookupRefusal(forGroup) == null,
                    isPermitted -> onAuthorized(route, caller, isPermitted))) {
                onAuthorized(route, caller, false);
            }
        }
    }

    private void onAuthorized(Route route, Caller caller, boolean isPermitted) {
        HostedGroup<?, ?, ?> group = isPermitted ? groupReconciler.get(route.group()) : null;
        for (Request request : Objects.requireNonNull(unauthorized.remove(route))) {
            host.requestBudget().leave(1, request.frame().length());
            deliver(route, caller, group, request);
        }
    }

    /** Passes a request to the group, or redirects the client if the group is null or cannot serve clients here. */
    private void deliver(Route route, Caller caller, @Nullable HostedGroup<?, ?, ?> group, Request request) {
        long connection = route.connection();
        if (request.frame().length() == 0) {
            if (group != null && remove(called, connection, group)) {
                release(group, connection);
            }
        } else if (group == null || group.running() == null || host.settings().isWitness()) {
            redirect(connection, route.group(), request.id());
        } else {
            forward(connection, caller, group, request.frame());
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
                .onAdmittedFrame(connection, forGroup(caller, group.entry().name()), frame);
    }

    /** {@return the caller with its permissions for a group} A host's own upkeep needs none (decision 102). */
    private Caller forGroup(Caller caller, String group) {
        Caller forGroup = Permission.forGroup(caller, group);
        return isHost(caller) && host.settings().upkeep().anyMatch(upkeep -> upkeep.maintains(group))
                ? Permission.forUpkeep(forGroup)
                : forGroup;
    }

    /** {@return whether the caller has a member's certificate, other than that of a host that was removed} */
    private boolean isHost(Caller caller) {
        int id = Permission.memberId(caller);
        return id == 0
                ? caller.isMember()
                : !host.catalogNode().replica().register().isRemoved(id);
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
    void redirect(long connection, int group, long call) {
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
     * Authorizes a lookup. The decision depends only on the name, so a denial does not reveal whether the group exists.
     * If too many decisions are pending, the lookup is dropped and its client retries. A host may look up every group,
     * because it has a copy of the catalog anyway.
     */
    private void onLocate(long connection, Caller caller, ClientMessage.Locate locate) {
        Caller forGroup =
                locate.name().length() > GroupType.NAME_BYTES_MAX || isHost(caller) || caller.hasDefaultPermissions()
                        ? Caller.ANYBODY
                        : Permission.forGroup(caller, locate.name());
        Supplier<String> refusal = () -> Optional.ofNullable(Permission.lookupRefusal(forGroup))
                .map(Permission.Denial::text)
                .orElse("");
        authorizer.check(forGroup, "", refusal, denial -> {
            if (denial.isEmpty()) {
                respondToLookup(connection, locate);
            } else {
                send(
                        connection,
                        new ClientMessage.Located(locate.id(), 0, List.of(), Presence.ABSENT, 0, false, denial));
            }
        });
    }

    /**
     * Responds to a lookup. The local catalog may lag, so a group is reported as absent only after a linearizable read.
     */
    private void respondToLookup(long connection, ClientMessage.Locate locate) {
        ClientMessage.Located known = locate(locate);
        if (known.group() != 0 || locate.name().length() > GroupType.NAME_BYTES_MAX) {
            send(connection, known);
        } else if (pendingLookups.size() < PENDING_LOOKUPS_MAX) {
            pendingLookups.add(new PendingLookup(connection, locate));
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
        List<PendingLookup> lookups = pendingLookups;
        pendingLookups = new ArrayList<>();
        CompletableFuture<?> unused = host.catalogNode()
                .read(
                        Freshness.of(Consistency.LINEARIZABLE),
                        at -> true,
                        host.timing().callDeadline())
                .whenComplete((done, failure) -> host.mailbox().add(loop -> onCatalogRead(lookups, failure)));
    }

    private void onCatalogRead(List<PendingLookup> lookups, @Nullable Throwable failure) {
        readsCatalog = false;
        if (failure == null) {
            lookups.forEach(pendingLookup -> send(pendingLookup.connection(), locate(pendingLookup.locate())));
        } else {
            LOG.debug("host {} cannot respond to group lookups from clients: {}", host.self(), failure.getMessage());
        }
        readCatalog();
    }

    /**
     * Builds the response to a lookup. If the group has failed, the response omits the cause, because the cause may
     * contain data from the state machine, and even a client without read permission may look up a group.
     */
    private ClientMessage.Located locate(ClientMessage.Locate locate) {
        GroupEntry entry = host.catalog().group(locate.name());
        if (entry == null || entry.ending()) {
            return new ClientMessage.Located(locate.id(), 0, List.of(), Presence.ABSENT, 0, false);
        }
        HostedGroup<?, ?, ?> group = host.settings().isWitness() ? null : groupReconciler.get(entry.id());
        var open = group == null ? null : group.running();
        if (group == null || open == null) {
            Presence presence = group == null || group.failure() == null ? Presence.ABSENT : Presence.STOPPED;
            return new ClientMessage.Located(locate.id(), entry.id(), entry.hosts(), presence, 0, false);
        }
        return new ClientMessage.Located(
                locate.id(),
                entry.id(),
                entry.hosts(),
                Presence.RUNS,
                group.view().leader(),
                LogEvents.handlesSessionEnd(open.machine()));
    }
}
