package dev.multipaxos.ranges.machine;

import static dev.multipaxos.ranges.machine.LocalRange.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Export;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests transfers of keys from a source range to a target range, with steps that are slow, duplicated or late. A driver
 * sends the steps. Near the end, the source seals the keys, which means that it stops accepting writes to them.
 */
class TransferStepsTest {

    private static final Transfer SPLIT = Transfer.newBuilder()
            .setId(1)
            .setFrom(1)
            .setTo(2)
            .setKeys(Span.ALL.from(bytes("m")).toKeys())
            .build();

    private final LocalRange source = new LocalRange(1);
    private final LocalRange target = new LocalRange(2);

    private static Arrival.Builder arrival(long token) {
        return Arrival.newBuilder().setTransfer(SPLIT).setToken(token);
    }

    private void begin() {
        target.apply(Request.newBuilder().setExpect(arrival(7)));
        source.apply(Request.newBuilder().setOffer(SPLIT));
    }

    /** Copies the versions newer than the given timestamp, and returns the first chunk that was copied. */
    private Response copy(long since) {
        Export.Builder export = Export.newBuilder().setTransfer(1).setSince(since);
        Response first = source.query(Request.newBuilder().setExport(export));
        for (Response piece = first; ; ) {
            target.apply(Request.newBuilder().setReceive(arrival(7).addAllVersions(piece.getVersionsList())));
            if (!piece.hasRest()) {
                return first;
            }
            piece = source.query(Request.newBuilder().setExport(export.setAfter(piece.getRest())));
        }
    }

    private void handOver(long since) {
        source.apply(Request.newBuilder().setSeal(1));
        Response last = copy(since);
        assertThat(last.getDrained()).isTrue();
        target.apply(Request.newBuilder()
                .setSeen(last.getClock())
                .setOpen(arrival(7).setCompleteFrom(last.getCompleteFrom())));
    }

    @Test
    void a_key_that_is_deleted_during_a_long_transfer_stays_deleted() {
        source.put("x", "1");
        begin();
        long copied = copy(0).getTimestamp();
        source.put("x", null);
        source.pass(120);
        handOver(copied);
        assertThat(target.value("x", 0)).isNull();

        source.apply(Request.newBuilder().setDrop(1));
        assertThat(source.describe(Measure.NOTHING).getBytes()).isZero();
        assertThat(target.describe(Measure.NOTHING).getBytes()).isZero();
    }

    @Test
    void the_versions_of_one_key_may_fill_several_chunks() {
        String padding = "x".repeat(Reads.PAGE_BYTES / 2);
        List<Long> timestamps = IntStream.range(0, 7)
                .mapToObj(count -> source.put("x", count + padding))
                .toList();
        begin();
        handOver(0);
        for (int count = 0; count < 7; count++) {
            assertThat(target.value("x", timestamps.get(count))).isEqualTo(count + padding);
        }
    }

    @Test
    void the_target_refuses_to_read_a_version_that_the_source_garbage_collected_early() {
        String value = "x".repeat(1 << 20);
        long first = source.put("x", "1");
        source.put("x", "2");
        IntStream.range(0, 40).forEach(count -> source.put("a", value));
        begin();
        handOver(0);
        assertThat(target.read("x", first).getStatus()).isEqualTo(Status.FORGOTTEN);
    }

    @Test
    void sealed_keys_can_be_read_only_at_timestamps_before_the_seal() {
        long written = source.put("x", "1");
        begin();
        source.apply(Request.newBuilder().setSeal(1));
        long later = source.put("a", "1");
        assertThat(source.value("x", written)).isEqualTo("1");
        assertThat(source.read("x", later).getStatus()).isEqualTo(Status.MOVED);
        assertThat(source.read("x", 0).getStatus()).isEqualTo(Status.MOVED);
    }

    @Test
    void late_steps_of_a_finished_transfer_have_no_effect() {
        source.put("x", "1");
        begin();
        Response piece = copy(0);
        handOver(0);
        source.apply(Request.newBuilder().setDrop(1));
        target.put("x", null);
        target.pass(120);

        assertThat(List.of(
                        target.apply(Request.newBuilder().setExpect(arrival(7))),
                        target.apply(Request.newBuilder().setOpen(arrival(7).addAllVersions(piece.getVersionsList()))),
                        source.apply(Request.newBuilder().setOffer(SPLIT)),
                        source.apply(Request.newBuilder().setSeal(1))))
                .extracting(Response::getStatus)
                .containsOnly(Status.DONE);
        assertThat(target.value("x", 0)).isNull();
    }

    @Test
    void a_range_that_a_delayed_transfer_recreates_receives_no_keys() {
        target.apply(Request.newBuilder().setExpect(arrival(8)));
        target.apply(Request.newBuilder().setOpen(arrival(7)));
        assertThat(target.read("x", 0).getStatus()).isEqualTo(Status.MOVED);
    }
}
