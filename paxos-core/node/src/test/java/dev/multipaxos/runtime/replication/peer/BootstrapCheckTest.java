package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Verdict;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the comparison of two members' bootstrap configurations. */
class BootstrapCheckTest {
    private static final List<InitialMember> MEMBERS =
            List.of(new InitialMember(1, "a:1"), new InitialMember(2, "b:2"));
    private static final BootstrapConfig FOUNDING = new BootstrapConfig(1, 64, 1_000, 4_000, "majority", 2, 2, MEMBERS);

    @Test
    void limits_count_as_raised_if_neither_is_lower_and_all_other_settings_are_equal() {
        assertThat(raises(FOUNDING.withLimits(1_001, 4_000))).isTrue();
        assertThat(raises(FOUNDING.withLimits(1_000, 4_001))).isTrue();
        assertThat(raises(FOUNDING.withLimits(999, 8_000))).isFalse();
        assertThat(raises(FOUNDING.withLimits(2_000, 3_999))).isFalse();
        BootstrapConfig otherAlpha = new BootstrapConfig(1, 32, 2_000, 8_000, "majority", 2, 2, MEMBERS);
        assertThat(raises(otherAlpha)).isFalse();
    }

    private static boolean raises(BootstrapConfig other) {
        return BootstrapCheck.raisesLimits(FOUNDING, other);
    }

    @Test
    void every_differing_setting_is_reported_with_both_values() {
        BootstrapConfig.Origin past = new BootstrapConfig.Origin(0xf, 0xc, 9, 1, false, 0);
        BootstrapConfig other = new BootstrapConfig(2, 64, 2_000, 8_000, "majority", 2, 2, MEMBERS);
        assertThat(BootstrapCheck.differences(FOUNDING, "here", other.withOrigin(past), "there"))
                .contains("group 1 here, 2 there")
                .contains("Limits.valueBytes 1000 here, 2000 there")
                .contains("Limits.frameBytes 4000 here, 8000 there")
                .contains("origin none here, restored from cluster c up to slot 9");
    }

    @Test
    void a_node_of_another_cluster_with_a_known_id_is_not_refused_as_having_lost_its_storage() {
        Handshake handshake = Handshakes.of(identity(1, FOUNDING));
        handshake.pinned(new PeerStorageRecord(2, 0xb2, 1, 0, 0, 0, null));
        NodeIdentity stranger = identity(2, FOUNDING.withLimits(999, 4_000));
        Verdict verdict = handshake.judge(2, "two", HelloCodec.encode(stranger.hello(1, 0, 0, 0)));
        assertThat(verdict.refusal()).contains("bootstrapped differently").doesNotContain("earlier version");
        assertThat(verdict.answer()).as("the refusal is not permanent").isEqualTo(Bytes.EMPTY);
    }

    private static NodeIdentity identity(int node, BootstrapConfig founding) {
        return NodeIdentity.of(node, founding, BootstrapConfigCodec.encode(founding), node, 1, 1);
    }
}
