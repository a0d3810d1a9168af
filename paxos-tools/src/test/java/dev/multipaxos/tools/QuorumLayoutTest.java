package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Membership;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the zones and quorums of a restored cluster. */
class QuorumLayoutTest {
    private static final Membership OLD =
            of(1, 2, 3).withZones("a=1", "b=2", "c=3").withQuorums(3, 1);

    private static Membership of(int... ids) {
        return Membership.of(
                IntStream.of(ids).mapToObj(id -> id + "=db" + id + ":1").toArray(String[]::new));
    }

    @Test
    void zones_and_quorums_are_kept_if_the_member_ids_are_unchanged() {
        assertThat(QuorumLayout.apply(of(1, 2, 3), OLD, null, null)).isEqualTo(OLD);
        assertThat(QuorumLayout.expression(OLD))
                .endsWith("\"3=db3:1\").withZones(\"a=1\", \"b=2\", \"c=3\").withQuorums(3, 1)");
    }

    @Test
    void zones_and_quorums_that_do_not_fit_the_new_members_must_be_replaced_explicitly() {
        assertThatThrownBy(() -> QuorumLayout.apply(of(4, 5, 6), OLD, null, null))
                .hasMessageContaining("--zones");
        assertThatThrownBy(() -> QuorumLayout.apply(of(1, 2), OLD, "none", null))
                .hasMessageContaining("--quorums");
        assertThat(QuorumLayout.apply(of(1, 2), OLD, "none", "majority")).isEqualTo(of(1, 2));
        assertThat(QuorumLayout.apply(of(7), OLD, null, null)).isEqualTo(of(7));
    }

    @Test
    void zones_may_be_separated_by_spaces_commas_or_semicolons() {
        Membership expected = of(4, 5, 6, 7).withZones("x=4,5", "y=6", "z=7").withQuorums(3, 1);
        for (String typed : new String[] {"x=4,5 y=6 z=7", "X = 4, 5; y=6;z=7", "x=4,5,y=6, z=7"}) {
            assertThat(QuorumLayout.apply(of(4, 5, 6, 7), OLD, typed, null))
                    .as(typed)
                    .isEqualTo(expected);
        }
    }
}
