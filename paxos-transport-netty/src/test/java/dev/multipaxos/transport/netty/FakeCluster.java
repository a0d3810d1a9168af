package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.spi.Transport.Receiver;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A fake cluster whose members share their state in memory and can misbehave towards a client. A command is a string.
 * The cluster records each command when it executes the command. The command's result is the string followed by the
 * number of commands executed so far.
 */
@SuppressWarnings("exports") // Public only for tests in other packages.
public final class FakeCluster implements AutoCloseable {

    /** How a member responds to requests. */
    enum ResponseMode {
        ANSWERS,
        EXECUTES_WITHOUT_RESPONSE,
        IGNORES,
        REPORTS_UNKNOWN,
        IS_OVERLOADED,
        HAS_STOPPED,
        IS_FULL,
        ANSWERS_LATE_TWICE_AND_SHUFFLED
    }

    static final long CLUSTER = 77;
    private static final long WAIT_NANOS_MAX = 30_000_000_000L;

    final List<String> executed = new ArrayList<>();
    final List<Command> commands = new ArrayList<>();
    final Map<Long, TreeMap<Long, Bytes>> sessions = new HashMap<>();
    public final Map<Integer, Member> members = new ConcurrentSkipListMap<>();
    private final Map<Long, Long> acknowledgedBelow = new HashMap<>(); // The key is the session.
    private final Random random = new Random(3);
    private long nextSession = 1 << 20;
    volatile int leader = 1;
    volatile boolean leaderIsKnown = true;
    long frames;
    int keptAlive;
    int opened;
    Register register = Register.founded(Configuration.majority(1, 2, 3));
    public final List<ChangeRequest> changeRequests = new ArrayList<>();
    /** Computes the leader's response to a membership change request. Null means that the leader does not respond. */
    public volatile Function<ChangeRequest, @Nullable ChangeStatus> changeHandler = changeRequest -> null;

    private final Supplier<NettyTransport> transports;

    public FakeCluster(int size) throws IOException {
        this(size, NettyTransport::tcp);
    }

    FakeCluster(int size, Supplier<NettyTransport> transports) throws IOException {
        this.transports = transports;
        for (int id = 1; id <= size; id++) {
            members.put(id, new Member(id, StablePorts.next()));
        }
    }

    public String address(int id) {
        return "127.0.0.1:" + member(id).port;
    }

    public Member member(int id) {
        return Objects.requireNonNull(members.get(id));
    }

    /** Waits until a condition holds, and checks it again after every frame. */
    public synchronized void await(String what, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + WAIT_NANOS_MAX;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                throw new AssertionError("timed out waiting for " + what + "; executed so far: " + executed);
            }
            wait(10);
        }
    }

    public synchronized void lead(int id) {
        leader = id;
        notifyAll();
    }

    /** Makes a member the leader. All members announce this to their clients. */
    public synchronized void announce(int id) {
        leader = id;
        for (Member member : members.values()) {
            for (long connection : member.connections) {
                member.send(connection, member.notLeader(0));
            }
        }
    }

    /** Closes the connections of a member's clients, as a restart does. */
    public synchronized void disconnectClients(int id) {
        List.copyOf(member(id).connections).forEach(member(id).transport::closeClient);
    }

    /** Applies a membership change. All members notify their clients. */
    public synchronized void change(long id, Integer... nodes) {
        List<Voter> voters = Stream.of(nodes).map(node -> new Voter(node, node)).toList();
        Value.Reconfigure change = new Value.Reconfigure(
                id, register.version(), new Configuration(Quorums.majority(nodes.length), voters));
        long slot = register.version() + 10;
        register = register.after(slot, change).after(slot + 5, new Value.Settled(slot));
        for (Member member : members.values()) {
            member.connections.forEach(connection -> member.send(connection, member.description(0)));
        }
    }

    void restart(int id) throws IOException {
        Member old = member(id);
        old.transport.close(); // Do not hold the monitor here, because the transport's threads need it.
        Member restarted = new Member(id, old.port);
        synchronized (this) {
            members.put(id, restarted);
        }
    }

    synchronized void expireSessions() {
        sessions.clear();
    }

    synchronized List<String> executed() {
        return List.copyOf(executed);
    }

    synchronized List<Command> commands() {
        return List.copyOf(commands);
    }

    synchronized int sessionCount() {
        return sessions.size();
    }

    @Override
    public void close() {
        members.values().forEach(member -> member.transport.close());
    }

    public final class Member implements Receiver {
        final int id;
        final int port;
        public final NettyTransport transport = transports.get();
        final List<Long> connections = new ArrayList<>();
        private final List<Result> late = new ArrayList<>();
        volatile ResponseMode responseMode = ResponseMode.ANSWERS;
        volatile String refusal = "";
        volatile int group = 1;
        volatile long cluster = CLUSTER;
        public volatile FeatureLevels levels = FeatureLevels.STANDARD;
        int handshakes;

        Member(int id, int port) throws IOException {
            this.id = id;
            this.port = transport.start("127.0.0.1:" + port, 4 << 20, this);
        }

        @Override
        public Bytes hello(int node) {
            return HelloCodec.encode(new Hello.Member(
                    1, cluster, group, id, 0, 5, 1, 0, Bytes.EMPTY, 1, levels, "", 0, Contact.Kind.UNKNOWN, 0, ""));
        }

        @Override
        public Verdict onHello(int dialled, String remote, Bytes hello) {
            synchronized (FakeCluster.this) {
                handshakes++;
                FakeCluster.this.notifyAll();
            }
            return refusal.isEmpty() ? Verdict.client() : Verdict.refused(refusal);
        }

        @Override
        public void onPeer(int node, Bytes frame) {
            throw new IllegalStateException();
        }

        @Override
        public void onBulk(int node, Bytes frame) {
            throw new IllegalStateException();
        }

        @Override
        public void onClient(long connection, Bytes frame) {
            synchronized (FakeCluster.this) {
                if (!connections.contains(connection)) {
                    connections.add(connection);
                }
                try {
                    ClientMessage message = ClientCodec.decode(frame);
                    // Do not count Describe requests, because every connection starts with one.
                    frames += message instanceof ClientMessage.Describe ? 0 : 1;
                    handle(connection, message);
                } catch (WireException e) {
                    throw new IllegalStateException(e);
                }
                FakeCluster.this.notifyAll();
            }
        }

        private void handle(long connection, ClientMessage message) throws WireException {
            if (responseMode == ResponseMode.IGNORES) {
                return;
            }
            if (message instanceof ClientMessage.Describe question) {
                send(connection, description(question.id()));
            } else if (message instanceof ClientMessage.ChangeMembers change) {
                changeRequests.add(change.changeRequest());
                ChangeStatus progress = changeHandler.apply(change.changeRequest());
                if (leader != id) {
                    send(connection, notLeader(0));
                } else if (progress != null) {
                    send(connection, new ClientMessage.ChangeProgress(progress));
                }
            } else if (message instanceof ClientMessage.Submit submit) {
                if (responseMode == ResponseMode.IS_FULL || leader != id) {
                    send(connection, notLeader(submit.id()));
                    return;
                }
                List<Result> results = new ArrayList<>();
                Commands.forEach(submit.commands(), command -> {
                    commands.add(command);
                    if (!isAcknowledged(command)) {
                        results.add(run(command));
                    }
                });
                answer(connection, results);
            } else if (message instanceof ClientMessage.Query query) {
                if (query.terms().guarantee() != Guarantee.LOCAL && leader != id) {
                    send(connection, notLeader(query.id()));
                } else if (responseMode == ResponseMode.IS_OVERLOADED) {
                    send(connection, new ClientMessage.QueryResult(query.id(), Status.OVERLOADED, Bytes.EMPTY));
                } else if (query.query().toUtf8().equals("bad")) {
                    send(
                            connection,
                            new ClientMessage.QueryResult(
                                    query.id(), Status.QUERY_FAILED, Bytes.utf8("no such question")));
                } else if (responseMode != ResponseMode.EXECUTES_WITHOUT_RESPONSE) {
                    Bytes answer = Bytes.utf8(query.query().toUtf8() + "=" + executed.size() + "@" + id);
                    send(connection, new ClientMessage.QueryResult(query.id(), Status.OK, answer));
                }
            }
        }

        /** Returns whether this is a late copy of a command whose result the client already has. */
        private boolean isAcknowledged(Command command) {
            return command.kind() == Command.Kind.APPLY
                    && command.sequence() < acknowledgedBelow.getOrDefault(command.session(), 0L);
        }

        private Result run(Command command) {
            long session = command.session();
            if (responseMode == ResponseMode.IS_OVERLOADED) {
                return new Result(session, command.sequence(), Status.OVERLOADED, Bytes.EMPTY);
            }
            if (command.kind() == Command.Kind.OPEN) {
                opened++;
                long opening = nextSession++;
                sessions.put(opening, new TreeMap<>());
                return new Result(
                        session,
                        0,
                        Status.OK,
                        Bytes.wrap(ByteBuffer.allocate(8).putLong(opening).array()));
            }
            TreeMap<Long, Bytes> answers = sessions.get(session);
            if (answers == null) {
                return new Result(session, command.sequence(), Status.SESSION_EXPIRED, Bytes.EMPTY);
            }
            if (command.kind() == Command.Kind.KEEP_ALIVE) {
                keptAlive++;
                return new Result(session, 0, Status.OK, Bytes.EMPTY);
            }
            if (command.kind() == Command.Kind.CLOSE) {
                sessions.remove(session);
                return new Result(session, 0, Status.OK, Bytes.EMPTY);
            }
            if (command.payload().toUtf8().equals("nonsense")) {
                return new Result(session, command.sequence(), Status.REFUSED, Bytes.utf8("no command"));
            }
            acknowledgedBelow.merge(session, command.acknowledgedBelow(), Math::max);
            answers.headMap(command.acknowledgedBelow()).clear();
            answers.computeIfAbsent(command.sequence(), first -> {
                executed.add(command.payload().toUtf8());
                return Bytes.utf8(command.payload().toUtf8() + "#" + executed.size());
            });
            return new Result(session, command.sequence(), Status.OK, answers.get(command.sequence()));
        }

        private void answer(long connection, List<Result> results) {
            switch (responseMode) {
                case ANSWERS, IS_OVERLOADED -> send(connection, new ClientMessage.Results(results));
                case EXECUTES_WITHOUT_RESPONSE, IGNORES, IS_FULL -> {}
                case REPORTS_UNKNOWN -> send(connection, with(results, Status.UNKNOWN));
                case HAS_STOPPED -> send(connection, with(results, Status.STOPPED));
                case ANSWERS_LATE_TWICE_AND_SHUFFLED -> {
                    late.addAll(results);
                    late.addAll(results);
                    Collections.shuffle(late, random);
                    int said = random.nextInt(late.size() + 1);
                    List<Result> now = new ArrayList<>(late.subList(0, said));
                    late.subList(0, said).clear();
                    send(connection, new ClientMessage.Results(now));
                }
            }
        }

        private ClientMessage.Results with(List<Result> results, Status status) {
            return new ClientMessage.Results(results.stream()
                    .map(r -> new Result(r.session(), r.sequence(), status, Bytes.EMPTY))
                    .toList());
        }

        ClientMessage description(long question) {
            List<Contact> contacts = members.values().stream()
                    .map(member -> new Contact(member.id, "127.0.0.1:" + member.port, 1))
                    .toList();
            return new ClientMessage.Description(
                    question, Bytes.EMPTY, id, register, contacts, leader, InstanceId.UNKNOWN, false);
        }

        ClientMessage notLeader(long frame) {
            Map<Integer, String> addresses = new HashMap<>();
            members.forEach((node, member) -> addresses.put(node, "127.0.0.1:" + member.port));
            return responseMode == ResponseMode.IS_FULL
                    ? new ClientMessage.NotLeader(frame, 0, addresses, "the disk of node " + id + " is full")
                    : new ClientMessage.NotLeader(frame, leaderIsKnown ? leader : 0, addresses);
        }

        void send(long connection, ClientMessage message) {
            transport.sendToClient(connection, ClientCodec.head(message), ClientCodec.body(message));
            transport.flush();
        }

        @Override
        public void onBurstEnd() {}

        @Override
        public void onClientClosed(long connection) {
            synchronized (FakeCluster.this) {
                connections.remove(connection);
                late.clear();
            }
        }

        @Override
        public void onPeerConnected(int node) {}

        @Override
        public void onPeerDisconnected(int node) {}
    }
}
