package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.runtime.cluster.membership.FeatureLevelMonitor;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.FeatureLevels;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests clusters whose members have different application versions or limits. Once all members support a higher version
 * or limit, the leader proposes a command that raises the cluster's <i>feature levels</i> to match.
 */
@Timeout(120)
@Isolated("reads the log")
class VersionsTest {

    /**
     * A state machine that returns, for each command, the application version at which the command is executed. The
     * state is the sum of these versions.
     */
    private static final class Versions implements StateMachine<Bytes, Long> {
        private long sum;
        private boolean touched;

        @Override
        public Long apply(Context at, Bytes command) {
            touched = true;
            sum += at.version();
            return (long) at.version();
        }

        @Override
        public Snapshot snapshot() {
            long captured = sum;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            touched = true;
            sum = new DataInputStream(in).readLong();
        }
    }

    private static final Bytes COMMAND = Bytes.utf8("command");

    private final LocalNetwork network = new LocalNetwork(1);
    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    private final Map<Integer, PaxosNode<Bytes, Long>> nodes = new TreeMap<>();
    private final Map<Integer, Integer> reportedVersions =
            new ConcurrentHashMap<>(); // The cluster version that each member's listener last reported.
    private Membership members = Membership.of("1=local:1", "2=local:2", "3=local:3");
    private Limits limits = Limits.defaults();
    private volatile boolean dropsUpgrades;
    private volatile int upgradeSender; // The sender of the last dropped message that raises the feature levels.
    private Versions last = new Versions(); // The state machine of the most recent start.

    @AfterEach
    void closeAll() {
        nodes.values().forEach(PaxosNode::close);
    }

    private PaxosNode<Bytes, Long> start(int id, int version) {
        last = new Versions();
        Timing timing = Timing.defaults().withCallDeadline(Cluster.LONG);
        PaxosNode<Bytes, Long> node = PaxosNode.builder(last, Codec.bytes(), Codec.int64())
                .member(id, members)
                .storage(disks.computeIfAbsent(id, none -> new MemoryStorage()))
                .transport(watched(id))
                .timing(timing)
                .limits(limits)
                .version(version)
                .listener(new NodeListener() {
                    @Override
                    public void versionChanged(int now) {
                        reportedVersions.put(id, now);
                    }
                })
                .start();
        nodes.put(id, node);
        return node;
    }

    /**
     * Returns a transport that drops messages that raise the cluster's feature levels, as long as {@code dropsUpgrades}
     * is set. The transport records the sender of each dropped message.
     */
    private Transport watched(int id) {
        Transport transport = network.transport(id);
        return (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, given) -> {
                    if (dropsUpgrades
                            && method.getName().equals("send")
                            && FeatureLevels.raisedBy((Bytes) given[2]) != null) {
                        upgradeSender = id;
                        return true;
                    }
                    return invoke(method, transport, given);
                });
    }

    private static Object invoke(Method method, Object target, Object[] given) throws Throwable {
        try {
            return method.invoke(target, given);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private void stop(int id) {
        requireNonNull(nodes.remove(id)).close();
        reportedVersions.remove(id);
    }

    private PaxosNode<Bytes, Long> restart(int id, int version) {
        stop(id);
        return start(id, version);
    }

    private void bootstrap(int version) {
        IntStream.rangeClosed(1, members.members().size()).forEach(id -> start(id, version));
        Cluster.awaitBootstrapped(nodes.values().toArray(PaxosNode[]::new));
    }

    private long versionAt(int id) {
        return requireNonNull(nodes.get(id)).propose(COMMAND).join();
    }

    private void awaitVersion(int version) {
        Cluster.await(() ->
                nodes.keySet().stream().allMatch(id -> Integer.valueOf(version).equals(reportedVersions.get(id))));
    }

    @Test
    void a_member_logs_once_per_start_that_it_serves_and_its_levels_only_after_an_upgrade() {
        try (Warnings serving = new Warnings("dev.multipaxos.runtime.node.ServingLog", Level.INFO);
                Warnings levels = new Warnings(FeatureLevelMonitor.class.getName(), Level.INFO)) {
            bootstrap(1);
            awaitVersion(1);
            Cluster.await(() -> serving.lines().size() >= 3);
            restart(3, 1);
            assertThat(versionAt(3)).isOne();
            awaitVersion(1);
            Cluster.await(() -> serving.lines().size() >= 4);

            assertThat(levels.lines()).isEmpty();
            assertThat(serving.lines())
                    .containsExactlyInAnyOrder(
                            "node 1 serves at local:1",
                            "node 2 serves at local:2",
                            "node 3 serves at local:3",
                            "node 3 serves at local:3");

            List.of(1, 2, 3).forEach(id -> restart(id, 2));
            awaitVersion(2);

            assertThat(levels.lines()).hasSize(3).allMatch(line -> line.contains("every member has version 2 of"));

            try (PaxosNode<Bytes, Long> joiner = PaxosNode.builder(new Versions(), Codec.bytes(), Codec.int64())
                    .join(new Member(4, "local:4"), "local:1")
                    .storage(new MemoryStorage())
                    .transport(network.transport(4))
                    .version(2)
                    .start()) {
                assertThat(joiner.propose(COMMAND, Cluster.LONG).join()).isEqualTo(2);
                serving.await("node 4 serves");
            }
            assertThat(levels.lines()).hasSize(3);
        }
    }

    /** Only the leader has voted for the command that raises the cluster's version, so that command is not chosen. */
    @Test
    void an_upgrade_that_only_the_leader_has_accepted_does_not_prevent_a_rollback_of_the_others() {
        bootstrap(0);
        assertThat(versionAt(1)).isZero();
        dropsUpgrades = true;
        restart(1, 1);
        restart(2, 1);
        restart(3, 1);
        Cluster.await(() -> upgradeSender != 0);
        int leader = upgradeSender;
        MemoryStorage disk = requireNonNull(disks.get(leader));
        // Wait until the leader has marked its disk so that earlier library versions cannot open it.
        Cluster.await(() -> !disk.required().equals(Bytes.EMPTY));

        // The leader closes last. It would otherwise transfer its leadership, and the successor would adopt its vote.
        List.of(leader % 3 + 1, (leader + 1) % 3 + 1, leader).forEach(this::stop);
        dropsUpgrades = false;
        start(leader, 1);
        start(leader % 3 + 1, 0);
        start((leader + 1) % 3 + 1, 0);

        assertThat(versionAt(leader % 3 + 1)).isZero();
        assertThat(versionAt((leader + 1) % 3 + 1)).isZero();
    }

    @Test
    void the_cluster_version_rises_when_the_last_member_is_upgraded() {
        bootstrap(0);
        assertThat(versionAt(1)).isZero();
        restart(1, 1);
        restart(2, 2);
        assertThat(versionAt(2)).isZero();
        assertThat(versionAt(3)).isZero();

        restart(3, 1);

        awaitVersion(1);
        assertThat(versionAt(1)).isEqualTo(1);
        assertThat(versionAt(3)).isEqualTo(1);

        restart(1, 2);
        restart(3, 2);
        awaitVersion(2);
        assertThat(versionAt(2)).isEqualTo(2);
    }

    @Test
    void members_can_roll_back_until_all_of_them_are_upgraded() {
        bootstrap(1);
        awaitVersion(1);
        restart(1, 2);
        restart(2, 2);
        assertThat(versionAt(1)).isEqualTo(1);

        restart(1, 1);
        restart(2, 1);

        assertThat(versionAt(2)).isEqualTo(1);
    }

    @Test
    void a_member_that_is_rolled_back_below_the_cluster_version_fails_to_start_and_reports_why() {
        bootstrap(3);
        awaitVersion(3);
        assertThat(versionAt(2)).isEqualTo(3);
        stop(2);

        assertThatThrownBy(() -> start(2, 2))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining(
                        "node 2 runs version 2 of the application, but the cluster has moved to version 3: "
                                + "start it with version 3 or a later one");
        assertThat(last.touched).isFalse();

        start(2, 3);
        awaitVersion(3);
        assertThat(versionAt(2)).isEqualTo(3);
    }

    @Test
    void the_cluster_version_is_stored_in_snapshots() {
        bootstrap(1);
        awaitVersion(1);
        assertThat(versionAt(1)).isEqualTo(1);
        assertThat(requireNonNull(nodes.get(1)).snapshot().join()).isPositive();
        stop(1);

        start(1, 2);
        awaitVersion(1);
        assertThat(last.sum).isEqualTo(1);
        assertThat(requireNonNull(nodes.get(1)).status().membership().version()).isEqualTo(1);
        assertThat(requireNonNull(nodes.get(1)).status().membership().ownVersion())
                .isEqualTo(2);
    }

    @Test
    void larger_commands_are_accepted_when_every_member_has_the_larger_limit() {
        bootstrap(0);
        Bytes large = Bytes.wrap(new byte[2 << 20]);
        assertThatThrownBy(() -> requireNonNull(nodes.get(1)).propose(large))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("start all members with a larger limit");

        limits = Limits.defaults().withValueBytes(3 << 20).withFrameBytes(8 << 20);
        restart(1, 0);
        restart(2, 0);
        assertThatThrownBy(() -> requireNonNull(nodes.get(1)).propose(large).join())
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("the limit is 1048576 until all members run with Limits.valueBytes 3145728");

        assertThat(requireNonNull(nodes.get(2)).status().membership().valueBytes())
                .isEqualTo(1 << 20);

        restart(3, 0);
        Cluster.await(() -> nodes.values().stream().allMatch(node -> isAccepted(node, large)));

        assertThat(requireNonNull(nodes.get(2)).status().membership().valueBytes())
                .isEqualTo(3 << 20);

        stop(1);
        limits = Limits.defaults();
        assertThatThrownBy(() -> start(1, 0))
                .hasMessageContaining("Limits.valueBytes as set at bootstrap, but the cluster has moved to 3145728");
    }

    private static boolean isAccepted(PaxosNode<Bytes, Long> node, Bytes command) {
        try {
            return node.propose(command).join() == 0;
        } catch (CompletionException e) {
            assertThat(e).hasCauseInstanceOf(PaxosException.NotExecuted.class);
            return false;
        }
    }

    @Test
    void a_single_member_accepts_larger_commands_immediately() {
        members = Membership.of("1=local:1");
        bootstrap(0);
        assertThat(versionAt(1)).isZero();
        stop(1);

        limits = Limits.defaults().withValueBytes(3 << 20);
        PaxosNode<Bytes, Long> node = start(1, 7);

        assertThat(node.propose(Bytes.wrap(new byte[2 << 20])).join()).isEqualTo(7);
    }
}
