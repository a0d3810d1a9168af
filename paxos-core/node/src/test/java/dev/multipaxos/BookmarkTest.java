package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BookmarkTest {

    /**
     * A bookmark records the last slot that a caller has seen, and that slot's group. Once it is used with a second
     * group, its slot counts as unknown.
     */
    @Test
    void a_bookmark_that_is_used_with_two_groups_has_no_known_slot() {
        Bookmark seen = new Bookmark();
        seen.inGroup(7).raise(12);
        seen.inGroup(7).raise(9);
        assertThat(seen.token()).isEqualTo("7.12");

        seen.inGroup(8).raise(3);
        assertThat(Bookmark.parse(seen.token()).slot()).isEqualTo(Long.MAX_VALUE);
    }

    /**
     * A read from group 7 must reflect a bookmark, which is given in its text form {@code group.slot}. The read can be
     * local only if the bookmark is empty or holds a known slot of group 7.
     */
    @ParameterizedTest
    @CsvSource({
        "0.0, LOCAL, 0",
        "7.12, LOCAL, 12",
        "0.12, QUORUM, 12",
        "6.12, QUORUM, 0",
        "8.0, QUORUM, 0",
        "7.9223372036854775807, QUORUM, 0"
    })
    void a_read_from_group_7_needs_a_majority_unless_the_slot_is_from_that_group(
            String token, Consistency consistency, long slot) {
        Freshness needed = Freshness.after(Bookmark.parse(token)).inGroup(7);

        assertThat(needed.consistency()).isEqualTo(consistency);
        assertThat(needed.afterSlot()).isEqualTo(slot);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "12", "7.", "-7.12", "7.-12", "7.12.1", "7.x", "2147483648.1", "7.9223372036854775808"})
    void a_malformed_token_is_rejected(String token) {
        assertThatThrownBy(() -> Bookmark.parse(token))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("not a bookmark token");
    }
}
