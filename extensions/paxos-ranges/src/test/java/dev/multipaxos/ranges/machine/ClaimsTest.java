package dev.multipaxos.ranges.machine;

import static dev.multipaxos.ranges.machine.LocalRange.bytes;
import static dev.multipaxos.ranges.machine.LocalRange.keys;
import static dev.multipaxos.ranges.machine.LocalRange.writing;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Pin;
import dev.multipaxos.ranges.proto.RangesProto.Prepare;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Reservation;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the claims on a range. A reservation gives a transaction priority on its keys, a pin keeps old versions for a
 * backup, and a size limit slows down the writers.
 */
class ClaimsTest {

    private final LocalRange range = new LocalRange(GroupNames.FIRST);

    private Response claim(Claim.Builder claim) {
        return range.apply(Request.newBuilder().setFormat(Messages.FORMAT_2).setClaim(claim));
    }

    private int reserve(long id, long since) {
        return claim(Claim.newBuilder()
                        .setId(id)
                        .setReservation(Reservation.newBuilder()
                                .setSince(since)
                                .addReads(keys("a", "c"))
                                .addWrites(bytes("a"))
                                .addWrites(bytes("x"))))
                .getAhead();
    }

    private Status commit(String key, long reservation) {
        return range.apply(Request.newBuilder().setCommit(writing(key, "1").setReservation(reservation)))
                .getStatus();
    }

    @Test
    void transactions_commit_in_the_order_of_their_reservations() {
        assertThat(List.of(reserve(1, 20), reserve(2, 30), reserve(3, 10))).containsExactly(0, 1, 0);

        assertThat(List.of(commit("b", 0), commit("a", 1), commit("a", 2))).containsOnly(Status.HELD);
        assertThat(List.of(commit("c", 0), commit("a", 3), commit("a", 1), commit("a", 2), commit("b", 0)))
                .containsOnly(Status.OK);
    }

    @Test
    void transactions_that_reserve_a_key_only_for_writing_do_not_wait_for_each_other() {
        Reservation blind = Reservation.newBuilder().addWrites(bytes("x")).build();
        claim(Claim.newBuilder().setId(1).setReservation(blind));

        assertThat(claim(Claim.newBuilder().setId(2).setReservation(blind)).getAhead())
                .isZero();
        assertThat(commit("x", 0)).isEqualTo(Status.OK);
    }

    @Test
    void the_history_of_a_released_pin_is_collected_in_small_steps() {
        claim(Claim.newBuilder().setId(1).setPin(Pin.newBuilder().setBytes(1 << 30)));
        IntStream.range(0, 60).forEach(count -> range.put("a", "x".repeat(1 << 20)));

        range.apply(Request.newBuilder().setRelease(1));

        assertThat(range.describe(Measure.NOTHING).getBytes() >> 20).isEqualTo(56);
    }

    @Test
    void a_key_reserved_for_writing_can_be_read_but_not_locked_for_reading() {
        reserve(1, 1);
        Part.Builder reader = writing("z", "1").addReads(Relied.newBuilder().setKeys(keys("w", "y")));

        assertThat(range.apply(Request.newBuilder()
                                .setPrepare(Prepare.newBuilder().setPart(reader)))
                        .getStatus())
                .isEqualTo(Status.HELD);
        assertThat(range.apply(Request.newBuilder().setCommit(reader)).getStatus())
                .isEqualTo(Status.OK);
    }

    @Test
    void a_pin_keeps_old_versions_until_they_exceed_its_byte_limit() {
        long pinned = range.put("a", "1");
        claim(Claim.newBuilder().setPin(Pin.newBuilder().setBytes(1_000)));
        range.put("a", "x".repeat(1_000));
        IntStream.range(0, 20).forEach(step -> range.pass(5));
        assertThat(range.value("a", pinned)).isEqualTo("1");

        range.put("a", "3");

        assertThat(range.read("a", pinned).getStatus()).isEqualTo(Status.FORGOTTEN);
    }

    @Test
    void writers_pause_longer_the_more_a_range_exceeds_its_size_limit() {
        claim(Claim.newBuilder().setSlowAbove(400_000));
        String value = "x".repeat(100_000);

        assertThat(IntStream.range(0, 9)
                        .mapToObj(key -> range.apply(Request.newBuilder().setCommit(writing("k" + key, value)))
                                        .getPauseNanos()
                                / 1_000_000))
                .containsExactly(0L, 0L, 0L, 3L, 12L, 51L, 204L, 204L, 204L);
    }

    @Test
    void a_clock_jump_does_not_expire_old_versions() {
        long first = range.put("a", "1");
        range.apply(Request.newBuilder().setFormat(Messages.FORMAT_2).setCommit(writing("a", "2")));

        range.pass(300);
        assertThat(range.value("a", first)).isEqualTo("1");

        IntStream.range(0, 13).forEach(step -> range.pass(5));
        assertThat(range.read("a", first).getStatus()).isEqualTo(Status.FORGOTTEN);
    }
}
