package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A model of a three-member cluster, to which a client connects over a {@link MemoryNetwork}. The members act either as
 * nodes or as the hosts of one group. They share one session table. The test decides when a proposed command is chosen
 * and whether its response arrives. A command is a string, and its result is the same string. A member's id is also its
 * port.
 */
// The exception of a failed task propagates to the test. The class is public only for tests in other packages.
@SuppressWarnings({"FutureReturnValueIgnored", "exports"})
public final class ModelCluster {

    public static final List<Integer> MEMBERS = List.of(1, 2, 3);

    /** A request of the client, and when and where it arrived. */
    record Request(Duration time, int member, ClientMessage message) {}

    private record Proposal(Client from, Command command) {}

    private final MemoryNetwork network;
    private final boolean hosted;
    private final List<Client> clients = new ArrayList<>();
    private final List<Proposal> proposed = new ArrayList<>();
    private final Map<Long, TreeMap<Long, Bytes>> sessions = new HashMap<>();
    private final Map<String, Integer> executions = new HashMap<>();
    private long lastSession;
    private int leader = 1;
    private int group = 1;

    /** Every {@code Submit}, {@code Query} and {@code Locate} that has arrived. */
    final List<Request> requests = new ArrayList<>();

    /** These members accept connections and answer pings, but ignore requests. */
    public final Set<Integer> hung = new HashSet<>();

    /**
     * These members respond to {@code Locate} requests, but refuse each query after five seconds because they cannot
     * reach a majority.
     */
    final Set<Integer> isolated = new HashSet<>();

    /** Whether proposals are chosen immediately; otherwise they wait for {@link #chooseAll}. */
    public boolean chooses = true;

    /** Whether the results of chosen commands are sent. */
    public boolean responds = true;

    /** The status with which commands and queries are rejected; null if they are accepted. */
    public @Nullable Status rejection;

    /** The result of every query. */
    String state = "state";

    /** The number of connections that a member admits. */
    public int clientsMax = Integer.MAX_VALUE;

    /** These members admit no further connection. */
    final Set<Integer> full = new HashSet<>();

    /** How long a member takes to respond to a handshake. */
    int handshakeMillis;

    /** The cluster id that the members report to new connections. */
    public long clusterId = 77;

    int keepAlives;

    /** The capacity of the link from the client; 0 if messages arrive at once. */
    long bytesPerSecond;

    /** The time that a link with limited capacity adds to each request. */
    Duration roundTrip = Duration.ZERO;

    /** Whether the result of a command is the command; otherwise it is empty. */
    boolean echoes = true;

    /** How long a query runs before it returns its result. */
    int queryMillis;

    /** Is told the member that starts a query, and may stop that member. */
    IntConsumer onQuery = member -> {};

    ModelCluster(MemoryNetwork network, boolean hosted) {
        this.network = network;
        this.hosted = hosted;
        MEMBERS.forEach(this::start);
    }

    public void start(int member) {
        network.listeners.put(member, socket -> new Client(member, socket));
    }

    /** Stops a member as a crash does. */
    public void stop(int member) {
        network.listeners.remove(member);
        clients.stream().filter(client -> client.member == member).forEach(client -> client.socket.reset());
    }

    /** Stops a member in an orderly way. */
    void shutDown(int member) {
        network.listeners.remove(member);
        for (Client client : List.copyOf(clients)) {
            if (client.member == member) {
                client.socket.deliver(Frame.REFUSED, Bytes.utf8(RefusalTexts.SHUTTING_DOWN), Bytes.EMPTY);
            }
        }
    }

    /** Stops a member as an error in its latest query does. */
    void failInQuery(int member) {
        for (Client client : List.copyOf(clients)) {
            if (client.member == member && client.lastQuery != 0) {
                client.reply(ClientMessage.QueryResult.causedStop(client.lastQuery));
            }
        }
        shutDown(member);
    }

    /** Drops all further responses on the connections that are open now. */
    public void blockOpenConnections() {
        clients.forEach(client -> client.isBlocked = true);
    }

    void blockOpenConnections(int member) {
        clients.forEach(client -> client.isBlocked |= client.member == member);
    }

    public long connections(int member) {
        return clients.stream()
                .filter(client -> client.member == member && client.admitted)
                .count();
    }

    public int leader() {
        return leader;
    }

    /** Makes a member the leader; 0 means that there is no leader. The other members notify their clients. */
    public void elect(int member) {
        leader = member;
        clients.stream()
                .filter(client -> client.member != leader && !hung.contains(client.member))
                .forEach(client -> client.reply(notLeader(0)));
    }

    /** Like {@link #elect}, but the new leader notifies its own clients too, as members of this version do. */
    public void electAndAnnounce(int member) {
        elect(member);
        clients.stream().filter(client -> client.member == member).forEach(client -> client.reply(notLeader(0)));
    }

    /** Discards the proposals that are not chosen yet, as in a failover. */
    public void dropProposals() {
        proposed.clear();
    }

    public void chooseAll() {
        for (Proposal proposal : proposed) {
            Result result = execute(proposal.command());
            if (responds) {
                proposal.from().reply(new ClientMessage.Results(List.of(result), 1));
            }
        }
        proposed.clear();
    }

    /** Rejects the proposals that are not chosen yet with a status, or chooses them if the status is null. */
    void endProposals(@Nullable Status status) {
        if (status != null) {
            for (Proposal proposal : proposed) {
                Command command = proposal.command();
                Result result = new Result(command.session(), command.sequence(), status, Bytes.EMPTY);
                proposal.from().reply(new ClientMessage.Results(List.of(result)));
            }
            proposed.clear();
        }
        chooseAll();
    }

    public void expireSessions() {
        sessions.clear();
    }

    /** Removes the hosted group and creates a new group with the same name. */
    public void recreateGroup() {
        clients.forEach(client -> client.reply(new ClientMessage.NotLeader(0, 0, Map.of())));
        group++;
        dropProposals();
        expireSessions();
    }

    public int executions(String command) {
        return executions.getOrDefault(command, 0);
    }

    /** {@return how many keep-alives have arrived in a frame of their own, even if they were rejected} */
    public long loneKeepAlives() {
        return requests.stream()
                .filter(request ->
                        request.message() instanceof ClientMessage.Submit submit && isLoneKeepAlive(submit.commands()))
                .count();
    }

    private static boolean isLoneKeepAlive(Bytes frame) {
        try {
            CommandReader commands = new CommandReader(frame);
            return commands.count() == 1 && commands.next() && commands.kind() == Command.Kind.KEEP_ALIVE;
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }

    /** {@return when requests of a type arrived} */
    List<Duration> times(Class<? extends ClientMessage> type) {
        return requests.stream()
                .filter(request -> type.isInstance(request.message()))
                .map(Request::time)
                .toList();
    }

    private Result execute(Command command) {
        long id = command.session();
        if (command.kind() == Command.Kind.OPEN) {
            sessions.put(++lastSession, new TreeMap<>());
            byte[] opened = ByteBuffer.allocate(Long.BYTES).putLong(lastSession).array();
            return new Result(id, 0, Status.OK, Bytes.wrap(opened));
        }
        TreeMap<Long, Bytes> results = sessions.get(id);
        if (results == null) {
            return new Result(id, command.sequence(), Status.SESSION_EXPIRED, Bytes.EMPTY);
        } else if (command.kind() == Command.Kind.APPLY) {
            return apply(command, results);
        } else if (command.kind() == Command.Kind.CLOSE) {
            sessions.remove(id);
        } else {
            keepAlives++;
        }
        return new Result(id, 0, Status.OK, Bytes.EMPTY);
    }

    /**
     * Executes a command at most once. {@code results} maps the session's sequence numbers to results. The map's first
     * entry is only a marker, which holds the highest sequence number that the client has acknowledged.
     */
    private Result apply(Command command, SortedMap<Long, Bytes> results) {
        long acknowledged = Math.max(command.acknowledgedBelow() - 1, results.isEmpty() ? 0 : results.firstKey());
        results.headMap(acknowledged).clear();
        results.put(acknowledged, Bytes.EMPTY);
        if (command.sequence() <= acknowledged) {
            return new Result(command.session(), command.sequence(), Status.ALREADY_ACKNOWLEDGED, Bytes.EMPTY);
        }
        Bytes result = results.computeIfAbsent(command.sequence(), first -> {
            executions.merge(command.payload().toUtf8(), 1, Integer::sum);
            return echoes ? command.payload() : Bytes.EMPTY;
        });
        return new Result(command.session(), command.sequence(), Status.OK, result);
    }

    private ClientMessage notLeader(long frame) {
        Map<Integer, String> addresses = new HashMap<>();
        MEMBERS.forEach(
                member -> addresses.put(member, MemoryNetwork.address(member).toString()));
        return new ClientMessage.NotLeader(frame, leader, addresses);
    }

    /** One connection to one member. */
    private final class Client implements MemorySocket.Remote {
        private final int member;
        private final MemorySocket socket;
        private boolean admitted;
        private boolean isBlocked;
        private boolean hasWaited;
        private long lastQuery;
        private long linkFreeNanos; // the elapsed time at which the link has carried all messages so far

        Client(int member, MemorySocket socket) {
            this.member = member;
            this.socket = socket;
            clients.add(this);
            socket.closeFuture().addListener(closed -> clients.remove(this));
        }

        @Override
        public void onFrame(Frame frame) {
            try {
                if (frame.kind() == Frame.HELLO && handshakeMillis > 0 && !hasWaited) {
                    hasWaited = true;
                    network.loop.schedule(() -> onFrame(frame), handshakeMillis, TimeUnit.MILLISECONDS);
                } else if (frame.kind() == Frame.HELLO
                        && (full.contains(member) || connections(member) >= clientsMax)) {
                    socket.deliver(Frame.REFUSED, Bytes.utf8("full (option clientConnectionsMax)"), Bytes.EMPTY);
                } else if (frame.kind() == Frame.HELLO) {
                    FeatureLevels levels = new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0);
                    Hello hello = new Hello.Member(
                            1,
                            clusterId,
                            hosted ? BootstrapConfig.CATALOG : 1,
                            member,
                            0,
                            5,
                            1,
                            0,
                            Bytes.EMPTY,
                            1,
                            levels,
                            MemoryNetwork.address(member).toString(),
                            0,
                            Contact.Kind.UNKNOWN,
                            0,
                            "");
                    socket.deliver(Frame.HELLO, HelloCodec.encode(hello), Bytes.EMPTY);
                    admitted = true;
                } else if (frame.kind() == Frame.DATA && bytesPerSecond > 0) {
                    carry(
                            ClientCodec.decode(Bytes.wrap(frame.body().toArray())),
                            frame.body().length());
                } else if (frame.kind() == Frame.DATA) {
                    onMessage(ClientCodec.decode(frame.body()));
                }
            } catch (WireException e) {
                throw new AssertionError(e);
            }
        }

        private void carry(ClientMessage message, int bytes) {
            long now = network.loop.elapsed().toNanos();
            linkFreeNanos = Math.max(linkFreeNanos, now) + bytes * 1_000_000_000L / bytesPerSecond;
            Runnable arrival = () -> {
                try {
                    if (clients.contains(this)) {
                        onMessage(message);
                    }
                } catch (WireException e) {
                    throw new AssertionError(e);
                }
            };
            network.loop.schedule(arrival, linkFreeNanos - now + roundTrip.toNanos(), TimeUnit.NANOSECONDS);
        }

        private void onMessage(ClientMessage message) throws WireException {
            if (message instanceof ClientMessage.Routed routed) {
                if (routed.group() == group && routed.frame().length() > 0) {
                    onMessage(ClientCodec.decode(routed.frame()));
                }
            } else if (message instanceof ClientMessage.Describe request) {
                List<Contact> contacts = MEMBERS.stream()
                        .map(id -> new Contact(id, MemoryNetwork.address(id).toString(), 1))
                        .toList();
                Register register = Register.founded(Configuration.majority(1, 2, 3));
                send(new ClientMessage.Description(
                        request.id(), Bytes.EMPTY, member, register, contacts, leader, InstanceId.UNKNOWN, false));
            } else {
                requests.add(new Request(network.loop.elapsed(), member, message));
                if (!hung.contains(member)) {
                    onRequest(message);
                }
            }
        }

        private void onRequest(ClientMessage message) throws WireException {
            if (message instanceof ClientMessage.Locate request) {
                send(new ClientMessage.Located(
                        request.id(), group, MEMBERS, ClientMessage.Presence.RUNS, leader, true));
            } else if (message instanceof ClientMessage.Submit submit) {
                onSubmit(submit);
            } else if (message instanceof ClientMessage.Query query) {
                onQuery(query);
            }
        }

        private void onSubmit(ClientMessage.Submit submit) throws WireException {
            List<Command> commands = new ArrayList<>();
            Commands.forEach(submit.commands(), commands::add);
            Status status = rejection;
            if (member != leader) {
                reply(notLeader(submit.id()));
            } else if (status != null) {
                reply(new ClientMessage.Results(commands.stream()
                        .map(command -> new Result(command.session(), command.sequence(), status, Bytes.EMPTY))
                        .toList()));
            } else {
                commands.forEach(command -> proposed.add(new Proposal(this, command)));
                if (chooses) {
                    chooseAll();
                }
            }
        }

        private void onQuery(ClientMessage.Query query) {
            if (query.terms().guarantee().needsLeader() && member != leader) {
                reply(notLeader(query.id()));
                return;
            }
            lastQuery = query.id();
            onQuery.accept(member);
            if (isolated.contains(member)) {
                network.loop.schedule(
                        () -> reply(new ClientMessage.NotLeader(query.id(), 0, Map.of())), 5, TimeUnit.SECONDS);
            } else if (queryMillis > 0) {
                for (int millis = 100; millis < queryMillis; millis += 100) {
                    network.loop.schedule(
                            () -> reply(ClientMessage.QueryResult.stillRunning(query.id())),
                            millis,
                            TimeUnit.MILLISECONDS);
                }
                network.loop.schedule(
                        () -> reply(new ClientMessage.QueryResult(query.id(), Status.OK, Bytes.utf8(state), 1)),
                        queryMillis,
                        TimeUnit.MILLISECONDS);
            } else if (rejection != null) {
                reply(new ClientMessage.QueryResult(query.id(), rejection, Bytes.EMPTY));
            } else if (query.known() == Digest.of(Bytes.utf8(state))) {
                network.loop.schedule(() -> reportUnchanged(query), 5, TimeUnit.SECONDS);
            } else {
                reply(new ClientMessage.QueryResult(query.id(), Status.OK, Bytes.utf8(state), 1));
            }
        }

        private void reportUnchanged(ClientMessage.Query watch) {
            if (!hung.contains(member)) {
                reply(new ClientMessage.QueryResult(watch.id(), Status.UNKNOWN, Bytes.EMPTY));
            }
        }

        /** Sends a message to the client. On a host, the message is tagged with the group's id. */
        void reply(ClientMessage message) {
            if (!admitted || isBlocked) {
                return;
            }
            Bytes head = ClientCodec.head(message);
            Bytes body = ClientCodec.body(message);
            socket.deliver(Frame.DATA, hosted ? ClientCodec.routedHead(group, head, body) : head, body);
        }

        private void send(ClientMessage message) {
            socket.deliver(Frame.DATA, ClientCodec.head(message), ClientCodec.body(message));
        }
    }
}
