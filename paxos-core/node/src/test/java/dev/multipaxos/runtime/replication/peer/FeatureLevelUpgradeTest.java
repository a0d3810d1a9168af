package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.SteppedLoop;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class FeatureLevelUpgradeTest {

    private static final BootstrapConfig FOUNDING = new BootstrapConfig(
            1,
            1_024,
            1 << 20,
            4 << 20,
            "majority",
            2,
            2,
            List.of(new InitialMember(1, "a:1"), new InitialMember(2, "b:2"), new InitialMember(3, "c:3")));

    /** The lowest level of a peer. Such a peer keeps the cluster below the standard level. */
    private static final int OLDEST = 12;

    private final Set<Integer> connected = new TreeSet<>();
    private boolean usesEvents;
    private final Handshake handshake = Handshakes.of(identity(1, 1, new FeatureLevels(OLDEST, 2, 0, 0)));
    private final ClusterFeatureLevels agreed =
            new ClusterFeatureLevels(1, new FeatureLevels(1, 9, 64 << 20, 128 << 20));

    private final SteppedLoop loop = new SteppedLoop();

    private static NodeIdentity identity(int node, long life, FeatureLevels levels) {
        return NodeIdentity.of(node, FOUNDING, BootstrapConfigCodec.encode(FOUNDING), node, life, life)
                .reading(levels);
    }

    private FeatureLevelUpgrade featureLevelUpgrade(FeatureLevels own) {
        return withEvents(
                usesEvents,
                new FeatureLevelUpgrade(
                        identity(1, 1, own),
                        64 << 10,
                        260 << 10,
                        agreed,
                        handshake,
                        () -> Set.copyOf(connected),
                        loop.deadlines()));
    }

    private FeatureLevelUpgrade upgradeOf(NodeIdentity identity, ClusterFeatureLevels known, boolean events) {
        return withEvents(
                events,
                new FeatureLevelUpgrade(
                        identity, 1, 1, known, handshake, () -> Set.copyOf(connected), loop.deadlines()));
    }

    private static FeatureLevelUpgrade withEvents(boolean events, FeatureLevelUpgrade upgrade) {
        if (events) {
            upgrade.want(Feature.EVENTS);
        }
        return upgrade;
    }

    private void connectPeer(int node, long life, FeatureLevels levels) {
        Bytes hello = HelloCodec.encode(identity(node, life, levels).hello(1, 0, 0, 0));
        assertThat(handshake.judge(node, "", hello).node()).isEqualTo(node);
        connected.add(node);
    }

    private FeatureLevels next(FeatureLevelUpgrade featureLevelUpgrade) {
        loop.passActively(0);
        FeatureLevels raised = FeatureLevels.raisedBy(featureLevelUpgrade.next());
        return raised == null ? FeatureLevels.NONE : raised;
    }

    @Test
    void the_version_is_raised_to_the_highest_that_all_members_support_once_all_are_connected() {
        FeatureLevelUpgrade featureLevelUpgrade = featureLevelUpgrade(new FeatureLevels(OLDEST, 3, 0, 0));
        connectPeer(2, 1, new FeatureLevels(OLDEST, 2, 0, 0));
        assertThat(next(featureLevelUpgrade)).isEqualTo(FeatureLevels.NONE);
        connectPeer(3, 1, new FeatureLevels(OLDEST, 4, 0, 0));
        connected.remove(2);
        assertThat(next(featureLevelUpgrade)).isEqualTo(FeatureLevels.NONE);
        connected.add(2);

        assertThat(next(featureLevelUpgrade)).isEqualTo(new FeatureLevels(1, 2, 0, 0));
        assertThat(next(featureLevelUpgrade)).as("already proposed").isEqualTo(FeatureLevels.NONE);

        featureLevelUpgrade.leaderChanged();
        assertThat(next(featureLevelUpgrade)).isEqualTo(new FeatureLevels(1, 2, 0, 0));
    }

    @Test
    void level_14_is_raised_once_all_members_support_it_and_enables_neither_timers_nor_order() {
        FeatureLevels own = new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0);
        FeatureLevelUpgrade upgrade = featureLevelUpgrade(own);
        connectPeer(2, 1, own);
        assertThat(next(upgrade)).as("nothing is known of node 3").isEqualTo(FeatureLevels.NONE);
        connectPeer(3, 1, new FeatureLevels(OLDEST, 0, 0, 0));
        assertThat(next(upgrade)).as("node 3 supports only level 12").isEqualTo(FeatureLevels.NONE);
        connectPeer(3, 2, own);

        assertThat(next(upgrade)).isEqualTo(new FeatureLevels(14, 0, 0, 0, 1));
    }

    @Test
    void a_member_of_level_13_keeps_the_cluster_at_that_level_until_it_is_upgraded() {
        FeatureLevels own = new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0);
        FeatureLevelUpgrade upgrade = featureLevelUpgrade(own);
        connectPeer(2, 1, own);
        connectPeer(3, 1, new FeatureLevels(13, 0, 0, 0));
        assertThat(next(upgrade)).isEqualTo(new FeatureLevels(13, 0, 0, 0, 1));
        connected.remove(3);
        assertThat(next(upgrade)).as("node 3 is offline").isEqualTo(FeatureLevels.NONE);
        connectPeer(3, 2, own);

        assertThat(next(upgrade)).isEqualTo(new FeatureLevels(14, 0, 0, 0, 1));
    }

    @Test
    void an_offline_member_that_announced_level_14_holds_back_only_the_version_and_the_limits() {
        FeatureLevels own = new FeatureLevels(FeatureLevels.KNOWN, 2, 16 << 20, 64 << 20);
        connectPeer(2, 1, own);
        connectPeer(3, 1, own);
        connected.remove(3);

        assertThat(next(featureLevelUpgrade(own))).isEqualTo(new FeatureLevels(14, 0, 0, 0, 1));
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "2, 1"})
    void an_offline_member_is_logged_only_if_it_holds_something_back(int version, int expectedLines) {
        FeatureLevels own = new FeatureLevels(FeatureLevels.KNOWN, version, 0, 0);
        connectPeer(2, 1, own);
        connectPeer(3, 1, own);
        connected.remove(3);
        Logger backend = (Logger) LoggerFactory.getLogger(FeatureLevelUpgrade.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        backend.addAppender(lines);
        backend.setLevel(Level.INFO);
        try {
            assertThat(next(featureLevelUpgrade(own))).isEqualTo(new FeatureLevels(14, 0, 0, 0, 1));
        } finally {
            backend.setLevel(null);
            backend.detachAppender(lines);
        }

        assertThat(lines.list).hasSize(expectedLines);
    }

    @Test
    void a_member_that_has_been_offline_since_the_start_is_not_reported_to_run_an_old_library() {
        handshake.pinned(new KnownStorage(0, 3, 3).peerStorageRecord());
        handshake.require(FeatureLevels.STANDARD);

        assertThat(handshake.lack(3)).isEmpty();
    }

    @Test
    void a_new_group_enables_timers_without_a_member_that_the_leader_has_met_only_before_its_restart() {
        FeatureLevels own = new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0);
        usesEvents = true;
        FeatureLevelUpgrade upgrade = featureLevelUpgrade(own);
        upgrade.observe(() -> InstanceId.PENDING, () -> true);
        handshake.pinned(new KnownStorage(0, 3, 3).peerStorageRecord());
        connectPeer(2, 1, own);

        assertThat(next(upgrade).covers(FeatureLevels.EVENTS)).isTrue();
    }

    @Test
    void no_upgrade_is_proposed_if_none_is_needed() {
        connectPeer(2, 1, new FeatureLevels(OLDEST, 0, 0, 0));
        connectPeer(3, 1, new FeatureLevels(OLDEST, 0, 0, 0));
        assertThat(next(featureLevelUpgrade(new FeatureLevels(OLDEST, 0, 0, 0))))
                .isEqualTo(FeatureLevels.NONE);
    }

    @Test
    void timers_are_enabled_once_the_leader_uses_them_and_all_members_run_the_leaders_versions() {
        ClusterFeatureLevels known = new ClusterFeatureLevels(1, new FeatureLevels(FeatureLevels.KNOWN, 9, 0, 0));
        FeatureLevels own = new FeatureLevels(FeatureLevels.KNOWN, 3, 0, 0);
        FeatureLevelUpgrade idle = upgradeOf(identity(1, 1, own), known, false);
        FeatureLevelUpgrade featureLevelUpgrade = upgradeOf(identity(1, 1, own), known, true);
        connectPeer(2, 1, own);
        connectPeer(3, 2, new FeatureLevels(FeatureLevels.KNOWN, 2, 0, 0));
        assertThat(next(featureLevelUpgrade))
                .as("the application on node 3 may not support timers")
                .isEqualTo(new FeatureLevels(14, 2, 0, 0, 1));
        connectPeer(3, 3, own);
        assertThat(next(idle)).as("this leader does not use timers").isEqualTo(new FeatureLevels(14, 3, 0, 0, 1));
        assertThat(next(featureLevelUpgrade)).isEqualTo(new FeatureLevels(14, 3, 0, 0, FeatureLevels.EVENTS.level()));
        assertThat(next(featureLevelUpgrade)).as("already proposed").isEqualTo(FeatureLevels.NONE);
    }

    /** A request service is a state machine that handles requests outside the log. */
    @Test
    void request_services_are_enabled_once_the_leader_has_one_and_all_members_support_them() {
        ClusterFeatureLevels known = new ClusterFeatureLevels(1, FeatureLevels.SERVICES);
        known.raise("The test", FeatureLevels.EVENTS);
        FeatureLevels oldest = new FeatureLevels(OLDEST, 0, 0, 0);
        NodeIdentity own = identity(1, 1, oldest);
        FeatureLevelUpgrade idle = upgradeOf(own, known, true);
        FeatureLevelUpgrade serving = upgradeOf(own, known, false);
        serving.want(Feature.SERVICES);
        connectPeer(2, 1, oldest);
        assertThat(next(serving)).as("node 3 is offline").isEqualTo(FeatureLevels.NONE);
        connectPeer(3, 1, oldest);
        assertThat(next(idle)).as("this leader has no service").isEqualTo(FeatureLevels.NONE);

        assertThat(next(serving)).isEqualTo(FeatureLevels.SERVICES);

        assertThat(next(serving)).as("already proposed").isEqualTo(FeatureLevels.NONE);
        assertThatThrownBy(() -> new ClusterFeatureLevels(3, new FeatureLevels(7, 0, 0, 0))
                        .check("The data directory", FeatureLevels.SERVICES))
                .hasMessageContaining("the cluster has moved to level 8");
    }

    /**
     * The feature level for request services also enables timers, and timers need the same application version on all
     * members.
     */
    @Test
    void request_services_are_not_enabled_until_all_members_run_the_leaders_application_version() {
        FeatureLevels own = new FeatureLevels(OLDEST, 2, 0, 0);
        FeatureLevelUpgrade serving = featureLevelUpgrade(own);
        serving.want(Feature.SERVICES);
        connectPeer(2, 1, own);
        connectPeer(3, 1, new FeatureLevels(OLDEST, 1, 0, 0));
        assertThat(next(serving)).isEqualTo(new FeatureLevels(1, 1, 0, 0));

        connectPeer(3, 2, own);

        assertThat(next(serving)).isEqualTo(new FeatureLevels(FeatureLevels.SERVICES.level(), 2, 0, 0));
    }

    @Test
    void limits_rise_to_the_lowest_supported_values_only_if_all_messages_fit_into_the_new_frame_limit() {
        FeatureLevelUpgrade featureLevelUpgrade = featureLevelUpgrade(new FeatureLevels(OLDEST, 0, 16 << 20, 64 << 20));
        connectPeer(2, 1, new FeatureLevels(OLDEST, 0, 3 << 20, 8 << 20));
        connectPeer(3, 1, new FeatureLevels(OLDEST, 0, (8 << 20) - 4_096, 8 << 20));
        assertThat(next(featureLevelUpgrade)).isEqualTo(new FeatureLevels(1, 0, 3 << 20, 8 << 20));

        connectPeer(2, 2, new FeatureLevels(OLDEST, 0, (8 << 20) - 4_096, 8 << 20));
        assertThat(next(featureLevelUpgrade))
                .as("the frame has no headroom beyond the largest value")
                .isEqualTo(FeatureLevels.NONE);
    }

    @Test
    void a_level_upgrade_is_detected_in_accept_catch_up_and_promise_messages() {
        connectPeer(2, 1, new FeatureLevels(OLDEST, 1, 0, 0));
        connectPeer(3, 1, new FeatureLevels(OLDEST, 1, 0, 0));
        FeatureLevelUpgrade featureLevelUpgrade = featureLevelUpgrade(new FeatureLevels(OLDEST, 1, 0, 0));
        Value value = new Value.Batch(0, featureLevelUpgrade.next());
        FeatureLevels raised = new FeatureLevels(1, 1, 0, 0);
        Ballot ballot = new Ballot(1, 1);

        assertThat(FeatureLevelUpgrade.raisedBy(new Message.Accept(ballot, 1, value, 0)))
                .isEqualTo(raised);
        assertThat(FeatureLevelUpgrade.raisedBy(new Message.CatchUpReply(1, List.of(Value.NO_OP, value), 2)))
                .isEqualTo(raised);
        assertThat(FeatureLevelUpgrade.raisedBy(new Message.Promise(
                        ballot, 1, 1, 1, List.of(new Message.Entry(1, ballot, value, false)), 0, 0)))
                .isEqualTo(raised);
        assertThat(FeatureLevelUpgrade.raisedBy(new Message.Accept(ballot, 1, Value.NO_OP, 0)))
                .isNull();
    }

    /** Headroom is the amount by which the frame size limit exceeds the value size limit. */
    @Test
    void identical_limits_on_all_members_need_no_frame_headroom() {
        FeatureLevels tight = new FeatureLevels(OLDEST, 0, (8 << 20) - 4_096, 8 << 20);
        connectPeer(2, 1, tight);
        connectPeer(3, 1, tight);
        assertThat(next(featureLevelUpgrade(tight))).isEqualTo(tight.asRaised());
    }

    @Test
    void a_frame_with_exactly_the_required_headroom_is_sufficient() {
        FeatureLevels lowest = new FeatureLevels(OLDEST, 0, (8 << 20) - (260 << 10), 8 << 20);
        connectPeer(2, 1, lowest);
        connectPeer(3, 1, lowest);
        assertThat(next(featureLevelUpgrade(new FeatureLevels(OLDEST, 0, 16 << 20, 64 << 20))))
                .isEqualTo(lowest.asRaised());
    }
}
