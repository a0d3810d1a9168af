package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests an {@link Operator} against three members, some of which are isolated, are stuck, or run an earlier version.
 */
@Timeout(120)
class OperatorFailoverTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration BRIEF = Duration.ofMillis(300);
    private static final BackupOptions FRESH = BackupOptions.defaults();

    @TempDir
    private Path root;

    /**
     * Intercepts each request to an address. It returns either the request to send, or a fake response that replaces
     * the member's response.
     */
    private volatile BiFunction<String, AdminRequest, ClientMessage> fault = (address, request) -> request;

    private volatile FollowStatus last = new FollowStatus(0, 0, Duration.ZERO, "");
    private Service<Long, Long> service;
    private Operator operator;
    private List<String> seed;
    private final Bookmark acknowledged = new Bookmark();

    @BeforeEach
    void start() throws IOException {
        service = Service.steady(Counter::new, id -> Codec.int64(), Codec.int64());
        operator = Operator.start(faulty(NettyTransport.tcp())).withTimeouts(LONG, LONG);
        seed = List.of(service.address(1));
        write();
    }

    @AfterEach
    void close() {
        operator.close();
        service.close();
    }

    private void write() {
        service.client.propose(1L, acknowledged).join();
    }

    private Transport faulty(Transport real) {
        return (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("openLink")) {
                        return null; // Every request then uses ask.
                    } else if (method.getName().equals("ask")
                            && ClientCodec.decode((Bytes) arguments[2]) instanceof AdminRequest request) {
                        ClientMessage replacement = fault.apply((String) arguments[0], request);
                        if (replacement instanceof AdminResponse) {
                            ((Transport.Answer) arguments[3]).answered(frame(replacement));
                            return null;
                        }
                        arguments[2] = frame(replacement);
                    }
                    return method.invoke(real, arguments);
                });
    }

    private static Bytes frame(ClientMessage message) {
        Bytes head = ClientCodec.head(message);
        Bytes body = ClientCodec.body(message);
        return Bytes.wrap(ByteBuffer.allocate(head.length() + body.length())
                .put(head.toArray())
                .put(body.toArray())
                .array());
    }

    /**
     * Breaks the first member that receives the task: that member always returns the given response to the task.
     * {@return that member's address}
     */
    private AtomicReference<String> breakFirst(Task task, AdminResponse response) {
        return breakFirst(request -> request.task() == task, response);
    }

    private AtomicReference<String> breakFirst(Predicate<AdminRequest> kind, AdminResponse response) {
        AtomicReference<String> broken = new AtomicReference<>("");
        fault = (address, request) -> kind.test(request)
                        && broken.updateAndGet(known -> known.isEmpty() ? address : known)
                                .equals(address)
                ? new AdminResponse(
                        request.id(),
                        response.status(),
                        response.slot(),
                        response.bytes(),
                        response.checksum(),
                        response.body())
                : request;
        return broken;
    }

    @Test
    void a_refusal_says_nothing_about_a_transfer_that_another_member_has_not_confirmed() {
        AdminResponse refusal = new AdminResponse(1, Status.QUERY_FAILED, "refused");
        AtomicBoolean isFirst = new AtomicBoolean(true);
        // The first member's response is unusable, because it responds to another request.
        fault = (address, request) -> request.task() != Task.TRANSFER_LEADERSHIP
                ? request
                : isFirst.getAndSet(false) ? new ClientMessage.Describe(1) : refusal;

        assertThatThrownBy(() -> operator.transferLeadership(seed, 0))
                .isInstanceOf(PaxosException.OutcomeUnknown.class);
        assertThatThrownBy(() -> operator.transferLeadership(seed, 0)).isInstanceOf(PaxosException.NotExecuted.class);
    }

    @Test
    @Tag("slow")
    void a_backup_without_a_quorum_fails_unless_a_stale_one_is_allowed() throws IOException {
        Cluster.await(() -> service.node(1).status().log().executedSlot() >= acknowledged.slot());
        service.node(2).close();
        service.node(3).close();
        Path file = root.resolve("backup");
        Operator impatient = operator.withTimeouts(Duration.ofSeconds(2), LONG);
        assertThatThrownBy(() -> impatient.backUp(seed, file, FRESH))
                .isInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("--allow-stale");
        assertThatThrownBy(
                        () -> operator.withTimeouts(BRIEF, LONG).backUp(seed.get(0), OutputStream.nullOutputStream()))
                .isInstanceOf(PaxosException.Unavailable.class);
        assertThat(root).isEmptyDirectory();

        assertThat(impatient.backUp(seed, file, FRESH.withStaleAllowed(true)).isStale())
                .isTrue();
        try (Restoration restoration = Restoration.ofBackup(file)) {
            assertThat(restoration.warnings()).singleElement().asString().contains("is stale");
        }
    }

    @Test
    void a_member_that_ignores_the_request_for_a_read_index_confirms_no_backup() {
        fault = (address, request) -> request.fields().getReadIndex() ? new AdminRequest(Task.STATUS, 0, 0) : request;

        assertThatThrownBy(() -> operator.backUp(seed, root.resolve("backup"), FRESH))
                .isInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("its library is too old")
                .hasMessageNotContaining("quorum");
        assertThat(root).isEmptyDirectory();
    }

    @Test
    @Tag("slow")
    void a_backup_or_transfer_moves_to_another_member_when_one_fails() throws IOException {
        List<Predicate<AdminRequest>> kinds = List.of(
                request -> request.fields().getReadIndex(),
                request -> request.task() == Task.SNAPSHOT,
                request -> request.task() == Task.SNAPSHOT_PART);
        for (Predicate<AdminRequest> kind : kinds) {
            AtomicReference<String> broken =
                    breakFirst(kind, new AdminResponse(1, Status.QUERY_FAILED, "the disk failed"));
            Path file = root.resolve("backup-" + kinds.indexOf(kind));
            assertThat(operator.backUp(seed, file, FRESH).member()).isNotEqualTo(broken.get());
            assertThat(BackupReport.verify(file, null).problems()).isEmpty();
        }
        breakFirst(Task.TRANSFER_LEADERSHIP, new AdminResponse(1, Status.OVERLOADED, "busy"));
        assertThat(operator.transferLeadership(seed, SteadyLeader.LEADER)).isEqualTo(SteadyLeader.LEADER);
    }

    @Test
    @Tag("slow")
    void a_snapshot_that_makes_no_progress_fails_after_the_timeout() {
        fault = (address, request) ->
                request.task() == Task.SNAPSHOT ? new AdminResponse(1, Status.UNKNOWN, 0, 7, 0, Bytes.EMPTY) : request;
        assertThatThrownBy(() -> operator.withTimeouts(LONG, BRIEF).backUp(seed, root.resolve("backup"), FRESH))
                .hasMessageContainingAll(
                        "no progress for 300 ms", service.address(1), service.address(2), service.address(3));
        assertThat(root).isEmptyDirectory();
    }

    @Test
    @Tag("slow")
    void a_continuous_backup_replaces_files_that_are_deleted_while_it_runs() throws Exception {
        Set<String> events = ConcurrentHashMap.newKeySet();
        FutureTask<Boolean> task = follow(seed, events);
        Thread thread = new Thread(task);
        thread.start();
        try {
            for (String deleted : List.of("log-*", "backup-*")) {
                Cluster.await(() -> task.isDone() || last.copiedSlot() >= acknowledged.slot());
                write();
                Cluster.await(() -> task.isDone() || last.copiedSlot() >= acknowledged.slot());
                events.clear();
                try (DirectoryStream<Path> files = Files.newDirectoryStream(root, deleted)) {
                    for (Path file : files) {
                        Files.delete(file);
                    }
                }
                Cluster.await(
                        () -> task.isDone() || events.stream().anyMatch(event -> event.startsWith("backup of slot")));
            }
            write();
            Cluster.await(() -> task.isDone() || last.copiedSlot() >= acknowledged.slot());
        } finally {
            thread.interrupt();
            task.get();
        }
        try (Restoration restoration = Restoration.ofBackup(root)) {
            assertThat(restoration.slot()).isGreaterThanOrEqualTo(acknowledged.slot());
        }
    }

    /**
     * The backup is given the address of only one member. It must continue when a member is stuck, and also when the
     * member at that address stops. When a second member stops, the backup must report that it has stalled.
     */
    @Test
    @Tag("slow")
    void a_continuous_backup_fails_over_to_a_working_member() throws Exception {
        AtomicReference<String> stuck = breakFirst(Task.LOG, new AdminResponse(1, Status.OK, 1, 0, 0, Bytes.EMPTY));
        int follower = SteadyLeader.LEADER % 3 + 1;
        Set<String> events = ConcurrentHashMap.newKeySet();
        FutureTask<Boolean> task = follow(List.of(service.address(follower)), events);
        Thread thread = new Thread(task);
        thread.start();
        try {
            Cluster.await(() -> task.isDone() || !"".equals(stuck.get()));
            write();
            Cluster.await(() -> task.isDone() || last.copiedSlot() >= acknowledged.slot());

            fault = (address, request) -> request;
            service.node(follower).close();
            write();
            Cluster.await(() -> task.isDone() || last.copiedSlot() >= acknowledged.slot());

            service.node(SteadyLeader.LEADER).close();
            Cluster.await(() -> task.isDone() || last.isStalled());
        } finally {
            thread.interrupt();
            task.get();
        }
        assertThat(events).anyMatch(event -> event.contains("has stalled at slot"));
        assertThat(Files.exists(root.resolve("PROGRESS"))).isTrue();
        assertThat(BackupReport.verify(root, null).problems()).isEmpty();
    }

    private FutureTask<Boolean> follow(List<String> seeds, Set<String> events) {
        FollowListener listener = new FollowListener() {
            @Override
            public void event(String message) {
                events.add(message);
            }

            @Override
            public void status(FollowStatus status) {
                last = status;
            }
        };
        return new FutureTask<>(() -> {
            operator.withTimeouts(Duration.ofSeconds(5), LONG).follow(root, seeds, Duration.ofDays(1), FRESH, listener);
            return true;
        });
    }
}
