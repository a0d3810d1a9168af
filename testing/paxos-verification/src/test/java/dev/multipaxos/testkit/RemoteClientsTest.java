package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.NotLeader;
import dev.multipaxos.wire.client.ClientMessage.Query;
import dev.multipaxos.wire.client.ClientMessage.QueryResult;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Results;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Submit;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RemoteClientsTest {

    private static final Codec<Long> NUMBER = Codec.int64();
    private static final DiskSpace FULL = new DiskSpace(DiskSpace.Level.FULL, 1_000);

    /** A client that is connected to one node. */
    private static final class Client {
        private final LinkedBlockingQueue<ClientMessage> received = new LinkedBlockingQueue<>();
        private final LocalTransport transport;
        private final long connection;

        Client(Cluster cluster, int node) {
            this((LocalTransport) requireNonNull(cluster.transports.get(node)));
        }

        Client(LocalTransport transport) {
            this.transport = transport;
            connection = transport.connectClient(
                    HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, 1)), this::onFrame);
        }

        private void onFrame(Bytes frame) {
            try {
                ClientMessage message = ClientCodec.decode(frame);
                // On a slow machine, any query may be reported as still running.
                if (!(message instanceof QueryResult result && result.id() != result.query())) {
                    received.add(message);
                }
            } catch (WireException e) {
                throw new IllegalStateException(e);
            }
        }

        void send(ClientMessage message) {
            byte[] head = ClientCodec.head(message).toArray();
            byte[] body = ClientCodec.body(message).toArray();
            byte[] frame = new byte[head.length + body.length];
            System.arraycopy(head, 0, frame, 0, head.length);
            System.arraycopy(body, 0, frame, head.length, body.length);
            transport.fromClient(connection, Bytes.wrap(frame));
        }

        <M extends ClientMessage> M receive(Class<M> kind) throws InterruptedException {
            ClientMessage message = received.poll(30, TimeUnit.SECONDS);
            assertThat(message).isInstanceOf(kind);
            return kind.cast(requireNonNull(message));
        }

        List<Result> receiveResults(int count) throws InterruptedException {
            List<Result> results = new ArrayList<>();
            while (results.size() < count) {
                results.addAll(receive(Results.class).results());
            }
            return results;
        }

        void submit(Command... commands) {
            send(new Submit(1, Commands.encode(List.of(commands))));
        }

        /** Submits a command for an unknown session until the command is rejected because a disk is full. */
        NotLeader awaitDiskFullRejection() throws InterruptedException {
            while (true) {
                submit(add(1, 1, 1));
                if (receive(ClientMessage.class) instanceof NotLeader refusal
                        && !refusal.diskFull().isEmpty()) {
                    return refusal;
                }
            }
        }

        long open() throws InterruptedException {
            submit(new Command(Command.Kind.OPEN, -77, 0, 0, Bytes.EMPTY));
            Result opened = receiveResults(1).get(0);
            assertThat(opened.session()).isEqualTo(-77);
            return NUMBER.decode(opened.payload());
        }
    }

    private static Command add(long session, long sequence, long delta) {
        return new Command(Command.Kind.APPLY, session, sequence, 1, NUMBER.encode(delta));
    }

    private static Result ok(long session, long sequence, long sum) {
        return new Result(session, sequence, Status.OK, NUMBER.encode(sum));
    }

    @Test
    void a_client_opens_a_session_and_each_of_its_commands_is_executed_once() throws Exception {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            Client client = new Client(cluster, cluster.awaitLeader());
            long session = client.open();
            client.submit(add(session, 1, 5), add(session, 2, 7));
            assertThat(client.receiveResults(2)).containsExactly(ok(session, 1, 5), ok(session, 2, 12));
            client.submit(add(session, 2, 7), add(session, 3, 1));
            assertThat(client.receiveResults(2)).containsExactly(ok(session, 2, 12), ok(session, 3, 13));
            client.submit(new Command(Command.Kind.CLOSE, session, 0, 0, Bytes.EMPTY), add(session, 4, 1));
            assertThat(client.receiveResults(1)).containsExactly(new Result(session, 0, Status.OK, Bytes.EMPTY));
            client.submit(add(session, 5, 1));
            assertThat(client.receiveResults(1))
                    .containsExactly(new Result(session, 5, Status.SESSION_EXPIRED, Bytes.EMPTY));
        }
    }

    /**
     * A nonce identifies a request to open a session. The node also opens a session for its own commands. Internally,
     * nonce 0 means that the node is not opening a session.
     */
    @Test
    void a_client_session_opened_with_nonce_zero_is_separate_from_the_session_of_the_node() throws Exception {
        try (Cluster cluster = new Cluster(1).startAll()) {
            Client client = new Client(cluster, cluster.awaitLeader());
            client.submit(new Command(Command.Kind.OPEN, 0, 0, 0, Bytes.EMPTY));
            long session = NUMBER.decode(client.receiveResults(1).get(0).payload());
            client.submit(add(session, 1, 5));
            assertThat(client.receiveResults(1)).containsExactly(ok(session, 1, 5));
            assertThat(cluster.node(1).propose(7L).join()).isEqualTo(12);
        }
    }

    private static Query watching(long id, long known) {
        return new Query(id, new ReadTerms(Guarantee.QUORUM), Digest.of(NUMBER.encode(known)), NUMBER.encode(0L));
    }

    @Test
    void pending_watch_queries_do_not_count_against_the_request_limit_of_commands() throws Exception {
        try (Cluster cluster = new Cluster(1)) {
            cluster.limits = cluster.limits.withPendingCalls(4);
            cluster.startAll().awaitLeader();
            Client client = new Client(cluster, 1);
            for (int id = 1; id <= 4; id++) {
                client.send(watching(id, 0));
            }
            assertThat(cluster.node(1).propose(9L).join()).isEqualTo(9);
            for (int i = 0; i < 4; i++) {
                assertThat(client.receive(QueryResult.class).payload()).isEqualTo(NUMBER.encode(9L));
            }
        }
    }

    /**
     * A watching client must be able to distinguish two cases: the result is unchanged, or the member cannot confirm
     * that its result is up to date.
     */
    @Test
    void a_partitioned_member_rejects_a_pending_watch_query() throws Exception {
        try (Cluster cluster = new Cluster(3)) {
            // The member holds the watch query until this timeout expires.
            cluster.timing = cluster.timing.withCallDeadline(Duration.ofMillis(500));
            cluster.startAll().awaitLeader();
            Client client = new Client(cluster, 3);
            cluster.network.cut(3, 1);
            cluster.network.cut(3, 2);
            client.send(watching(7, 0));
            NotLeader refusal = client.receive(NotLeader.class);
            while (refusal.id() != 7) { // The member may first report that it has lost its leader.
                refusal = client.receive(NotLeader.class);
            }
            assertThat(refusal.leader()).isZero();
        }
    }

    private static Bytes answer(Client client, long query) throws Exception {
        QueryResult result = client.receive(QueryResult.class);
        assertThat(result.id()).isEqualTo(query);
        assertThat(result.status()).isEqualTo(Status.OK);
        assertThat(result.slot()).as("the slot after which the query ran").isPositive();
        return result.payload();
    }

    @Test
    void queries_are_answered_by_leader_and_follower() throws Exception {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            cluster.node(cluster.awaitLeader()).propose(9L).join();
            int leader = cluster.awaitLeader();
            for (int node : List.of(leader, cluster.follower(leader))) {
                Client client = new Client(cluster, node);
                client.send(new Query(4, Guarantee.LINEARIZABLE, NUMBER.encode(0L)));
                assertThat(answer(client, 4)).isEqualTo(NUMBER.encode(9L));
                client.send(new Query(6, Guarantee.LEASE, NUMBER.encode(0L)));
                assertThat(answer(client, 6)).isEqualTo(NUMBER.encode(9L));
                client.send(new Query(5, Guarantee.LOCAL, NUMBER.encode(0L)));
                assertThat(answer(client, 5)).isEqualTo(NUMBER.encode(9L));
            }
        }
    }

    @Test
    void a_redirect_from_a_follower_contains_the_leader_id_and_the_member_addresses() throws Exception {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            int leader = cluster.awaitLeader();
            Client client = new Client(cluster, cluster.follower(leader));
            client.send(new Submit(8, Commands.encode(List.of(add(1, 1, 1)))));
            assertThat(client.receive(NotLeader.class))
                    .isEqualTo(new NotLeader(8, leader, Map.of(1, "local:1", 2, "local:2", 3, "local:3")));
        }
    }

    @Test
    void a_client_is_notified_when_its_member_loses_leadership() throws Exception {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader;
            Client client;
            do { // The member may have just lost leadership and reject the command.
                leader = cluster.awaitLeader();
                client = new Client(cluster, leader);
                client.submit(new Command(Command.Kind.OPEN, -77, 0, 0, Bytes.EMPTY));
            } while (client.receive(ClientMessage.class) instanceof NotLeader);
            for (int other = 1; other <= 3; other++) {
                if (other != leader) {
                    cluster.network.cut(leader, other);
                }
            }
            assertThat(client.receive(NotLeader.class).id()).isZero();
        }
    }

    @Test
    void when_all_disks_are_full_the_rejection_names_the_member_with_the_full_disk() throws Exception {
        try (Cluster cluster = new Cluster(3).startAll()) {
            cluster.awaitLeader();
            for (int id = 1; id <= 3; id++) {
                cluster.disk(id).pretend(FULL);
            }
            NotLeader refusal = new Client(cluster, 1).awaitDiskFullRejection();
            assertThat(refusal.leader()).isZero();
            assertThat(refusal.diskFull()).isEqualTo("the disk of node 1 is nearly full, 1000 bytes are left");
        }
    }

    @Test
    void a_follower_with_a_full_disk_redirects_a_client_to_the_leader() throws Exception {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            int leader = cluster.awaitLeader();
            int follower = cluster.follower(leader);
            cluster.disk(follower).pretend(FULL);
            Cluster.await(() -> cluster.node(follower).status().storage().disk().equals(FULL));
            Client client = new Client(cluster, follower);
            client.submit(add(1, 1, 1));
            NotLeader refusal = client.receive(NotLeader.class);
            assertThat(refusal.leader()).isEqualTo(leader);
            assertThat(refusal.diskFull()).isEmpty();
        }
    }

    @Test
    void a_single_node_responds_to_all_pending_requests_when_its_disk_fills() throws Exception {
        try (Cluster cluster = new Cluster(1).startAll()) {
            Client client = new Client(cluster, cluster.awaitLeader());
            long session = client.open();
            MemoryStorage disk = cluster.disk(1);
            disk.hold();
            Set<Long> unanswered = new HashSet<>();
            // Submits until the pipeline is full and commands queue up. The submissions are spaced out, because they
            // could otherwise overflow the event loop's mailbox.
            Cluster.await(() -> {
                long next = unanswered.size() + 1L;
                unanswered.add(next);
                client.send(new Submit(next, Commands.encode(List.of(add(session, next, 1)))));
                return cluster.node(1).status().load().pendingCalls() > 0;
            });
            disk.pretend(FULL);
            disk.release();
            while (!unanswered.isEmpty()) {
                ClientMessage answer = client.receive(ClientMessage.class);
                if (answer instanceof Results results) {
                    results.results().forEach(result -> unanswered.remove(result.sequence()));
                } else if (answer instanceof NotLeader refusal) {
                    assertThat(refusal.diskFull()).contains("node 1", "1000 bytes are left");
                    unanswered.remove(refusal.id());
                }
            }
            assertThat(cluster.node(1).status().load().pendingCalls()).isZero();
            client.awaitDiskFullRejection();

            disk.pretend(DiskSpace.PLENTY);
            ClientMessage answer;
            do { // The event loop may not have seen the free space yet.
                client.submit(add(session, 999, 1));
                answer = client.receive(ClientMessage.class);
            } while (answer instanceof NotLeader);
            assertThat(answer).isInstanceOf(Results.class);
        }
    }

    @Test
    void oversized_commands_and_commands_over_the_pending_limit_are_rejected() throws Exception {
        try (Cluster cluster = new Cluster(1)) {
            cluster.limits = Limits.defaults().withPendingCalls(10);
            cluster.start(1);
            Client client = new Client(cluster, cluster.awaitLeader());
            long session = client.open();
            client.submit(new Command(Command.Kind.APPLY, session, 1, 1, Bytes.wrap(new byte[(1 << 20) + 1])));
            Result refused = client.receiveResults(1).get(0);
            assertThat(refused.status()).isEqualTo(Status.REFUSED);
            assertThat(refused.payload().toUtf8()).contains("larger than the cluster's limit of 1048576");
            Command[] many = new Command[11];
            for (int i = 0; i < many.length; i++) {
                many[i] = add(session, i + 1, 1);
            }
            client.submit(many);
            assertThat(client.receiveResults(11)).allMatch(result -> result.status() == Status.OVERLOADED);
            client.submit(add(session, 1, 1));
            assertThat(client.receiveResults(1)).containsExactly(ok(session, 1, 1));
        }
    }

    @Test
    void a_command_that_cannot_be_decoded_is_rejected_and_stops_no_member() throws Exception {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            Client client = new Client(cluster, cluster.awaitLeader());
            long session = client.open();
            Command nonsense = new Command(Command.Kind.APPLY, session, 2, 1, Bytes.utf8("no"));
            client.submit(add(session, 1, 5), nonsense, add(session, 3, 7));
            List<Result> results = client.receiveResults(3).stream() // The first result may overtake the refusal.
                    .sorted(Comparator.comparingLong(Result::sequence))
                    .toList();
            Result refused = results.get(1);
            assertThat(refused.sequence()).isEqualTo(2);
            assertThat(refused.status()).isEqualTo(Status.REFUSED);
            assertThat(refused.payload().toUtf8()).contains("2 bytes cannot be decoded");
            assertThat(results).containsExactly(ok(session, 1, 5), refused, ok(session, 3, 12));
            assertThat(cluster.node(cluster.awaitLeader()).propose(1L).join()).isEqualTo(13);
        }
    }

    @Test
    void rejections_that_exceed_one_frame_are_split_across_several_frames() throws Exception {
        try (Cluster cluster = new Cluster(1)) {
            cluster.limits = Limits.defaults().withFrameBytes(1 << 21).withPendingCalls(100_000);
            cluster.start(1);
            Client client = new Client(cluster, cluster.awaitLeader());
            Command[] nonsense = new Command[40_000];
            for (int i = 0; i < nonsense.length; i++) {
                nonsense[i] = new Command(Command.Kind.APPLY, 9, i + 1, 1, Bytes.utf8("no"));
            }
            client.submit(nonsense);
            assertThat(client.receiveResults(nonsense.length)).allMatch(result -> result.status() == Status.REFUSED);
            assertThat(cluster.node(1).propose(1L).join()).isEqualTo(1);
            assertThat(cluster.node(1).status().load().pendingCalls()).isZero();
        }
    }

    /** Returns a result of the requested size in bytes. */
    private static final class Filler implements StateMachine<Long, Bytes> {
        @Override
        public Bytes apply(Context at, Long size) {
            return Bytes.wrap(new byte[size.intValue()]);
        }

        @Override
        public Bytes query(Long size) {
            if (size == 0) {
                throw new IllegalArgumentException("x".repeat(1 << 23));
            } else if (size < 0) {
                throw new StackOverflowError();
            }
            return Bytes.wrap(new byte[size.intValue()]);
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    @Test
    void a_frame_without_commands_does_not_stop_the_check_of_commands() throws Exception {
        LocalTransport transport = (LocalTransport) new LocalNetwork(1).transport(1);
        Codec<Long> custom =
                Codec.of(number -> NUMBER.encode(number).toArray(), bytes -> NUMBER.decode(Bytes.wrap(bytes)));
        try (PaxosNode<Long, Bytes> node = PaxosNode.builder(new Filler(), custom, Codec.bytes())
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(transport)
                .start()) {
            node.propose(10L).join();
            Client client = new Client(transport);

            client.submit();

            assertThat(client.open()).isPositive();
        }
    }

    @Test
    void a_result_larger_than_a_frame_fails_the_request_and_does_not_stop_the_member() throws Exception {
        LocalTransport transport = (LocalTransport) new LocalNetwork(1).transport(1);
        try (PaxosNode<Long, Bytes> node = PaxosNode.builder(new Filler(), NUMBER, Codec.bytes())
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(transport)
                .start()) {
            assertThat(node.propose(10L).join().length()).isEqualTo(10);
            Client client = new Client(transport);
            long tooLarge = Limits.defaults().frameBytes();
            for (long size : new long[] {tooLarge, 0, -1}) {
                client.send(new Query(7, Guarantee.LOCAL, NUMBER.encode(size)));
                assertThat(client.receive(QueryResult.class).status()).isEqualTo(Status.QUERY_FAILED);
            }
            long session = client.open();
            client.submit(add(session, 1, tooLarge));
            assertThat(client.receiveResults(1).get(0).status()).isEqualTo(Status.QUERY_FAILED);
            assertThat(node.propose(10L).join().length()).isEqualTo(10);
        }
    }

    /** Sends a membership change to the current leader, and retries until a leader responds. */
    private static ChangeStatus ask(Cluster cluster, ChangeRequest changeRequest) throws InterruptedException {
        while (true) {
            Client client = new Client(cluster, cluster.awaitLeader());
            client.send(new ClientMessage.ChangeMembers(changeRequest));
            if (client.receive(ClientMessage.class) instanceof ClientMessage.ChangeProgress answer) {
                return answer.progress();
            }
        }
    }

    /** A client repeats a completed change if the response was lost. */
    @Test
    void retrying_a_completed_membership_change_succeeds() throws Exception {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            int dead = cluster.follower(cluster.awaitLeader());
            cluster.crash(dead);
            ChangeRequest changeRequest = new ChangeRequest(77, 0, Set.of(dead), Set.of(), 0, 0, false, null);
            ChangeStatus progress = ask(cluster, changeRequest);
            while (!progress.settled()) {
                assertThat(progress.refused()).as(progress.why()).isFalse();
                progress = ask(cluster, changeRequest);
            }
            assertThat(ask(cluster, changeRequest)).isEqualTo(progress);
            assertThat(ask(cluster, new ChangeRequest(78, 0, Set.of(dead), Set.of(), 0, 0, false, null))
                            .why())
                    .contains("is not a member");
        }
    }
}
