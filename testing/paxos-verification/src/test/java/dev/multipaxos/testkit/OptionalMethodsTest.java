package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StopSafety;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.cluster.startup.PortCheck;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.IsolatedTransport;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs members on storages and transports that inherit default methods. No call may then report something false. */
@Timeout(120)
@Isolated("counts the log lines of node 1")
class OptionalMethodsTest {
    private static final String ALL = ".*";
    private static final Membership ALONE = Membership.of("1=127.0.0.1:1");
    private static final String OLD_KEY = "old " + "11".repeat(32) + "\n";
    private static final String NEW_KEY = "new " + "22".repeat(32) + "\n";

    /** {@return a port that inherits the default methods whose names match, and forwards all other calls} */
    private static <T> T without(String methods, Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, given) -> {
            try {
                return method.isDefault() && method.getName().matches(methods)
                        ? InvocationHandler.invokeDefault(self, method, given)
                        : method.invoke(real, given);
            } catch (InvocationTargetException e) {
                throw Objects.requireNonNull(e.getCause());
            }
        }));
    }

    private static DurableStorage without(String methods, DurableStorage real) {
        return without(methods, DurableStorage.class, real);
    }

    /** Forwards only the methods that the compiler asks for. */
    private record RequiredOnly(Transport real) implements Transport {
        RequiredOnly() {
            this(new LocalNetwork(1).transport(1));
        }

        @Override
        public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
            return real.start(bind, frameBytesMax, receiver);
        }

        @Override
        public void connect(int node, String address) {
            real.connect(node, address);
        }

        @Override
        public boolean send(int node, Bytes head, Bytes body) {
            return real.send(node, head, body);
        }

        @Override
        public boolean sendBulk(int node, Bytes head, Bytes body) {
            return real.sendBulk(node, head, body);
        }

        @Override
        public boolean sendToClient(long connection, Bytes head, Bytes body) {
            return real.sendToClient(connection, head, body);
        }

        @Override
        public void closeClient(long connection) {
            real.closeClient(connection);
        }

        @Override
        public void flush() {
            real.flush();
        }

        @Override
        public void close() {
            real.close();
        }
    }

    private static PaxosNode.Builder<Long, Long> node(DurableStorage storage) {
        return PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, ALONE)
                .storage(storage)
                .transport(new LocalNetwork(1).transport(1));
    }

    private static String warning(NodeHealth health) {
        return health.problems().stream()
                .filter(problem -> problem.reason() == Reason.SPI_INCOMPLETE)
                .map(NodeHealth.Problem::toString)
                .findFirst()
                .orElse("");
    }

    @ParameterizedTest
    @CsvSource({
        "foundingRecord, DurableStorage.foundingRecord",
        "node, DurableStorage.node",
        "space, DurableStorage.space",
        "ask, Transport.ask"
    })
    void a_node_names_a_missing_method_behind_a_wrapper_and_stays_ready(String method, String name) {
        try (Warnings warnings = new Warnings();
                var node = node(new ForwardingStorage(without(method, new MemoryStorage())))
                        .transport(new ForwardingTransport(
                                method.equals("ask") ? new RequiredOnly() : new IsolatedTransport()))
                        .start()) {
            String warning = warning(node.status().health());
            assertThat(warning).contains(name).containsOnlyOnce(" lacks ");

            node.propose(1L).join();
            Cluster.await(() -> node.status().health().isReady());
            assertThat(warnings.lines()).containsOnlyOnce("node 1: " + warning);
            assertThat(warning(StatusText.read(StatusText.write(node.status())).health()))
                    .isEqualTo(warning);
            assertThat(warning(node.status().toBuilder().build().health())).isEqualTo(warning);
        }
    }

    @Test
    void a_start_does_not_call_ask_to_find_out_whether_it_exists() {
        Transport strict = new ForwardingTransport(new RequiredOnly()) {
            @Override
            public void ask(String address, Bytes hello, Bytes request, Answer answer) {
                throw new AssertionError("a request to '" + address + "'");
            }
        };
        try (var node = node(new MemoryStorage()).transport(strict).start()) {
            assertThat(warning(node.status().health())).isEmpty();
        }
    }

    @Test
    void a_node_warns_once_when_its_storage_has_not_kept_the_feature_levels() {
        try (Warnings warnings = new Warnings();
                var node = node(without("required?", new MemoryStorage())).start()) {
            node.propose(1L).join();
            warnings.await("DurableStorage.require");

            assertThat(warning(node.status().health())).contains("lacks DurableStorage.require");
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("DurableStorage.require"))
                    .hasSize(1);
        }
    }

    @Test
    void a_host_names_the_missing_methods_once_and_stays_ready() {
        try (Warnings warnings = new Warnings();
                PaxosHost host = PaxosHost.builder()
                        .member(1, ALONE)
                        .storage(without("(?!trim|require).*", new MemoryStorage()))
                        .transport(new RequiredOnly())
                        .types(Hosts.COUNTER)
                        .start()) {
            host.create(Hosts.COUNTER, "a").join().propose(1L).join();
            Cluster.await(() -> host.status().health().isReady());

            String warning =
                    warning(StatusText.readHost(StatusText.write(host.status())).health());
            assertThat(warning).contains("DurableStorage.foundingRecord", "DurableStorage.space", "Transport.ask");
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains(warning))
                    .containsExactly("host 1: " + warning);
        }
    }

    @Test
    void the_ports_of_the_library_cause_no_warning(@TempDir Path directory) {
        for (Transport transport :
                List.of(new LocalNetwork(1).transport(1), NettyTransport.tcp(), new IsolatedTransport())) {
            try (var node = node(new MemoryStorage())
                    .bind("127.0.0.1:0")
                    .transport(transport)
                    .start()) {
                node.propose(1L).join();
                assertThat(warning(node.status().health())).isEmpty();
            }
        }
        try (Warnings warnings = new Warnings();
                PaxosHost host = PaxosHost.builder()
                        .member(1, ALONE)
                        .storage(FileStorage.at(directory).withSegmentBytes(2 << 20))
                        .transport(new LocalNetwork(1).transport(1))
                        .types(Hosts.COUNTER)
                        .start()) {
            host.create(Hosts.COUNTER, "a").join().propose(1L).join();

            assertThat(warning(host.status().health())).isEmpty();
            assertThat(warnings.lines()).noneMatch(line -> line.contains(PortCheck.ADVICE));
        }
    }

    @Test
    void running_members_that_cannot_be_asked_are_not_called_unresponsive() {
        try (Cluster cluster = new Cluster(3)) {
            cluster.customizer = (id, builder) ->
                    builder.transport(without("(?!isInProcess).*", Transport.class, cluster.network.transport(id)));
            cluster.startAll().awaitLeader();

            StopSafety safety = cluster.node(1).checkStopSafety(Cluster.LONG).join();

            assertThat(safety.isSafe()).isFalse();
            assertThat(safety.unavailable().get(2)).contains("lacks Transport.ask");
            assertThat(safety.toString()).doesNotContain("does not respond");
            assertThatThrownBy(() -> cluster.join(4, cluster.address(1)))
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageEndingWith("it must override Transport.ask");
        }
    }

    @Test
    void a_transport_that_does_not_implement_ask_fails_the_request_with_an_explanation() {
        List<String> outcomes = new ArrayList<>();
        Transport transport = new RequiredOnly();
        transport.ask("local:2", Bytes.EMPTY, Bytes.EMPTY, new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                outcomes.add("an answer");
            }

            @Override
            public void failed(String why) {
                outcomes.add(why);
            }
        });
        assertThat(outcomes)
                .containsExactly("cannot send a request to local:2: "
                        + transport.getClass().getName()
                        + " does not support requests to an address with an unknown node id;"
                        + " it must override Transport.ask");
    }

    @ParameterizedTest
    @CsvSource({"foundingRecord", "node"})
    void recovery_and_joining_name_the_method_without_which_they_cannot_read_a_used_storage(String method) {
        MemoryStorage disk = new MemoryStorage();
        try (var node = node(disk).start()) {
            node.propose(1L).join();
        }
        DurableStorage storage = without(method, disk);

        assertThatThrownBy(() -> Restoration.ofSurvivor(storage))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("must override DurableStorage." + method)
                .hasMessageNotContaining("empty");
        assertThatThrownBy(() -> node(storage).join("local:1", "local:2").start())
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("must override DurableStorage." + method);
    }

    @Test
    void the_guide_lists_every_optional_method() throws IOException {
        String guide = Files.readString(Path.of("../../docs/guide/contracts.md"));
        for (Class<?> type : List.of(
                DurableStorage.class,
                SnapshotStore.class,
                Transport.class,
                Transport.Receiver.class,
                Transport.Host.class)) {
            for (Method method : type.getMethods()) {
                if (method.isDefault()) {
                    assertThat(guide).containsPattern("[.`]" + method.getName() + "`");
                }
            }
        }
    }

    private static DurableStorage encrypted(Path directory) {
        return FileStorage.at(directory.resolve("data"), StorageKeys.file(directory.resolve("keys")))
                .withSegmentBytes(2 << 20);
    }

    @ParameterizedTest
    @CsvSource({".*, encryption", "encryption, encryption", "reloadKeys, reloadKeys"})
    void a_key_rotation_fails_if_a_wrapper_hides_the_keys(String hidden, String named, @TempDir Path directory)
            throws IOException {
        Files.writeString(directory.resolve("keys"), OLD_KEY);
        try (var node = node(without(hidden, encrypted(directory))).start()) {
            node.propose(5L).join();
            Files.writeString(directory.resolve("keys"), OLD_KEY + NEW_KEY);

            assertThatThrownBy(() -> node.finishKeyRotation(Cluster.LONG).join())
                    .cause()
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("lacks DurableStorage." + named + ". Keep the old keys");
        }
    }

    @Test
    void a_key_rotation_through_a_forwarding_storage_frees_the_old_key(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("keys"), OLD_KEY);
        try (var node = node(new ForwardingStorage(encrypted(directory))).start()) {
            node.propose(5L).join();
            Files.writeString(directory.resolve("keys"), OLD_KEY + NEW_KEY);
            node.finishKeyRotation(Cluster.LONG).join();
        }
        Files.writeString(directory.resolve("keys"), NEW_KEY);
        try (var node = node(new ForwardingStorage(encrypted(directory))).start()) {
            assertThat(node.propose(0L).join()).isEqualTo(5);
        }
    }

    @Test
    void a_wrapper_without_reloadKeys_does_not_finish_the_rotation_to_a_first_key(@TempDir Path directory)
            throws IOException {
        Files.writeString(directory.resolve("keys"), "plain\n");
        try (var node = node(without("reloadKeys", encrypted(directory))).start()) {
            node.propose(5L).join();
            assertThat(node.status().security().encryption()).isEqualTo(EncryptionStatus.NONE);
            Files.writeString(directory.resolve("keys"), "plain\n" + NEW_KEY);

            assertThatThrownBy(() -> node.finishKeyRotation(Cluster.LONG).join())
                    .hasMessageContaining("lacks DurableStorage.reloadKeys");
        }
    }

    @Test
    void a_storage_that_declares_no_keys_needs_no_method_that_rewrites_data() {
        try (var node = node(without("(?!encryption|reloadKeys).*", new MemoryStorage()))
                .start()) {
            assertThat(node.finishKeyRotation(Cluster.LONG).join().isRotationFinished())
                    .isTrue();
        }
    }

    @Test
    void the_status_claims_nothing_that_the_storage_has_not_reported() {
        try (var node = node(without(ALL, new MemoryStorage())).start()) {
            node.propose(1L).join();
            node.snapshot().join();

            var status = StatusText.read(StatusText.write(node.status()));
            assertThat(status.security().encryption().isRotationFinished()).isFalse();
            assertThat(status.security().problems()).isEmpty();
            assertThat(status.storage().readsPastCache()).isFalse();
            assertThat(status.storage().disk().reason()).startsWith("unknown");
        }
    }

    @Test
    void the_default_does_not_claim_to_have_promoted_an_unverified_snapshot() throws StorageException {
        try (MemoryStorage disk = new MemoryStorage()) {
            disk.open(1, Bytes.utf8("cluster"));
            SnapshotStore store = without("settle", SnapshotStore.class, disk.snapshots());
            try (SnapshotStore.Writer verified = store.create(1, 5);
                    SnapshotStore.Writer unverified = store.createOnTrial(1, 6)) {
                store.settle(verified.commit());
                SnapshotStore.Id id = unverified.commit();

                assertThatThrownBy(() -> store.settle(id)).hasMessageContaining("must also implement settle");
            }
        }
    }
}
