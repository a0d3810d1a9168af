package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.client.UnknownMessageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves remote clients. This class accepts commands while this node leads, and otherwise responds that this node is
 * not the leader. Queries are passed to {@link ClientQueries}. Pending requests are bounded, both per client and in
 * total. Owned by the event loop; the apply thread sends the results ({@link ClientOutcomes}).
 */
public final class RemoteClients implements Deadlines.Task {
    private static final OneLineLog LOG = OneLineLog.of(RemoteClients.class);

    /** The limit for one client is the total budget divided by this number. */
    private static final int SHARE = 4;

    private final int node;
    private final IntSupplier valueBytesMax;
    private final int gatheredBytesMax;
    private final long waitingBytesMax;
    private final Supplier<Map<Integer, String>> members;
    private final Execution<?, ?> execution;
    private final Outbox outbox;
    private final CommandIntake intake;
    private final BatchSplitter.CommandValidator rules;
    private final ClientQueries queries;
    private final Applier apply;
    private final ClientOutcomes outcomes; // owned by the apply thread
    private final CommandCheck check;
    private final CommandAdmission<?> admission;
    private final RequestBudget requestBudget;
    private final Map<Long, Client> clients = new HashMap<>();
    private String diskFull = ""; // why commands are rejected; empty if they are accepted
    private @Nullable MembershipHandler membershipHandler;
    private @Nullable AdminHandler operators;
    private @Nullable BiFunction<Caller, ClientMessage.Discover, CompletableFuture<DiscoveryResponse>> discovery;
    private final Mailbox<? extends CallEvents> mailbox;
    private Map<Integer, String> publishedMembers = Map.of(); // the member addresses that were last sent to clients
    private long publishedInstanceId;

    public record Parts(
            Execution<?, ?> execution,
            Mailbox<? extends CallEvents> mailbox,
            Outbox outbox,
            CommandIntake intake,
            PendingReads reads,
            GroupServices services,
            Applier apply,
            ClientOutcomes outcomes,
            CommandCheck check,
            CommandAdmission<?> admission,
            RequestBudget requestBudget,
            IntSupplier valueBytesMax,
            IntSupplier leader,
            LongPredicate isBehindPeers) {}

    public RemoteClients(
            GroupConfig<?, ?> settings,
            Supplier<Map<Integer, String>> members,
            int gatheredBytesMax,
            int responseBytesMax,
            Parts parts) {
        this.gatheredBytesMax = gatheredBytesMax;
        this.node = settings.node();
        this.valueBytesMax = parts.valueBytesMax();
        this.waitingBytesMax = settings.limits().pendingBytes() / SHARE;
        this.members = members;
        this.execution = parts.execution();
        this.outbox = parts.outbox();
        this.mailbox = parts.mailbox();
        this.intake = parts.intake();
        this.rules = intake.validator(this::payloadProblem);
        this.queries = new ClientQueries(settings, members, responseBytesMax, parts);
        this.apply = parts.apply();
        this.outcomes = parts.outcomes();
        this.check = parts.check();
        this.admission = parts.admission();
        this.requestBudget = parts.requestBudget();
        this.publishedInstanceId = execution.identity().instanceId();
    }

    /** Sets the handlers for membership and operator requests. Must be called before the first frame. */
    public void setHandlers(MembershipHandler by, AdminHandler forOperators) {
        membershipHandler = by;
        operators = forOperators;
    }

    /** Sets the handler for nodes that are looking for their cluster. Must be called before the first frame. */
    public void setDiscovery(BiFunction<Caller, ClientMessage.Discover, CompletableFuture<DiscoveryResponse>> by) {
        discovery = by;
    }

    public void onFrame(long connection, Caller caller, Bytes frame, boolean leading, int leader, long nowNanos) {
        Client client = clients.computeIfAbsent(connection, id -> new Client(id, caller, requestBudget.newAccount()));
        try {
            switch (ClientCodec.decode(frame)) {
                case ClientMessage.Submit submit -> onSubmit(client, submit, leading, leader, nowNanos);
                case ClientMessage.Query query -> queries.add(client.source, query, leader, nowNanos);
                case ClientMessage.Describe describe
                when membershipHandler != null -> {
                    client.wantsMembers = true;
                    outbox.sendToClient(connection, membershipHandler.describe(describe.id()));
                }
                case ClientMessage.ChangeMembers change
                when membershipHandler != null ->
                    onChange(client, change.changeRequest(), frame.length(), leading, leader);
                case ClientMessage.Discover request when discovery != null -> onDiscover(client, request);
                case ClientMessage.Init _
                when discovery != null -> // The cluster exists, so the sender only learns its state.
                    asOperator(client, 1, () -> onDiscover(client, new ClientMessage.Discover(false, "", List.of())));
                case ClientMessage.AdminRequest adminRequest
                when operators != null -> onAdminRequest(client, adminRequest, operators);
                default -> throw new WireException("a client sent a message that only members may send", null);
            }
        } catch (UnknownMessageException e) {
            outbox.sendToClient(connection, e.response());
        } catch (WireException e) {
            LOG.warn("closing client connection {}: {}", connection, e.getMessage());
            outbox.closeClient(connection);
        }
    }

    private void onDiscover(Client client, ClientMessage.Discover request) {
        client.operates = true;
        CompletableFuture<?> unused = Objects.requireNonNull(discovery)
                .apply(client.caller, request)
                .thenAccept(
                        response -> ClientOutcomes.reply(mailbox, client.id, new ClientMessage.Discovered(response)));
    }

    private void onAdminRequest(Client client, ClientMessage.AdminRequest request, AdminHandler by) {
        client.operates = true;
        Consumer<ClientMessage.AdminResponse> reply = response -> ClientOutcomes.reply(mailbox, client.id, response);
        // Members ask each other for their status to find out whether one of them can be stopped.
        if (request.isForStatus() && (client.caller.isMember() || client.caller.hasDefaultPermissions())) {
            by.handle(request, reply);
        } else {
            asOperator(client, request.id(), () -> by.handle(request, reply));
        }
    }

    /** Serves a request if the client may operate this member, and otherwise refuses it. */
    private void asOperator(Client client, long requestId, Runnable serve) {
        if (client.caller.hasAllPermissions()) {
            serve.run();
        } else if (requestBudget.enterReserved(0)) {
            check.authorize(() -> Permission.refusal(client.caller, Action.OPERATE), (refusal, leads, known) -> {
                requestBudget.leave(1, 0);
                if (refusal == null) {
                    serve.run();
                } else {
                    outbox.sendToClient(client.id, refusal.toResponse(requestId));
                }
            });
        } else {
            outbox.sendToClient(
                    client.id,
                    new ClientMessage.AdminResponse(requestId, Status.OVERLOADED, "too many calls are pending"));
        }
    }

    /**
     * Handles a membership change request. If the budget is exhausted, the request is dropped. That is safe because the
     * client repeats the request.
     */
    private void onChange(Client client, ChangeRequest changeRequest, int bytes, boolean leading, int leader) {
        if (!leading || client.caller.hasAllPermissions()) {
            change(client, changeRequest, null, leading, leader);
        } else if (requestBudget.enterReserved(bytes)) {
            check.authorize(() -> Permission.refusal(client.caller, Action.CHANGE_MEMBERS), (refusal, leads, known) -> {
                requestBudget.leave(1, bytes);
                change(client, changeRequest, refusal, leads, known);
            });
        }
    }

    private void change(
            Client client, ChangeRequest changeRequest, @Nullable Denial refusal, boolean leading, int leader) {
        MembershipHandler by = Objects.requireNonNull(membershipHandler);
        outbox.sendToClient(
                client.id,
                !leading
                        ? new ClientMessage.NotLeader(0, leader, members.get())
                        : new ClientMessage.ChangeProgress(
                                refusal == null
                                        ? by.change(changeRequest)
                                        : withdraw(by, changeRequest, refusal.text())));
    }

    /**
     * Withdraws a membership change that the authorizer has denied. Simply reporting the denial would not be enough. A
     * client repeats its request, and an earlier repetition may have been permitted, so the change may already be in
     * the log.
     */
    private static ChangeStatus withdraw(MembershipHandler by, ChangeRequest changeRequest, String refusal) {
        ChangeStatus status = by.change(changeRequest.asWithdrawn());
        return status.refused() ? new ChangeStatus(changeRequest.change(), 0, 0, refusal, true) : status;
    }

    private void onSubmit(Client client, ClientMessage.Submit submit, boolean leading, int leader, long nowNanos)
            throws WireException {
        if (!leading || !diskFull.isEmpty()) {
            refuse(client, submit.id(), leading ? 0 : leader);
            return;
        }
        CommandReader commands = new CommandReader(submit.commands());
        Permitted permitted = client.caller.hasDefaultPermissions() ? null : new Permitted(client.caller);
        intake.add(commands, new Frame(client, submit, commands.count(), permitted, nowNanos), leader);
    }

    /**
     * Responds that no command of a frame was accepted. The response includes the leader's id if the leader is known.
     */
    private void refuse(Client client, long frame, int leader) {
        outbox.sendToClient(
                client.id, new ClientMessage.NotLeader(frame, leader, members.get(), leader == 0 ? diskFull : ""));
    }

    /** Makes a client send a frame again for which the mailbox had no room. */
    public void onNoRoom(long connection, long frame) {
        outbox.sendToClient(connection, new ClientMessage.NotLeader(frame, 0, members.get()));
    }

    private @Nullable String payloadProblem(CommandReader command) {
        if (command.session() == MetadataUpdate.SESSION) {
            return "session " + command.session() + " is reserved for the members";
        }
        int taken = valueBytesMax.getAsInt();
        if (command.payloadBytes() > taken) {
            return "a command of " + command.payloadBytes() + " bytes is larger than the cluster's limit of " + taken;
        }
        return execution.decodeCheck().problem(node, command.payload());
    }

    /**
     * Authorizes and validates the commands of a frame. A client without permission to propose is not allowed to manage
     * sessions either.
     */
    private final class Permitted implements BatchSplitter.CommandValidator {
        private final Caller caller;
        private boolean checked;
        private @Nullable Denial refusal;

        Permitted(Caller caller) {
            this.caller = caller;
        }

        @Override
        public @Nullable String problem(CommandReader command) {
            if (!checked) {
                checked = true;
                refusal = Permission.refusal(caller, Action.PROPOSE);
            }
            return refusal != null ? refusal.text() : rules.problem(command);
        }
    }

    /** Sends results in as many frames as they need. */
    private void send(Client client, List<Result> results) {
        int from = 0;
        int bytes = 0;
        for (int i = 0; i < results.size(); i++) {
            int more = results.get(i).payload().length() + ClientOutcomes.RESULT_OVERHEAD_BYTES;
            if (bytes + more > gatheredBytesMax) {
                outbox.sendToClient(client.id, new ClientMessage.Results(results.subList(from, i)));
                from = i;
                bytes = 0;
            }
            bytes += more;
        }
        outbox.sendToClient(client.id, new ClientMessage.Results(results.subList(from, results.size())));
    }

    public void onClosed(long connection) {
        Client gone = clients.remove(connection);
        if (gone != null) {
            gone.source.disconnected().complete(null);
        }
        apply.run(() -> outcomes.forget(connection));
        queries.forget(connection);
    }

    /**
     * Sets whether commands are rejected because the disk is full. Called before the batcher drops its commands.
     *
     * @param diskProblem the reason for rejecting commands; empty if they are accepted
     */
    public void onDiskSpaceChanged(String diskProblem) {
        diskFull = diskProblem;
    }

    /**
     * Notifies subscribed clients when the members or their addresses change. Clients need these updates because all
     * the members that a client knows may eventually be replaced. This method also reports the cluster's instance id
     * once that id is known.
     */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public void onDeadline(long nowNanos) {
        Map<Integer, String> now = members.get();
        MembershipHandler by = membershipHandler;
        long instanceId = execution.identity().instanceId();
        if (by != null
                && (instanceId != publishedInstanceId || (now != publishedMembers && !now.equals(publishedMembers)))) {
            for (Client client : clients.values()) {
                if (client.wantsMembers) {
                    outbox.sendToClient(client.id, by.describe(0));
                }
            }
        }
        publishedMembers = now;
        publishedInstanceId = instanceId;
    }

    /** Informs the clients which node is the new leader, so that they do not sleep through their backoff. */
    public void leaderChanged(int leader) {
        if (clients.isEmpty()) {
            return;
        }
        ClientMessage notification = new ClientMessage.NotLeader(0, leader, members.get());
        Bytes head = ClientCodec.head(notification);
        Bytes body = ClientCodec.body(notification);
        for (Client client : clients.values()) {
            if (!client.operates) {
                outbox.sendToClient(client.id, head, body);
            }
        }
    }

    /** The state of a client connection. */
    private static final class Client {
        private final long id;
        private final Caller caller;
        private final ClientQueries.Source source;
        private final RequestBudget.Account account;
        private boolean mayPropose; // according to the latest check
        private boolean wantsMembers;
        // Whether the client is an operator. An operator expects exactly one response, so it gets no notifications.
        private boolean operates;

        Client(long id, Caller caller, RequestBudget.Account account) {
            this.account = account;
            this.id = id;
            this.caller = caller;
            this.source = new ClientQueries.Source(id, caller, new CompletableFuture<>());
        }
    }

    /** The commands that arrived in one frame. */
    private final class Frame extends CommandFrame {
        private final Client client;
        private final long id;
        private final @Nullable Permitted permitted;
        private int undropped; // reaches 0 only if no command of the frame can take effect

        Frame(Client client, ClientMessage.Submit submit, int count, @Nullable Permitted permitted, long nowNanos) {
            super(
                    client.account,
                    admission.forClient(client.caller.name(), permitted != null ? permitted : rules),
                    submit.timeoutMillis(),
                    submit.sheds(),
                    submit.isPriority(),
                    nowNanos);
            this.client = client;
            this.id = submit.id();
            this.permitted = permitted;
            this.undropped = count;
        }

        @Override
        long senderBytesMax() {
            return waitingBytesMax;
        }

        @Override
        boolean needsAuthorizer() {
            return permitted != null;
        }

        @Override
        void onDeferred(int leader) {
            refuse(client, id, 0);
        }

        @Override
        void onOverBudget(CommandReader commands, int leader) {
            requestBudget.countShed(commands.count());
            List<Result> results = new ArrayList<>(commands.count());
            while (commands.next()) {
                results.add(new Result(commands.session(), commands.sequence(), Status.OVERLOADED, Bytes.EMPTY));
            }
            send(client, results);
        }

        @Override
        boolean onChecked(BatchSplitter pieces, boolean leading, int leader) {
            client.mayPropose = permitted == null || (permitted.checked && permitted.refusal == null);
            if (!leading || !diskFull.isEmpty() || clients.get(client.id) != client) {
                undropped -= pieces.checked();
                if (undropped == 0) {
                    refuse(client, id, leading ? 0 : leader);
                }
                return false;
            }
            if (!pieces.refused().isEmpty()) {
                undropped -= pieces.refused().size();
                send(
                        client,
                        pieces.refused().stream()
                                .map(one -> new Result(
                                        one.session(), one.sequence(), Status.REFUSED, Bytes.utf8(one.why())))
                                .toList());
            }
            for (long session : pieces.sessions()) {
                apply.runBeforeNext(() -> outcomes.watch(session, client.id));
            }
            return true;
        }

        @Override
        boolean isAuthorized() {
            return client.mayPropose;
        }

        @Override
        void onOverloaded(long session, long firstSequence, int count) {
            List<Result> results = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                results.add(new Result(session, firstSequence + i, Status.OVERLOADED, Bytes.EMPTY));
            }
            send(client, results);
        }

        @Override
        void onDropped(int count) {
            undropped -= count;
            // If the disk is not full, the commands were dropped because the leader changed. The client is then
            // notified of the new leader, and resubmits the commands.
            if (undropped == 0 && !diskFull.isEmpty()) {
                refuse(client, id, 0);
            }
        }
    }
}
