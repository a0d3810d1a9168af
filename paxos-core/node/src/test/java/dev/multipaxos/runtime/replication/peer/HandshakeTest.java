package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.Hello.Cause;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeTest {

    private static final List<InitialMember> MEMBERS =
            List.of(new InitialMember(1, "a:1"), new InitialMember(2, "b:2"), new InitialMember(3, "c:3"));
    private static final BootstrapConfig FOUNDING =
            new BootstrapConfig(1, 1_024, 1 << 20, 4 << 20, "majority", 2, 2, MEMBERS);

    private static final long CLUSTER = BootstrapConfigCodec.clusterId(BootstrapConfigCodec.encode(FOUNDING));

    private final Handshake handshake = Handshakes.of(identity(1, FOUNDING, 0xa1));

    private static NodeIdentity identity(int node, BootstrapConfig founding, long storageId) {
        return NodeIdentity.of(node, founding, BootstrapConfigCodec.encode(founding), storageId, 1, 1);
    }

    private Verdict judge(int dialled, Hello hello) {
        return handshake.judge(dialled, "10.0.0.7:5000", HelloCodec.encode(hello));
    }

    private static Hello.Member hello(int from, BootstrapConfig founding, long storageId) {
        return identity(from, founding, storageId).hello(1, 0, 0, 0);
    }

    private void assertRefused(Verdict verdict, String... parts) {
        assertThat(verdict.refusal()).contains("node 1 refuses 10.0.0.7:5000: ").contains(parts);
    }

    @Test
    void a_member_is_admitted_and_its_frames_are_accepted_once_its_storage_id_is_durable() {
        assertThat(judge(2, hello(2, FOUNDING, 0xb2))).isEqualTo(Verdict.peer(2));
        Envelope envelope = identity(2, FOUNDING, 0xb2).envelope(1, 0);
        assertThat(handshake.awaitsDisk(2)).isTrue();
        assertThat(handshake.problem(2, envelope)).contains("not durably recorded on this node yet");
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        assertThat(handshake.awaitsDisk(2)).isFalse();
        assertThat(handshake.problem(2, envelope)).isNull();
    }

    @Test
    void a_frame_must_match_the_identity_of_its_connection() {
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        NodeIdentity two = identity(2, FOUNDING, 0xb2);
        assertThat(handshake.problem(3, two.envelope(1, 0))).isEqualTo("it names node 2 as its sender");
        assertThat(handshake.problem(2, two.envelope(3, 0))).isEqualTo("it is for node 3");
        assertThat(handshake.problem(2, identity(2, FOUNDING, 0xff).envelope(1, 0)))
                .contains("it carries storage id ff");
        assertThat(handshake.problem(2, new Envelope(99, 1, 2, 1, 0xb2, 1, 0))).contains("of cluster 63");
    }

    @Test
    void a_member_with_a_replaced_storage_is_refused_with_both_storage_ids() {
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        assertRefused(
                judge(0, hello(2, FOUNDING, 0xff)),
                "storage ff",
                "known here by storage id b2",
                "it has lost its data",
                "Start it with its original directory");
        assertThat(judge(0, hello(2, FOUNDING, 0xb2))).isEqualTo(Verdict.peer(2));
    }

    /**
     * Checks a handshake from a given incarnation of node 2. An incarnation is one run of the node, and the boot count
     * numbers the runs.
     */
    private Verdict judgeIncarnation(long bootCount, long position) {
        return judgeIncarnation(bootCount, bootCount, position);
    }

    private Verdict judgeIncarnation(long bootCount, long lifeId, long position) {
        NodeIdentity two = NodeIdentity.of(2, FOUNDING, BootstrapConfigCodec.encode(FOUNDING), 0xb2, bootCount, lifeId);
        return judge(0, two.hello(1, position, 0, 0));
    }

    private void seen(long position) {
        assertThat(handshake.problem(2, identity(2, FOUNDING, 0xb2).envelope(1, position)))
                .isNull();
    }

    @Test
    void a_peer_that_restarts_with_a_lower_journal_position_is_refused_as_a_stale_copy() {
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        seen(5_000);
        assertRefused(judgeIncarnation(2, 4_999), "old copy of storage b2", "position 5000", "now ends at 4999");
        assertThat(judgeIncarnation(2, 5_000)).isEqualTo(Verdict.peer(2));
        assertRefused(judgeIncarnation(1, 9_000), "its boot count 2, but its boot count is now 1");
        // Every handshake of this incarnation must report at least position 5,000.
        assertRefused(judgeIncarnation(2, 4_000), "position 5000");
    }

    @Test
    void a_second_incarnation_with_the_same_boot_count_is_refused_as_a_copy() {
        assertThat(judgeIncarnation(2, 77, 5_000)).isEqualTo(Verdict.peer(2));
        assertThat(judgeIncarnation(2, 77, 6_000)).isEqualTo(Verdict.peer(2));
        assertRefused(judgeIncarnation(2, 78, 6_000), "old copy", "a different run with boot count 2");
        assertThat(judgeIncarnation(2, 0, 6_000))
                .as("a peer that sends no incarnation id")
                .isEqualTo(Verdict.peer(2));
    }

    @Test
    void a_handshake_older_than_the_latest_frames_of_its_incarnation_is_not_a_stale_copy() {
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 100, 0, 0, null));
        seen(5_000);
        assertThat(judgeIncarnation(1, 200)).isEqualTo(Verdict.peer(2));
        assertThat(judgeIncarnation(3, 5_000)).isEqualTo(Verdict.peer(2));
        seen(8_000); // A late frame of an earlier incarnation does not affect the check.
        assertThat(judgeIncarnation(3, 5_000)).isEqualTo(Verdict.peer(2));
    }

    @Test
    void the_recorded_boot_count_and_position_of_a_peer_are_enforced_after_a_restart() {
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 7, 6_000, 0, 0, null));
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 6, 5_000, 0, 0, null));
        assertRefused(judgeIncarnation(6, 9_000), "its boot count 7");
        assertRefused(judgeIncarnation(8, 5_999), "position 6000");
        // The starting position of this incarnation is no longer known.
        assertThat(judgeIncarnation(7, 10)).isEqualTo(Verdict.peer(2));
        assertThat(judgeIncarnation(7, 20)).isEqualTo(Verdict.peer(2));
        assertRefused(judgeIncarnation(7, 78, 20), "a different run with boot count 7");
    }

    @Test
    void a_peer_record_is_written_once_per_new_incarnation_or_large_journal_advance() {
        judge(0, hello(2, FOUNDING, 0xb2));
        assertThat(handshake.recordToPersist(2))
                .isEqualTo(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null).in(CLUSTER));
        assertThat(handshake.recordToPersist(2)).isNull();
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        seen(KnownStorage.NOTED_EVERY_BYTES - 1);
        assertThat(handshake.recordToPersist(2)).isNull();
        seen(KnownStorage.NOTED_EVERY_BYTES);
        assertThat(handshake.recordToPersist(2))
                .isEqualTo(new PeerStorageRecord(2, 0xb2, 1, KnownStorage.NOTED_EVERY_BYTES, 0, 0, null).in(CLUSTER));
        assertThat(handshake.recordToPersist(2)).isNull();
        judgeIncarnation(2, KnownStorage.NOTED_EVERY_BYTES);
        assertThat(handshake.recordToPersist(2))
                .isEqualTo(new PeerStorageRecord(2, 0xb2, 2, KnownStorage.NOTED_EVERY_BYTES, 0, 0, null).in(CLUSTER));
        assertThat(handshake.recordToPersist(3)).isNull();
    }

    @Test
    void a_permanent_refusal_applies_only_to_the_storage_id_that_it_specifies() {
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        Verdict verdict = judge(0, hello(2, FOUNDING, 0xff));
        Hello.Refusal heard = Handshakes.of(identity(2, FOUNDING, 0xff)).exclusion(verdict.answer());
        assertThat(heard)
                .isEqualTo(new Hello.Refusal(
                        1,
                        String.valueOf(verdict.refusal()),
                        new Hello.Exclusion(
                                Cause.ANOTHER_STORAGE,
                                identity(1, FOUNDING, 0xa1).cluster(),
                                2,
                                0xff,
                                1)));
        assertThat(Handshakes.of(identity(2, FOUNDING, 0xb2)).exclusion(verdict.answer()))
                .isNull();
        assertThat(Handshakes.of(identity(3, FOUNDING, 0xff)).exclusion(verdict.answer()))
                .isNull();
        assertThat(handshake.exclusion(HelloCodec.encode(new Hello.Refusal(1, "another time", null))))
                .isNull();
        assertThat(handshake.exclusion(HelloCodec.encode(hello(2, FOUNDING, 0xb2))))
                .isNull();
        assertThat(handshake.exclusion(Bytes.utf8("GET / HTTP/1.1"))).isNull();
        assertThat(judge(0, hello(9, FOUNDING, 0xb2)).answer()).isEqualTo(Bytes.EMPTY);
    }

    @Test
    void a_different_bootstrap_configuration_is_refused_and_the_error_lists_the_differences() {
        BootstrapConfig other = new BootstrapConfig(1, 512, 1 << 20, 4 << 20, "majority", 2, 2, MEMBERS);
        assertRefused(
                judge(0, hello(2, other, 0xb2)),
                "bootstrapped differently",
                "Limits.alpha 512 at node 2, 1024 at node 1");
    }

    @Test
    void a_bootstrap_mismatch_lists_each_difference_and_shows_the_values_of_both_nodes() {
        List<InitialMember> moved =
                List.of(new InitialMember(1, "a:1"), new InitialMember(2, "b:22"), new InitialMember(4, "d:4"));
        BootstrapConfig other = new BootstrapConfig(1, 1_024, 1 << 20, 4 << 20, "flexible", 3, 1, moved);
        assertRefused(
                judge(0, hello(2, other, 0xb2)),
                "quorums 3 (phase 1) and 1 (phase 2) at node 2, majority at node 1; member 2 b:22 at node 2, b:2 at node 1; "
                        + "member 3 none at node 2, c:3 at node 1; member 4 d:4 at node 2, none at node 1. ");
    }

    @Test
    void addresses_that_an_earlier_version_stored_in_another_spelling_are_reported_with_advice() {
        BootstrapConfig other = new BootstrapConfig(
                1,
                1_024,
                1 << 20,
                4 << 20,
                "majority",
                2,
                2,
                List.of(new InitialMember(1, "A:1"), MEMBERS.get(1), MEMBERS.get(2)));
        assertRefused(
                judge(0, hello(2, other, 0xb2)),
                "member 1 A:1 at node 2, a:1 at node 1. The two are equivalent",
                "addresses in lower case",
                "start the member once");
    }

    @Test
    void a_peer_record_from_another_cluster_is_ignored() {
        handshake.pinned(new PeerStorageRecord(2, 0xff, 9, 9_000, 0, 0, null).in(CLUSTER + 1));
        assertThat(judge(0, hello(2, FOUNDING, 0xb2))).isEqualTo(Verdict.peer(2));
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null).in(CLUSTER));
        assertRefused(judge(0, hello(2, FOUNDING, 0xff)), "known here by storage id b2");
    }

    @Test
    void a_peer_with_the_local_node_id_is_refused_as_a_duplicate() {
        assertRefused(judge(0, hello(1, FOUNDING, 0xb2)), "duplicate node id", "storage b2", "storage a1");
    }

    @Test
    void a_node_that_reaches_itself_at_the_replaced_members_address_is_not_reported_as_a_duplicate() {
        assertRefused(
                judge(0, identity(1, FOUNDING, 0xa1).hello(3, 0, 0, 0)),
                "node 1 reached itself at the address of node 3",
                "expected while node 1 replaces node 3");
    }

    @Test
    void a_handshake_for_the_previous_member_at_this_address_mentions_replacement() {
        assertRefused(judge(0, identity(2, FOUNDING, 0xb2).hello(3, 0, 0, 0)), "expected while node 1 replaces node 3");
    }

    @Test
    void a_non_member_is_admitted() {
        assertThat(judge(0, identity(9, FOUNDING, 0xb2).hello(1, 0, 0, 0))).isEqualTo(Verdict.peer(9));
    }

    @Test
    void a_library_that_is_too_old_is_refused_with_advice_although_the_cluster_requires_nothing() {
        for (int level : List.of(0, 6, 11)) {
            assertRefused(
                    handshake.judge(2, "10.0.0.7:5000", encodedHello(2, 0xb2, 1, new FeatureLevels(level, 0, 0, 0))),
                    "node 2 runs a library of feature level " + level,
                    "Stop all members, and start them with this version");
        }
        assertThat(handshake.hasAnnounced(2)).isFalse();
    }

    @Test
    void the_membership_in_the_log_determines_storage_ids_and_removed_members() {
        Register founded = Register.founded(Configuration.majority(1, 2, 3));
        Configuration members = new Configuration(Quorums.majority(2), List.of(new Voter(1, 0xa1), new Voter(4, 0xd4)));
        assertThat(judge(0, hello(4, FOUNDING, 0xd5))).as("before").isEqualTo(Verdict.peer(4));
        Register changed = founded.after(9, new Value.Reconfigure(7, 0, members));
        handshake.follow(changed);
        assertRefused(judge(0, hello(4, FOUNDING, 0xd5)), "has storage d5, but is known here by storage id d4");
        assertThat(judge(0, hello(4, FOUNDING, 0xd4))).isEqualTo(Verdict.peer(4));
        assertThat(judge(0, hello(3, FOUNDING, 0xc3)))
                .as("the removed member is needed until the change is settled")
                .isEqualTo(Verdict.peer(3));

        handshake.follow(changed.after(19, new Value.Settled(9)));
        Verdict removed = judge(0, hello(3, FOUNDING, 0xc3));
        assertRefused(removed, "node 3 was removed", "directory can be deleted");
        Hello.Refusal heard = Handshakes.of(identity(3, FOUNDING, 0xc3)).exclusion(removed.answer());
        assertThat(heard).isNotNull();
    }

    @Test
    void a_handshake_from_or_for_the_wrong_node_is_refused() {
        assertRefused(judge(3, hello(2, FOUNDING, 0xb2)), "expected node 3 at this address, but node 2 responded");
        assertRefused(
                judge(0, identity(2, FOUNDING, 0xb2).hello(3, 0, 0, 0)),
                "its handshake is addressed to node 3",
                "this is node 1");
    }

    private static final FeatureLevels OLDEST = new FeatureLevels(12, 0, 0, 0);

    private static Bytes encodedHello(int node, long storage, long life, FeatureLevels levels) {
        NodeIdentity identity = NodeIdentity.of(
                        node, FOUNDING, BootstrapConfigCodec.encode(FOUNDING), storage, life, life)
                .reading(levels);
        return HelloCodec.encode(identity.hello(1, 0, 0, 0));
    }

    @Test
    void a_peer_below_the_cluster_feature_level_is_refused_and_the_error_states_the_required_version() {
        handshake.require(new FeatureLevels(13, 3, 0, 0));

        assertThat(handshake.judge(2, "two", encodedHello(2, 0xb2, 1, OLDEST)).refusal())
                .contains(
                        "node 2 runs version 0 of the application, but the cluster has moved to version 3: start it with version 3 or a later one")
                .contains(
                        "it runs a version of the library that supports level 12, but the cluster has moved to level 13");
        assertThat(handshake
                        .judge(2, "two", encodedHello(2, 0xb2, 2, new FeatureLevels(13, 2, 0, 0)))
                        .refusal())
                .contains("node 2 runs version 2 of the application");
        assertThat(handshake
                        .judge(2, "two", encodedHello(2, 0xb2, 3, new FeatureLevels(13, 4, 0, 0)))
                        .node())
                .isEqualTo(2);
        assertThat(handshake.levels(2)).isEqualTo(new FeatureLevels(13, 4, 0, 0));
    }

    @Test
    void an_earlier_library_version_is_admitted_until_the_cluster_requires_a_later_one() {
        assertThat(handshake.judge(2, "two", encodedHello(2, 0xb2, 1, OLDEST)).node())
                .isEqualTo(2);
        assertThat(handshake.isLagging(2)).isFalse();
        assertThat(handshake.mayRequire(new FeatureLevels(1, 1, 0, 0))).isFalse();
        assertThat(handshake.isLagging(2)).as("the required level is unchanged").isFalse();
        assertThat(handshake.judge(2, "two", encodedHello(2, 0xb2, 1, OLDEST)).node())
                .isEqualTo(2);

        // The log raises the feature level anyway, as if the peer had been downgraded at that moment.
        handshake.require(new FeatureLevels(1, 1, 0, 0));

        assertThat(handshake.isLagging(2)).isTrue();
        assertThat(handshake.judge(2, "two", encodedHello(2, 0xb2, 1, OLDEST)).refusal())
                .isNotNull();
    }

    @Test
    void an_outdated_non_member_does_not_block_a_feature_level_upgrade() {
        FeatureLevels later = new FeatureLevels(FeatureLevels.KNOWN, 2, 0, 0);
        handshake.judge(2, "two", encodedHello(2, 0xb2, 1, later));
        handshake.judge(0, "four", encodedHello(4, 0xb4, 1, new FeatureLevels(FeatureLevels.KNOWN, 1, 0, 0)));

        assertThat(handshake.mayRequire(later)).isTrue();
        assertThat(handshake.isLagging(4)).isTrue();
        assertThat(handshake.lack(4))
                .startsWith("node 4 runs version 1 of the application, but the cluster has moved to version 2");
        assertThat(handshake.lack(2)).isEmpty();

        handshake.judge(0, "four", encodedHello(4, 0xb4, 2, later));
        assertThat(handshake.isLagging(4)).as("node 4 was upgraded").isFalse();
    }

    @Test
    void a_member_with_a_new_storage_and_raised_limits_is_refused_as_having_lost_its_storage() {
        assertThat(judge(2, hello(2, FOUNDING, 0xb2)).node()).isEqualTo(2);
        BootstrapConfig today = new BootstrapConfig(
                FOUNDING.group(),
                FOUNDING.alpha(),
                2 * FOUNDING.valueBytesMax(),
                2 * FOUNDING.frameBytesMax(),
                FOUNDING.quorumSystem(),
                FOUNDING.phase1(),
                FOUNDING.phase2(),
                FOUNDING.members());

        Verdict verdict = judge(2, hello(2, today, 0xee));

        assertRefused(verdict, "it has lost its data");
        assertThat(Handshakes.of(identity(2, today, 0xee)).exclusion(verdict.answer()))
                .isNotNull();
    }

    /**
     * Nodes were started with the cluster's original configuration, and have bootstrapped a second cluster. Both
     * clusters have since changed their membership.
     */
    @Test
    void a_peer_with_a_different_first_membership_change_belongs_to_another_cluster() {
        Register founders = Register.founded(Configuration.majority(1, 2, 3));
        Register changed = founders.after(10, new Value.Reconfigure(0x77, 0, Configuration.majority(1, 2, 3)));
        handshake.follow(changed);
        NodeIdentity two = identity(2, FOUNDING, 0xb2);
        assertRefused(
                judge(0, two.hello(1, 0, 0x88, 0)),
                "node 2 belongs to another cluster that has the same bootstrap configuration",
                "first membership change was 88 there, and 77 here");
        assertThat(judge(0, two.hello(1, 0, 0, 0)))
                .as("the peer may be lagging")
                .isEqualTo(Verdict.peer(2));
        assertThat(judge(0, two.hello(1, 0, 0x77, 0))).isEqualTo(Verdict.peer(2));
        assertThat(handshake.hello(2, 5).firstChange()).isEqualTo(0x77);
    }

    @Test
    void an_unknown_protocol_version_is_refused_with_both_versions() {
        Hello.Member known = hello(2, FOUNDING, 0xb2);
        Hello unknown = new Hello.Member(
                7,
                known.cluster(),
                known.group(),
                known.from(),
                known.to(),
                known.storageId(),
                known.bootCount(),
                known.position(),
                known.bootstrapRecord(),
                known.incarnationId(),
                FeatureLevels.NONE,
                "",
                0,
                Contact.Kind.UNKNOWN,
                0,
                "");
        assertRefused(judge(0, unknown), "version 7", "this node speaks 1");
        assertRefused(judge(0, new Hello.Client(7, 0, 1)), "version 7", "this node speaks 1");
    }

    @Test
    void a_client_is_admitted_unless_it_expects_another_cluster_or_group() {
        long cluster = identity(1, FOUNDING, 0xa1).cluster();
        assertThat(judge(0, new Hello.Client(1, 0, 1))).isEqualTo(Verdict.client());
        assertThat(judge(0, new Hello.Client(1, cluster, 1))).isEqualTo(Verdict.client());
        assertRefused(
                judge(0, new Hello.Client(1, cluster + 1, 1)),
                "the client expects cluster",
                "started with different lists");
        assertRefused(judge(0, new Hello.Client(1, 0, 2)), "group 2", "group 1");
        assertRefused(judge(2, new Hello.Client(1, 0, 1)), "expected node 2 at this address, but a client responded");
    }

    @Test
    void a_handshake_for_another_group_or_a_malformed_one_is_refused() {
        BootstrapConfig other = new BootstrapConfig(2, 1_024, 1 << 20, 4 << 20, "majority", 2, 2, MEMBERS);
        assertRefused(judge(0, hello(2, other, 0xb2)), "group 2", "group 1");
        assertRefused(handshake.judge(0, "10.0.0.7:5000", Bytes.utf8("GET / HTTP/1.1")), "cannot be read");
    }

    @Test
    void a_removed_member_skips_the_feature_level_check_so_that_it_learns_of_its_removal() {
        handshake.judge(3, "three", encodedHello(3, 0xc3, 1, OLDEST));
        handshake.require(new FeatureLevels(1, 1, 0, 0));
        assertThat(handshake.isLagging(3)).isTrue();
        handshake.follow(Register.founded(Configuration.majority(1, 2, 3))
                .after(9, new Value.Reconfigure(7, 0, Configuration.majority(1, 2)))
                .after(19, new Value.Settled(9)));
        assertThat(handshake.isLagging(3)).isFalse();
    }
}
