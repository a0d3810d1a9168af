package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Consistency;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Requirement;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a {@link RequestService} in whole clusters: client queries, calls to the leader, and the cluster's move to
 * feature level 8. A feature level identifies the library features that all members support, and such a service needs
 * level 8.
 */
@Timeout(120)
class RequestServiceTest {

    private static final Duration SHORT = Duration.ofMillis(300);

    private final List<String> addresses = Ports.freeAddresses(4);
    private final Map<Integer, PaxosNode<String, String>> nodes = new TreeMap<>();
    private final Map<Integer, ScriptedService> services = new TreeMap<>();
    private final List<AutoCloseable> others = new ArrayList<>();
    private IntFunction<Transport> transports = id -> NettyTransport.tcp();
    private IntFunction<DurableStorage> storages = id -> new MemoryStorage();
    private Limits limits = Limits.defaults();
    private Timing timing = Timing.defaults().withCallDeadline(LONG);

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable other : others) {
            other.close();
        }
        nodes.values().forEach(PaxosNode::close);
    }

    private String address(int id) {
        return addresses.get(id - 1);
    }

    private Membership membership(int size) {
        return Membership.of(IntStream.rangeClosed(1, size)
                .mapToObj(id -> id + "=" + address(id))
                .toArray(String[]::new));
    }

    private PaxosNode.Builder<String, String> builder(int id) {
        services.put(id, new ScriptedService(id));
        return PaxosNode.builder(service(id), ScriptedService.CODEC, ScriptedService.CODEC)
                .storage(storages.apply(id))
                .transport(transports.apply(id))
                .limits(limits)
                .timing(timing);
    }

    private void start(int id, int size) {
        nodes.put(id, builder(id).member(id, membership(size)).start());
    }

    /** Starts a cluster, waits until it has reached level 8, and returns the leader that all members follow. */
    private int startAll(int size) {
        if (size > 1) { // The tests rely on the leader, so a busy machine must not cause elections.
            timing = timing.withElectionTimeout(Duration.ofSeconds(2));
        }
        IntStream.rangeClosed(1, size).forEach(id -> start(id, size));
        Cluster.awaitBootstrapped(nodes.values().toArray(PaxosNode[]::new));
        await(() -> nodes.keySet().stream().allMatch(id -> link(id).isEnabled()));
        int leader = Integer.parseInt(call(1, "leader").join().substring("node ".length()));
        await(() -> nodes.values().stream().allMatch(node -> node.status().leader() == leader));
        awaitNoPendingCalls();
        return leader;
    }

    private PaxosNode<String, String> node(int id) {
        return requireNonNull(nodes.get(id));
    }

    private ScriptedService service(int id) {
        return requireNonNull(services.get(id));
    }

    private ServiceLink<String, String> link(int id) {
        return service(id).link();
    }

    private CompletableFuture<String> call(int from, String request) {
        return link(from).callLeader(request, LONG);
    }

    private RequestService.Responder<String> awaitHeld(int id) {
        await(() -> !service(id).held.isEmpty());
        return service(id).held.remove();
    }

    private void awaitNoPendingCalls() {
        await(() -> nodes.values().stream().allMatch(node -> pendingCalls(node) == 0));
    }

    private static int pendingCalls(PaxosNode<?, ?> node) {
        return node.status().load().pendingCalls();
    }

    private PaxosClient<String, String> client(int id) {
        PaxosClient<String, String> client = PaxosClient.builder(ScriptedService.CODEC, ScriptedService.CODEC)
                .servers(address(id))
                .deadline(LONG)
                .start();
        others.add(client);
        return client;
    }

    private static int after(int id) {
        return id % 3 + 1;
    }

    private static void fails(CompletableFuture<String> call, Class<? extends PaxosException> how, String why) {
        assertThatThrownBy(call::join).hasCauseInstanceOf(how).hasMessageContaining(why);
    }

    @Test
    @Tag("slow")
    void every_member_reaches_the_leader_with_small_and_large_requests() {
        int leader = startAll(3);
        String large = "x".repeat(600 << 10);

        for (int id = 1; id <= 3; id++) {
            assertThat(call(id, "leader").join()).isEqualTo("node " + leader);
            assertThat(call(id, large).join()).isEqualTo(large);
            assertThat(call(id, "permission").join()).isEqualTo("null");
            assertThat(link(id).isLeader()).isEqualTo(id == leader);
            assertThat(link(id).commandBytesMax()).isEqualTo(limits.valueBytes());
            assertThat(link(id).callDeadline()).isEqualTo(LONG);
        }
        awaitNoPendingCalls();
    }

    @Test
    @Tag("slow")
    void a_request_that_cannot_be_handled_fails_only_that_call() {
        int leader = startAll(3);

        for (int id : List.of(leader, after(leader))) {
            fails(call(id, "throw"), PaxosException.QueryFailed.class, "the service is broken");
            fails(call(id, "decline"), PaxosException.QueryFailed.class, "does not handle this request");
            fails(call(id, "undecodable"), PaxosException.QueryFailed.class, "the text is undecodable");
            fails(call(id, "bad response"), PaxosException.QueryFailed.class, "the response cannot be encoded");
            fails(call(id, "huge"), PaxosException.QueryFailed.class, "does not fit into a frame");
            fails(call(id, "x".repeat(16 << 20)), PaxosException.NotExecuted.class, "does not fit into a frame");
            assertThat(call(id, "echo").join()).isEqualTo("echo");
        }
        awaitNoPendingCalls();
    }

    @Test
    @Tag("slow")
    void pending_calls_move_to_the_new_leader() {
        int leader = startAll(3);
        int next = after(leader);
        List<CompletableFuture<String>> calls =
                IntStream.rangeClosed(1, 3).mapToObj(id -> call(id, "hold")).toList();
        await(() -> service(leader).held.size() >= 3);

        node(leader).transferLeadership(next).join();

        while (!calls.stream().allMatch(CompletableFuture::isDone)) {
            await(() -> !service(next).held.isEmpty() || calls.stream().allMatch(CompletableFuture::isDone));
            RequestService.Responder<String> responder = service(next).held.poll();
            if (responder != null) {
                responder.respond("from the new leader");
            }
        }
        assertThat(calls).allSatisfy(call -> assertThat(call).isCompletedWithValue("from the new leader"));
    }

    @Test
    @Tag("slow")
    void a_call_survives_the_isolation_of_the_leader_on_a_local_network() {
        LocalNetwork network = new LocalNetwork(1);
        transports = network::transport;
        int leader = startAll(3);

        network.cut(leader, after(leader));
        network.cut(leader, after(after(leader)));

        assertThat(call(after(leader), "leader").join()).startsWith("node ").isNotEqualTo("node " + leader);
    }

    @Test
    @Tag("slow")
    void a_request_is_repeated_after_a_redirect_or_silence_and_only_the_first_response_counts() {
        int leader = startAll(3);

        for (int id : List.of(leader, after(leader))) {
            CompletableFuture<String> call = call(id, "hold");
            awaitHeld(leader).redirect();
            RequestService.Responder<String> slow = awaitHeld(leader);
            RequestService.Responder<String> repeated = awaitHeld(leader);
            slow.respond("first");
            slow.respond("second");
            repeated.respond("third");
            assertThat(call.join()).isEqualTo("first");
        }
    }

    @Test
    @Tag("slow")
    void a_call_without_a_response_ends_at_its_deadline_and_releases_the_budgets() {
        timing = timing.withCallDeadline(Duration.ofSeconds(1));
        int leader = startAll(3);

        AtomicReference<Throwable> failure = new AtomicReference<>();
        await(() -> {
            failure.set(catchThrowable(link(after(leader)).callLeader("hold", SHORT)::join));
            // If the event loop is not scheduled in time, the call times out before it is sent.
            return !(requireNonNull(failure.get()).getCause() instanceof PaxosException.Unavailable);
        });
        assertThat(failure.get())
                .hasCauseInstanceOf(PaxosException.OutcomeUnknown.class)
                .hasMessageContaining("deadline");

        awaitNoPendingCalls();
        service(leader).held.forEach(late -> late.respond("late"));
        assertThat(call(after(leader), "echo").join()).isEqualTo("echo");
        awaitNoPendingCalls();
    }

    @Test
    void calls_wait_for_a_leader_within_the_budget_and_fail_when_the_node_stops() {
        limits = limits.withPendingCalls(2);
        start(1, 3);
        fails(link(1).callLeader("echo", SHORT), PaxosException.Unavailable.class, "no leader is known");
        List<CompletableFuture<String>> waiting = List.of(call(1, "echo"), call(1, "echo"));
        fails(call(1, "echo"), PaxosException.Overloaded.class, "Limits.pendingCalls");

        node(1).close();

        waiting.forEach(call -> fails(call, PaxosException.NodeStopped.class, "node 1 is closed"));
        fails(call(1, "echo"), PaxosException.NodeStopped.class, "node 1 is closed");
    }

    @Test
    @Tag("slow")
    void a_redirect_moves_a_client_with_a_local_query_to_the_leader() {
        int leader = startAll(3);
        int follower = after(leader);
        int before = service(follower).served.get();

        assertThat(client(follower).read(Consistency.LOCAL, "leader").join()).isEqualTo("node " + leader);

        assertThat(service(follower).served).hasValue(before + 1);
        awaitNoPendingCalls();
    }

    @Test
    @Tag("slow")
    void a_redirected_client_pauses_while_no_leader_is_known() {
        start(1, 3);
        PaxosClient<String, String> client = client(1);
        assertThat(client.read(Consistency.LOCAL, "echo").join()).isEqualTo("echo");

        fails(
                client.read(Consistency.LOCAL, "leader", Duration.ofSeconds(1)),
                PaxosException.Unavailable.class,
                "deadline");
        assertThat(service(1).served).hasValueBetween(2, 20);

        CompletableFuture<String> waiting = client.read(Consistency.LOCAL, "leader");
        start(2, 3);
        start(3, 3);
        assertThat(waiting.join()).startsWith("node ");
    }

    @Test
    void the_service_may_answer_a_client_query_later_or_leave_it_to_the_state_machine() {
        startAll(1);
        PaxosClient<String, String> client = client(1);

        for (Consistency consistency : Consistency.values()) {
            CompletableFuture<String> held = client.read(consistency, "hold");
            RequestService.Responder<String> responder = awaitHeld(1);
            assertThat(client.read(consistency, "decline").join()).isEqualTo("query decline");
            responder.respond("later");
            assertThat(held.join()).isEqualTo("later");
        }
        fails(client.read(Consistency.LOCAL, "throw"), PaxosException.QueryFailed.class, "the service is broken");
        fails(client.read(Consistency.LOCAL, "huge"), PaxosException.QueryFailed.class, "does not fit into a frame");
        fails(client.read(Consistency.LOCAL, "bad response"), PaxosException.QueryFailed.class, "cannot be encoded");
        awaitNoPendingCalls();
    }

    @Test
    void a_client_query_without_a_response_ends_when_the_client_disconnects() {
        timing = timing.withCallDeadline(Duration.ofHours(1));
        startAll(1);
        PaxosClient<String, String> client = client(1);
        CompletableFuture<String> held = client.read(Consistency.LOCAL, "hold");
        RequestService.Responder<String> responder = awaitHeld(1);
        assertThat(pendingCalls(node(1))).isEqualTo(1);

        client.close();

        fails(held, PaxosException.NodeStopped.class, "closed");
        awaitNoPendingCalls();
        responder.respond("late");
        assertThat(pendingCalls(node(1))).isZero();
    }

    @Test
    void a_client_query_without_a_response_ends_at_the_deadline_of_the_member() {
        timing = timing.withCallDeadline(SHORT);
        startAll(1);
        CompletableFuture<String> held = client(1).read(Consistency.LOCAL, "hold");
        RequestService.Responder<String> expired = awaitHeld(1);
        await(() -> !service(1).held.isEmpty()); // the client has repeated the query

        expired.respond("expired");

        await(() -> {
            service(1).held.forEach(responder -> responder.respond("repeated"));
            return held.isDone();
        });
        assertThat(held.join()).isEqualTo("repeated");
        awaitNoPendingCalls();
    }

    @Test
    void a_watch_bypasses_the_service() {
        startAll(1);
        int before = service(1).served.get();
        CompletableFuture<String> seen = new CompletableFuture<>();

        Watch watch = client(1).watch("echo", seen::complete);
        assertThat(seen.join()).isEqualTo("query echo");
        watch.close();

        assertThat(service(1).served).hasValue(before);
    }

    @Test
    void the_service_learns_whether_a_client_may_write() {
        transports = id -> NettyTransport.tcp().withAuthorizer((client, action) -> action == Action.READ);
        startAll(1);

        assertThat(client(1).read(Consistency.LOCAL, "permission").join()).contains("may not propose commands");
    }

    @Test
    void a_client_that_may_not_read_does_not_reach_the_service() {
        transports = id -> NettyTransport.tcp().withAuthorizer((client, action) -> action == Action.PROPOSE);
        startAll(1);
        int before = service(1).served.get();

        fails(client(1).read(Consistency.LOCAL, "echo"), PaxosException.QueryFailed.class, "may not read");

        assertThat(service(1).served).hasValue(before);
    }

    @Test
    void a_cluster_with_a_witness_reaches_the_required_feature_level() {
        start(1, 3);
        start(2, 3);
        others.add(PaxosNode.witness()
                .member(3, membership(3))
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp())
                .start());

        await(() -> link(1).isEnabled() && link(2).isEnabled());

        assertThat(call(1, "leader").join()).isIn("node 1", "node 2");
    }

    @Test
    void the_storage_requires_the_level_so_that_an_earlier_version_refuses_to_start() throws IOException {
        MemoryStorage disk = new MemoryStorage();
        storages = id -> disk;
        startAll(1);

        node(1).propose("command").join();

        assertThat(Requirement.decode(disk.required()).levels().level()).isEqualTo(FeatureLevels.STANDARD.level());
    }

    @Test
    void a_service_gets_its_link_to_the_node_before_its_store_is_opened() {
        StoredService machine = new StoredService();

        others.add(PaxosNode.builder(machine, ScriptedService.CODEC, ScriptedService.CODEC)
                .member(1, membership(1))
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp())
                .start());

        fails(machine.calledInOpen, PaxosException.Unavailable.class, "the node has not started");
        assertThat(machine.link().callLeader("leader", LONG).join()).isEqualTo("node 1");
    }

    /** A service with an empty store, which uses its link while the store is opened. */
    private static final class StoredService extends ScriptedService implements DurableStateMachine<String, String> {
        private CompletableFuture<String> calledInOpen = CompletableFuture.completedFuture("never opened");

        StoredService() {
            super(1);
        }

        @Override
        public long open(Consumer<Entry> entries) {
            calledInOpen = link().callLeader("echo", LONG);
            return 0;
        }

        @Override
        public void executed(long slot, List<Entry> changed) {}

        @Override
        public long durableSlot() {
            return 0;
        }

        @Override
        public void install(long slot, List<Entry> entries, InputStream in) {}
    }

    @Test
    @Tag("slow")
    void a_joining_member_learns_the_level() {
        startAll(3);
        nodes.put(4, builder(4).join(new Member(4, address(4)), address(1)).start());

        node(1).members().add(4).future().join();

        await(link(4)::isEnabled);
        // The leader may have changed while the member joined.
        await(() -> call(4, "leader").join().equals("node " + node(4).status().leader()));
    }

    @Test
    void a_restored_cluster_keeps_the_level(@TempDir Path root) throws IOException {
        startAll(1);
        node(1).propose("command").join();
        Path backup = root.resolve("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(backup)) {
            operator.backUp(address(1), out);
        }
        node(1).close();
        storages = id -> FileStorage.at(root.resolve("node")).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.restore(1, membership(2), "restored", storages.apply(1));
        }

        start(1, 2); // without node 2 there is no leader, so the level can only come from the backup

        assertThat(link(1).isEnabled()).isTrue();
        node(1).close();
    }
}
