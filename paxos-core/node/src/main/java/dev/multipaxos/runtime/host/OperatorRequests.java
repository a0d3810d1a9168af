package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.calls.Permission;
import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.group.AdminDispatcher;
import dev.multipaxos.runtime.host.backup.PositionReport;
import dev.multipaxos.runtime.host.catalog.GroupBootstrap;
import dev.multipaxos.runtime.host.journal.SeedUploads;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.Names;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.SeedPart;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Describe;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Named;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Unrouted;
import dev.multipaxos.wire.client.GroupPage;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of operators to a host, its catalog and its groups. A request for the catalog or a group is
 * executed by that group's own admin service, as on a standalone node. Owned by the loop.
 */
final class OperatorRequests {

    private static final int PAGE_BYTES = 512 << 10;

    /** The number of catalog changes whose outcome is kept for operators to poll. */
    private static final int CHANGES_MAX = 1_024;

    /** Identifies a catalog change. Only the client that has requested the change can poll it. */
    private record Ticket(String client, int number) {}

    private final HostLoop loop;
    private final HostAssembly host;
    private final HostCalls calls;
    private final Map<Ticket, CompletableFuture<?>> changes = new HashMap<>();
    private final SeedUploads uploads;
    private int lastTicket;
    private final GroupReconciler groups;
    private final Clients clients;
    private final AuthorizerCalls authorizer;

    OperatorRequests(
            HostLoop loop, HostAssembly host, GroupReconciler groups, Clients clients, AuthorizerCalls authorizer) {
        this.loop = loop;
        this.host = host;
        this.uploads = new SeedUploads(host.journal());
        this.calls = loop.calls();
        // Start the ticket numbers at a different value in each run of the host. Otherwise an operator that polls
        // across a restart could get the outcome of another change.
        this.lastTicket = new SplittableRandom(host.catalogNode().identity().bootCount()).nextInt(1 << 30);
        this.groups = groups;
        this.clients = clients;
        this.authorizer = authorizer;
    }

    /** Registers the handlers of a group that differ from those of a standalone node. */
    static void registerHandlers(AdminDispatcher group) {
        group.rotateKeysBy((request, reply) -> reply.accept(new AdminResponse(
                request.id(),
                Status.QUERY_FAILED,
                "a group shares the storage of its host: call PaxosHost.finishKeyRotation")));
    }

    /** Runs the action on the loop if {@code refusal} returns null, and otherwise responds with the refusal. */
    private void ifPermitted(
            long connection, Caller caller, long id, Supplier<@Nullable Denial> refusal, Runnable action) {
        boolean isAccepted = authorizer.check(
                caller,
                Optional.<Denial>empty(),
                () -> Optional.ofNullable(refusal.get()),
                denial -> denial.ifPresentOrElse(why -> clients.send(connection, why.toResponse(id)), action));
        if (!isAccepted) {
            postpone(connection, id);
        }
    }

    private void postpone(long connection, long id) {
        clients.send(connection, new AdminResponse(id, Status.OVERLOADED, "too many calls are pending"));
    }

    // ---- the catalog

    void onCatalogRequest(long connection, Caller caller, AdminRequest request) {
        boolean readsNames = request.task() == Task.SNAPSHOT_PART || request.task() == Task.LOG;
        Runnable forward = () -> {
            if (clients.isOpen(connection)) {
                host.catalogNode().gate().onAdmittedFrame(connection, caller, ClientCodec.head(request));
            }
        };
        if (request.isForStatus()) {
            host.catalogRuntime()
                    .fileChecks()
                    .checkThen(
                            host.storage()::writingNanos,
                            () -> respondOffLoop(connection, request.id(), () -> status(caller, request.id())));
        } else if (request.isForLease()) {
            ifPermitted(
                    connection,
                    caller,
                    request.id(),
                    () -> Permission.refusal(caller, Action.OPERATE),
                    () -> clients.send(connection, onLease(request)));
        } else if (readsNames) {
            ifPermitted(connection, caller, request.id(), () -> refusalForAllGroups(caller, Action.OPERATE), forward);
        } else {
            forward.run();
        }
    }

    /** Renews or ends a backup's lease, for the catalog and for all groups. */
    private AdminResponse onLease(AdminRequest request) {
        loop.catalog().transfers().lease(request);
        return host.journal().leases().handle(request, loop.nowNanos());
    }

    private void respondOffLoop(long connection, long id, Supplier<AdminResponse> response) {
        if (!authorizer.run(response, adminResponse -> clients.send(connection, adminResponse))) {
            postpone(connection, id);
        }
    }

    /**
     * Responds with this host's status. Other hosts need no permission for this request, because they use it to find
     * out whether a host can be stopped safely.
     */
    private AdminResponse status(Caller caller, long id) {
        Denial refusal = caller.isMember() ? null : Permission.ordinaryRefusal(caller, Action.OPERATE);
        if (refusal != null) {
            return refusal.toResponse(id);
        }
        HostStatus status = loop.status();
        boolean showsNames = caller.hasDefaultPermissions() || refusalForAllGroups(caller, Action.OPERATE) == null;
        return new AdminResponse(id, Status.OK, StatusText.write(showsNames ? status : status.withoutGroupNames()));
    }

    /**
     * Authorizes a request that affects or reveals every group, such as a copy of the catalog.
     *
     * @return the reason for a denial, which names no group; null if the request is permitted
     */
    private @Nullable Denial refusalForAllGroups(Caller caller, Action action) {
        Denial refusal = Permission.refusal(caller, action);
        if (refusal != null || caller.hasAllPermissions()) {
            return refusal;
        }
        return host.catalog().groups().stream().allMatch(entry -> isPermitted(caller, action, entry))
                ? null
                : Denial.of("this request needs the permission " + action + " for every group");
    }

    private static boolean isPermitted(Caller caller, Action action, GroupEntry entry) {
        return Permission.refusal(Permission.forGroup(caller, entry.name()), action) == null;
    }

    // ---- one group

    void onNamed(long connection, Caller caller, Named named) throws WireException {
        ClientMessage request = ClientCodec.decode(named.frame());
        long id;
        if (request instanceof AdminRequest adminRequest) {
            id = adminRequest.id();
        } else if (request instanceof Describe describe) {
            id = describe.id();
        } else {
            throw new WireException("a request that names a group must be an operator request", null);
        }
        checkName(named.group());
        // The permission is checked before the name is looked up, so a denial does not reveal whether the group exists.
        Caller forGroup = Permission.forGroup(caller, named.group());
        ifPermitted(
                connection,
                caller,
                id,
                () -> switch (request) {
                    case AdminRequest admin
                    when admin.isForStatus() -> Permission.ordinaryRefusal(forGroup, Action.OPERATE);
                    case AdminRequest _ -> Permission.refusal(forGroup, Action.OPERATE);
                    default -> Permission.lookupRefusal(forGroup);
                },
                () -> route(connection, caller, named, id, request));
    }

    private static void checkName(String name) throws WireException {
        if (name.length() > GroupType.NAME_BYTES_MAX) {
            throw new WireException("a group name is longer than " + GroupType.NAME_BYTES_MAX + " bytes", null);
        }
    }

    private void route(long connection, Caller caller, Named named, long id, ClientMessage request) {
        GroupEntry entry = host.catalog().group(named.group());
        Map<Integer, String> addresses =
                host.catalogNode().network().addresses().members();
        if (entry == null || entry.ending()) {
            clients.send(
                    connection,
                    new Unrouted(
                            id,
                            true,
                            "host " + host.self() + " knows no group with this name",
                            List.copyOf(addresses.values())));
            return;
        }
        HostedGroup<?, ?, ?> group = groups.get(entry.id());
        var open = group == null ? null : group.running();
        if (group == null || open == null) {
            List<String> replicas = entry.placements().stream()
                    .map(placement -> addresses.get(placement.host()))
                    .filter(Objects::nonNull)
                    .distinct()
                    .toList();
            clients.send(connection, new Unrouted(id, false, whyNotRunning(entry, group), replicas));
        } else if (named.cluster() != 0
                && named.cluster() != open.node().identity().cluster()) {
            clients.send(
                    connection,
                    new Unrouted(
                            id,
                            false,
                            "the group with this name on host " + host.self()
                                    + " is a different group: it was removed and created again, or belongs to another cluster",
                            List.of()));
        } else if (request instanceof AdminRequest adminRequest) {
            if (adminRequest.task() == Task.TRANSFER_LEADERSHIP
                    && Placement.hostOf(adminRequest.fields().getNode()) == host.self()) {
                loop.leaderBalancer().pin(entry.id(), loop.nowNanos());
            }
            clients.forward(connection, caller, group, ClientCodec.head(withMemberId(adminRequest, entry)));
        } else {
            clients.send(connection, describe(id, open, addresses));
        }
    }

    /** Omits the cause of a failure, because the client might have no permission other than to look up the group. */
    private String whyNotRunning(GroupEntry entry, @Nullable HostedGroup<?, ?, ?> group) {
        if (entry.on(host.self()) == null) {
            return "host " + host.self() + " has no replica of the group, which is on hosts " + entry.hosts();
        }
        return group != null && group.failure() != null
                ? "a failure has stopped the group on host " + host.self() + "; see that host's log"
                : "the group is not running on host " + host.self() + " yet";
    }

    /**
     * Translates the new leader's host id into its member id, so that an operator may specify either. The two ids
     * differ after a replica has moved.
     */
    private static AdminRequest withMemberId(AdminRequest request, GroupEntry entry) {
        Placement target = request.task() == Task.TRANSFER_LEADERSHIP
                ? entry.on(request.fields().getNode())
                : null;
        return target == null
                ? request
                : new AdminRequest(Task.TRANSFER_LEADERSHIP, target.member(), 0).withId(request.id());
    }

    /** Describes a group without waking it. The address of each member is the address of its host. */
    private Description describe(long id, HostedGroup.Open<?, ?, ?> open, Map<Integer, String> addresses) {
        var replica = open.node().replica();
        List<Contact> contacts = new ArrayList<>();
        for (int member : replica.register().members().nodes()) {
            String address = addresses.get(Placement.hostOf(member));
            if (address != null) {
                contacts.add(new Contact(
                        member,
                        address,
                        0,
                        0,
                        host.catalogNode().network().addresses().kind(Placement.hostOf(member)),
                        ""));
            }
        }
        return new Description(
                id,
                open.node().identity().bootstrapRecord(),
                replica.self(),
                replica.register(),
                contacts,
                replica.leader(),
                open.node().network().handshake().instanceId(),
                replica.leader() == 0);
    }

    // ---- the host as a whole

    void onHostRequest(long connection, Caller caller, HostRequest request) throws WireException {
        long id = request.id();
        String name = request.fields().getGroup();
        int target = request.fields().getHost();
        int number = request.fields().getNumber();
        checkName(name);
        Supplier<@Nullable Denial> forGroup =
                () -> Permission.refusal(Permission.forGroup(caller, name), Action.CHANGE_MEMBERS);
        Supplier<@Nullable Denial> forAll = () -> refusalForAllGroups(caller, Action.CHANGE_MEMBERS);
        BiConsumer<Supplier<@Nullable Denial>, Supplier<CompletableFuture<?>>> change = (refusal, call) ->
                ifPermitted(connection, caller, id, refusal, () -> clients.send(connection, start(id, caller, call)));
        Consumer<Supplier<AdminResponse>> operate = handler -> ifPermitted(
                connection,
                caller,
                id,
                () -> refusalForAllGroups(caller, Action.OPERATE),
                () -> clients.send(connection, handler.get()));
        switch (request.fields().getTask()) {
            case LIST_GROUPS -> respondOffLoop(connection, id, () -> list(caller, id, number));
            case DRAIN -> operate.accept(() -> drain(id, number));
            case MOVE -> change.accept(forGroup, () -> calls.move(name, target, number));
            case CANCEL_MOVE -> change.accept(forGroup, () -> calls.cancelMove(name));
            case SET_REPLICAS -> change.accept(forGroup, () -> calls.setReplicas(name, number));
            case SPREAD -> change.accept(forAll, calls::spread);
            case RETIRE -> change.accept(forAll, () -> calls.retire(target));
            case POLL -> clients.send(connection, poll(id, caller, number));
            case POSITIONS -> operate.accept(() -> positions(request));
            case PAUSE -> operate.accept(() -> pause(id, number));
            case CREATE_SEEDED -> {
                CatalogCommand.Create create = seededCreate(name, request.body());
                change.accept(forGroup, () -> calls.createSeeded(create));
            }
            case PLACE -> change.accept(forGroup, placing(name, request.body()));
            case SEED -> {
                SeedPart part = SeedPart.decode(request.body());
                ifPermitted(connection, caller, id, forGroup, () -> seed(connection, request, part));
            }
            case UNSPECIFIED, UNRECOGNIZED ->
                clients.send(
                        connection,
                        AdminResponse.unsupported(
                                id, "host task " + request.fields().getTaskValue()));
        }
    }

    private AdminResponse drain(long id, int seconds) {
        loop.leaderBalancer().drain(TimeUnit.SECONDS.toNanos(seconds), loop.nowNanos());
        return new AdminResponse(id, Status.OK, "");
    }

    private AdminResponse pause(long id, int millis) {
        loop.pause().request(millis, loop.nowNanos());
        return new AdminResponse(id, Status.OK, "");
    }

    private AdminResponse positions(HostRequest request) {
        host.journal().expectBackup();
        return PositionReport.page(
                request, host.catalog(), this::replica, host.limits().frameBytes());
    }

    private @Nullable Replica replica(int id) {
        if (id == BootstrapConfig.CATALOG) {
            return host.catalogNode().replica();
        }
        HostedGroup<?, ?, ?> group = groups.get(id);
        var open = group == null ? null : group.running();
        return open == null ? null : open.node().replica();
    }

    /**
     * Decodes the command that creates a restored group. The command must name the same group as the request, because
     * the caller was authorized only for that name.
     */
    private static CatalogCommand.Create seededCreate(String name, Bytes command) throws WireException {
        int nameBytes = Bytes.utf8(name).length();
        if (CatalogCodec.decodeCommand(command) instanceof CatalogCommand.Create create
                && create.name().equals(name)
                && nameBytes > 0
                && nameBytes <= GroupType.NAME_BYTES_MAX
                && !create.seed().equals(GroupEntry.Seed.NONE)) {
            return create;
        }
        throw new WireException("a request to restore a group has no valid command for that group", null);
    }

    /**
     * Decodes the command that names a group's hosts, which must be for the group that the caller is authorized for.
     */
    private Supplier<CompletableFuture<?>> placing(String name, Bytes command) throws WireException {
        return switch (CatalogCodec.decodeCommand(command)) {
            case CatalogCommand.CreatePlaced create
            when create.name().equals(name) ->
                () -> {
                    Names.check("group", name, GroupType.NAME_BYTES_MAX);
                    Names.check("type", create.type(), GroupType.NAME_BYTES_MAX);
                    return calls.create(create);
                };
            case CatalogCommand.Place place when place.name().equals(name) -> () -> calls.setHosts(name, place.hosts());
            default -> throw new WireException("a request to place a group has no valid command for that group", null);
        };
    }

    /** Stores a part of a restored group's data, and opens the replica after the last part. */
    private void seed(long connection, HostRequest request, SeedPart part) {
        long id = request.id();
        HostedGroup<?, ?, ?> group = groups.get(request.fields().getNumber());
        if (group == null
                || !group.entry().name().equals(request.fields().getGroup())
                || group.entry().seed().digest() != part.digest()) {
            clients.send(
                    connection,
                    new AdminResponse(id, Status.OVERLOADED, "the host has no replica that waits for this data"));
        } else if (!groups.awaitsSeed(group)) {
            Status status = group.awaitsData() ? Status.OVERLOADED : Status.ALREADY_ACKNOWLEDGED;
            clients.send(connection, new AdminResponse(id, status, "the host has not caught up with the catalog"));
        } else {
            NodeIdentity hosts = host.catalogNode().identity();
            uploads.add(
                    host.journal().part(group.own().number()),
                    GroupBootstrap.of(group.entry(), hosts.bootstrapConfig(), hosts.cluster()),
                    group.entry().seed().slot(),
                    part,
                    failure -> host.mailbox().add(ignored -> {
                        if (failure.isEmpty() && part.entry() instanceof BackupEntry.End) {
                            groups.onSeeded(group);
                        }
                        clients.send(
                                connection,
                                new AdminResponse(id, failure.isEmpty() ? Status.OK : Status.QUERY_FAILED, failure));
                    }));
        }
    }

    private AdminResponse start(long id, Caller caller, Supplier<CompletableFuture<?>> call) {
        if (changes.size() >= CHANGES_MAX) {
            changes.values().removeIf(CompletableFuture::isDone); // Their operators have probably exited.
        }
        if (changes.size() >= CHANGES_MAX) {
            return new AdminResponse(id, Status.OVERLOADED, "too many changes are in progress");
        }
        lastTicket = lastTicket % Integer.MAX_VALUE + 1;
        try {
            changes.put(new Ticket(caller.name(), lastTicket), call.get());
        } catch (IllegalArgumentException e) {
            return AdminResponse.refused(id, ErrorCode.OTHER, String.valueOf(e.getMessage()));
        }
        return poll(id, caller, lastTicket);
    }

    private AdminResponse poll(long id, Caller caller, int number) {
        Ticket ticket = new Ticket(caller.name(), number);
        CompletableFuture<?> change = changes.get(ticket);
        if (change == null) {
            return new AdminResponse(
                    id, Status.QUERY_FAILED, "the host no longer knows the request, probably because it was restarted");
        } else if (!change.isDone()) {
            return new AdminResponse(id, Status.UNKNOWN, number, host.catalog().moves(), 0, Bytes.EMPTY);
        }
        return change.handle((result, failure) -> {
                    if (failure == null) {
                        // For cancelMove, the response's slot field is 1 if a move was cancelled. Otherwise the field
                        // is 0.
                        return new AdminResponse(
                                id, Status.OK, result instanceof Boolean done && done ? 1 : 0, 0, 0, Bytes.EMPTY);
                    }
                    String why = String.valueOf(failure.getMessage());
                    return failure instanceof PaxosException known && !known.mayHaveBeenApplied()
                            ? AdminResponse.refused(id, ErrorCode.OTHER, why)
                            : new AdminResponse(id, Status.QUERY_FAILED, why);
                })
                .join();
    }

    /**
     * Builds one page of the list of groups that the caller is allowed to operate. Runs on a worker thread, and wakes
     * no group.
     */
    private AdminResponse list(Caller caller, long id, int after) {
        Denial refusal = Permission.ordinaryRefusal(caller, Action.OPERATE);
        if (refusal != null) {
            return refusal.toResponse(id);
        }
        List<GroupPage.Row> rows = new ArrayList<>();
        int room = Math.min(PAGE_BYTES, host.limits().frameBytes() / 2);
        int next = 0;
        boolean isFiltered = false;
        for (GroupEntry entry : host.catalog().groups()) {
            if (entry.id() <= after || entry.ending()) {
                continue;
            } else if (!caller.hasDefaultPermissions() && !isPermitted(caller, Action.OPERATE, entry)) {
                isFiltered = true;
                continue;
            }
            HostedGroup<?, ?, ?> group = groups.get(entry.id());
            GroupPage.Row row = new GroupPage.Row(
                    entry.id(),
                    entry.name(),
                    entry.type(),
                    entry.hosts(),
                    entry.isMoving(),
                    entry.preferred(),
                    entry.isPlaced(),
                    group == null ? "" : StatusText.write(group.status()));
            room -= row.bytesMax();
            if (room < 0 && !rows.isEmpty()) {
                next = rows.get(rows.size() - 1).id();
                break;
            }
            rows.add(row);
        }
        return new AdminResponse(id, Status.OK, 0, 0, 0, new GroupPage(rows, next, isFiltered).encode());
    }
}
