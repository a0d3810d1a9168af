package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.runtime.calls.Permission;
import dev.multipaxos.runtime.calls.StatusText;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Describe;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Named;
import dev.multipaxos.wire.client.ClientMessage.Operate;
import dev.multipaxos.wire.client.ClientMessage.Operated;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Task;
import dev.multipaxos.wire.client.ClientMessage.Unrouted;
import dev.multipaxos.wire.client.GroupPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of operators to a host, its catalog and its groups. A request for the catalog or a group is
 * executed by that group's own admin service, as on a standalone node. Owned by the loop.
 */
final class OperatorRequests {
    private static final int PAGE_BYTES = 512 << 10;

    private final HostParts host;
    private final GroupReconciler groups;
    private final Clients clients;
    private final AuthorizerCalls authorizer;

    OperatorRequests(HostParts host, GroupReconciler groups, Clients clients, AuthorizerCalls authorizer) {
        this.host = host;
        this.groups = groups;
        this.clients = clients;
        this.authorizer = authorizer;
    }

    /** Runs the action on the loop if {@code refusal} returns null, and otherwise responds with the refusal. */
    private void ifPermitted(
            long connection, Caller caller, long id, Supplier<@Nullable String> refusal, Runnable action) {
        boolean isAccepted = authorizer.check(
                caller,
                Optional.<String>empty(),
                () -> Optional.ofNullable(refusal.get()),
                denial -> denial.ifPresentOrElse(
                        why -> clients.send(connection, new Operated(id, Status.REFUSED, why)), action));
        if (!isAccepted) {
            postpone(connection, id);
        }
    }

    private void postpone(long connection, long id) {
        clients.send(connection, new Operated(id, Status.OVERLOADED, "too many calls are pending"));
    }

    // ---- the catalog

    void onCatalogRequest(long connection, Caller caller, Operate request) {
        boolean readsNames = request.task() == Task.SNAPSHOT_PART || request.task() == Task.LOG;
        Runnable forward = () -> {
            if (clients.isOpen(connection)) {
                host.catalogNode().gate().onClient(connection, caller, ClientCodec.head(request));
                host.catalogNode().gate().onBurstEnd();
            }
        };
        if (readsNames) {
            ifPermitted(connection, caller, request.id(), () -> catalogCopyRefusal(caller), forward);
        } else {
            forward.run();
        }
    }

    /** The catalog's state and log name every group, so copying them needs permission for every group. */
    private @Nullable String catalogCopyRefusal(Caller caller) {
        String refusal = Permission.refusal(caller, Action.OPERATE);
        return refusal != null || host.catalog().groups().stream().allMatch(entry -> mayOperate(caller, entry))
                ? refusal
                : "copying the catalog needs the permission OPERATE for every group: denied by the authorizer of this member";
    }

    private static boolean mayOperate(Caller caller, GroupEntry entry) {
        return Permission.refusal(Permission.forGroup(caller, entry.name()), Action.OPERATE) == null;
    }

    // ---- one group

    void onNamed(long connection, Caller caller, Named named) throws WireException {
        ClientMessage request = ClientCodec.decode(named.frame());
        long id;
        if (request instanceof Operate operate) {
            id = operate.id();
        } else if (request instanceof Describe describe) {
            id = describe.id();
        } else {
            throw new WireException("a request that names a group must be an operator request", null);
        }
        if (named.group().length() > GroupType.NAME_BYTES_MAX) {
            throw new WireException("a group name is longer than " + GroupType.NAME_BYTES_MAX + " bytes", null);
        }
        // The permission is checked before the name is looked up, so a denial does not reveal whether the group exists.
        Caller forGroup = Permission.forGroup(caller, named.group());
        ifPermitted(
                connection,
                caller,
                id,
                () -> request instanceof Describe
                        ? Permission.lookupRefusal(forGroup)
                        : Permission.refusal(forGroup, Action.OPERATE),
                () -> route(connection, caller, named, id, request));
    }

    private void route(long connection, Caller caller, Named named, long id, ClientMessage request) {
        GroupEntry entry = host.catalog().group(named.group());
        Map<Integer, String> addresses =
                host.catalogNode().assembly().addresses().members();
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
        } else if (request instanceof Operate operate) {
            clients.forward(connection, caller, group, ClientCodec.head(withMemberId(operate, entry)));
        } else {
            clients.send(connection, describe(id, open, addresses));
        }
    }

    /** Omits the cause of a failure, because the client may only have the permission to look up the group. */
    private String whyNotRunning(GroupEntry entry, @Nullable HostedGroup<?, ?, ?> group) {
        if (entry.on(host.self()) == null) {
            return "host " + host.self() + " has no replica of the group, which is on hosts " + entry.hosts();
        }
        return group != null && group.failure() != null
                ? "a failure has stopped the group on host " + host.self() + "; see that host's log"
                : "the group is not running on host " + host.self() + " yet";
    }

    /** Lets an operator specify the new leader by its host id, which differs from its member id after a move. */
    private static Operate withMemberId(Operate request, GroupEntry entry) {
        Placement target = request.task() == Task.HAND_OVER ? entry.on(request.node()) : null;
        return target == null ? request : new Operate(Task.HAND_OVER, target.member(), 0).withId(request.id());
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
                        host.catalogNode().assembly().addresses().kind(Placement.hostOf(member)),
                        ""));
            }
        }
        return new Description(
                id,
                open.node().identity().foundingBytes(),
                replica.self(),
                replica.register(),
                contacts,
                replica.leader(),
                open.node().assembly().handshake().instanceId(),
                replica.leader() == 0);
    }

    // ---- the host as a whole

    void onHostRequest(long connection, Caller caller, HostRequest request) {
        if (!authorizer.run(() -> list(caller, request), response -> clients.send(connection, response))) {
            postpone(connection, request.id());
        }
    }

    /** Builds a page of the groups that the caller may operate. Runs on a worker thread, and wakes no group. */
    private Operated list(Caller caller, HostRequest request) {
        String refusal = Permission.refusal(caller, Action.OPERATE);
        if (refusal != null) {
            return new Operated(request.id(), Status.REFUSED, refusal);
        }
        List<GroupPage.Row> rows = new ArrayList<>();
        int room = Math.min(PAGE_BYTES, host.limits().frameBytes() / 2);
        int next = 0;
        boolean isFiltered = false;
        for (GroupEntry entry : host.catalog().groups()) {
            if (entry.id() <= request.number() || entry.ending()) {
                continue;
            } else if (!mayOperate(caller, entry)) {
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
                    group == null ? "" : StatusText.write(group.status()));
            room -= row.bytesMax();
            if (room < 0 && !rows.isEmpty()) {
                next = rows.get(rows.size() - 1).id();
                break;
            }
            rows.add(row);
        }
        return new Operated(request.id(), Status.OK, 0, 0, 0, new GroupPage(rows, next, isFiltered).encode());
    }
}
