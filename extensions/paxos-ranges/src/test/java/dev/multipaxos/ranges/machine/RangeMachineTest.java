package dev.multipaxos.ranges.machine;

import static dev.multipaxos.ranges.machine.LocalRange.SECOND;
import static dev.multipaxos.ranges.machine.LocalRange.bytes;
import static dev.multipaxos.ranges.machine.LocalRange.keys;
import static dev.multipaxos.ranges.machine.LocalRange.writing;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.proto.RangesProto.Keys;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Prepare;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how a single range behaves as time passes and when it reaches its limits. The commit rules are checked
 * separately, by {@code RangeModel} in the test kit.
 */
class RangeMachineTest {

    private final LocalRange range = new LocalRange(GroupNames.FIRST);

    @Test
    void an_old_version_can_be_read_for_a_minute_and_is_then_collected() {
        long first = range.put("a", "1");
        range.put("b", "1");
        range.put("a", "2");
        range.put("b", null);
        range.pass(59);
        assertThat(range.value("a", first)).isEqualTo("1");

        range.pass(2);
        assertThat(range.read("a", first).getStatus()).isEqualTo(Status.FORGOTTEN);
        assertThat(range.value("a", 0)).isEqualTo("2");
        range.put("a", null);
        range.pass(61);
        assertThat(range.describe(Measure.NOTHING).getBytes()).isZero();
        assertThat(range.describe(Measure.NOTHING).getHasOldVersions()).isFalse();
    }

    @Test
    void a_key_that_is_overwritten_continuously_does_not_fill_the_heap() {
        String value = "x".repeat(1 << 20);
        List<Long> written =
                IntStream.range(0, 100).mapToObj(count -> range.put("a", value)).toList();
        assertThat(range.describe(Measure.NOTHING).getBytes()).isLessThan(Versions.HIDDEN_BYTES_MAX + (2 << 20));
        assertThat(range.read("a", written.get(60)).getStatus()).isEqualTo(Status.FORGOTTEN);
        assertThat(range.read("a", written.get(70)).getVersions(0).getTimestamp())
                .isEqualTo(written.get(70));
    }

    @Test
    void a_read_lock_blocks_writers_in_its_whole_span_even_if_a_smaller_locked_span_lies_inside() {
        Part.Builder part = Part.newBuilder();
        Stream.of(keys("c", "d"), keys("b", "f"), keys("h", "i"))
                .forEach(keys -> part.addReadsBuilder().setKeys(keys));
        range.apply(Request.newBuilder().setPrepare(Prepare.newBuilder().setPart(part)));
        assertThat(Stream.of("a", "b", "c", "e", "f", "h", "i")
                        .filter(key -> range.apply(Request.newBuilder().setCommit(writing(key, "1")))
                                        .getStatus()
                                == Status.HELD))
                .containsExactly("b", "c", "e", "h");
    }

    /** After garbage-collecting a deletion, the range cannot tell whether the deleted key was among those read. */
    @Test
    void an_old_read_stays_valid_in_an_idle_range_but_not_after_a_later_deletion_is_garbage_collected() {
        long since = range.put("a", "1");
        range.pass(3_600);
        assertThat(check(keys("a", "z"), since)).isEqualTo(Status.OK);
        range.put("a", null);
        range.pass(61);
        assertThat(check(keys("a", "z"), since)).isEqualTo(Status.CHANGED);
        assertThat(check(Span.of(bytes("a")).toKeys(), since)).isEqualTo(Status.CHANGED);
    }

    private Status check(Keys keys, long since) {
        Part.Builder part =
                Part.newBuilder().addReads(Relied.newBuilder().setKeys(keys).setSince(since));
        return range.query(Request.newBuilder().setCheck(part)).getStatus();
    }

    @Test
    void a_timestamp_more_than_five_seconds_ahead_of_the_log_is_refused_and_does_not_move_the_clock() {
        Request.Builder commit = Request.newBuilder().setCommit(writing("a", "1"));
        Response refused = range.apply(commit.setTime(range.micros + 5 * SECOND + 1));
        assertThat(refused.getStatus()).isEqualTo(Status.AHEAD);
        assertThat(refused.getClock()).isZero();
        assertThat(range.apply(commit.setTime(range.micros + 5 * SECOND)).getStatus())
                .isEqualTo(Status.OK);
    }

    @Test
    void a_clock_that_was_pushed_ahead_advances_more_slowly_until_log_time_catches_up() {
        long ahead = range.micros + 100 * SECOND;
        range.apply(Request.newBuilder().setSeen(ahead).setHear(Nothing.getDefaultInstance()));
        IntStream.range(0, 10).forEach(second -> range.pass(1));
        assertThat(range.read("a", 0).getClock()).isEqualTo(ahead + 9 * SECOND);
        IntStream.range(0, 1_000).forEach(second -> range.pass(1));
        assertThat(range.read("a", 0).getClock()).isEqualTo(range.micros);
    }

    @Test
    void a_read_that_stops_at_the_page_size_or_after_many_deleted_keys_reports_where_to_continue() {
        IntStream.range(0, 4).forEach(key -> range.put("a" + key, "x".repeat(Reads.PAGE_BYTES / 2)));
        IntStream.rangeClosed(0, Reads.EXAMINED_MAX).forEach(key -> range.put("b" + (100_000 + key), null));
        Read.Builder read = Read.newBuilder().setLimit(100);
        assertThat(range.query(Request.newBuilder().setRead(read.setKeys(keys("a", "b"))))
                        .getRest()
                        .getKey())
                .isEqualTo(bytes("a2"));
        assertThat(range.query(Request.newBuilder().setRead(read.setKeys(keys("b", "c"))))
                        .getRest()
                        .getKey())
                .isEqualTo(bytes("b110000"));
    }

    @Test
    void a_query_for_changes_returns_the_changed_and_locked_keys_unless_there_are_too_many() {
        long since = range.put("a", "1");
        range.put("b", "1");
        range.apply(Request.newBuilder().setPrepare(Prepare.newBuilder().setPart(writing("c", "1"))));
        Request.Builder changes = Request.newBuilder()
                .setChanges(Relied.newBuilder().setKeys(keys("a", "z")).setSince(since));
        assertThat(range.query(changes).getKeysList()).containsExactly(bytes("b"), bytes("c"));

        IntStream.range(0, 4_096).forEach(write -> range.put("d", "1"));
        assertThat(range.query(changes).getStatus()).isEqualTo(Status.FORGOTTEN);
    }

    @Test
    void the_split_point_halves_the_size_or_load_unless_a_single_key_is_hot() {
        IntStream.range(0, 10).forEach(key -> range.put("k" + key, "1"));
        assertThat(range.describe(Measure.BYTES).getMiddle()).isEqualTo(bytes("k5"));

        IntStream.range(0, 1_000).forEach(call -> range.read(call % 3 == 0 ? "k9" : "k1", 0));
        assertThat(range.describe(Measure.CALLS).getMiddle()).isEqualTo(bytes("k9"));

        IntStream.range(0, 1_000).forEach(call -> range.read(call % 20 == 0 ? "k9" : "k1", 0));
        assertThat(range.describe(Measure.CALLS).hasMiddle()).isFalse();
    }

    @Test
    void a_changed_value_at_any_position_is_eventually_detected_by_a_digest() {
        for (int changed : new int[] {0, 2_500, 4_999}) {
            LocalRange one = new LocalRange(GroupNames.FIRST);
            LocalRange other = new LocalRange(GroupNames.FIRST);
            for (int key = 0; key < 5_000; key++) {
                one.put("k" + key, "1");
                other.put("k" + key, key == changed ? "2" : "1");
            }
            assertThat(IntStream.range(0, 1_000).anyMatch(slot -> {
                        one.pass(0);
                        other.pass(0);
                        return !one.machine.digest(one).equals(other.machine.digest(other));
                    }))
                    .as("key %d", changed)
                    .isTrue();
        }
    }
}
