package dev.multipaxos.ranges.machine;

import static dev.multipaxos.ranges.machine.LocalRange.bytes;
import static dev.multipaxos.ranges.machine.LocalRange.keys;
import static dev.multipaxos.ranges.machine.LocalRange.writing;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Batch;
import dev.multipaxos.ranges.proto.RangesProto.Border;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import dev.multipaxos.ranges.proto.RangesProto.Decide;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Pin;
import dev.multipaxos.ranges.proto.RangesProto.Prepare;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.proto.RangesProto.Update;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Parts;
import dev.multipaxos.ranges.wire.Span;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that the format 1 encoding of commands and snapshots never changes. Later versions must be able to read this
 * encoding.
 */
class FormatsTest {

    private static final Transfer SPLIT = Transfer.newBuilder()
            .setId(1)
            .setFrom(1)
            .setTo(2)
            .setKeys(Span.ALL.from(bytes("m")).toKeys())
            .setPinned(true)
            .build();

    private static final Part PART = writing("b", null)
            .addReads(Relied.newBuilder().setKeys(keys("x", "y")).setSince(3))
            .build();

    private static final Arrival ARRIVAL = Arrival.newBuilder()
            .setTransfer(SPLIT)
            .setToken(4)
            .addVersions(Version.newBuilder().setKey(bytes("n")).setTimestamp(5))
            .setCopied(6)
            .setCompleteFrom(2)
            .build();

    private static final List<Request.Builder> RANGE_COMMANDS = List.of(
            Request.newBuilder().setTime(1).setSeen(2).setCommit(writing("a", "1")),
            Request.newBuilder()
                    .setDecide(Decide.newBuilder()
                            .setTransaction(7)
                            .setEnd(Long.MAX_VALUE)
                            .addParticipants(3)
                            .setPart(PART)),
            Request.newBuilder()
                    .setPrepare(Prepare.newBuilder()
                            .setTransaction(8)
                            .setCoordinator(3)
                            .setPart(PART)),
            Request.newBuilder()
                    .setFinish(Decision.newBuilder().setTransaction(9).setTimestamp(10)),
            Request.newBuilder().setForget(9),
            Request.newBuilder()
                    .setAsk(Holder.newBuilder()
                            .setTransaction(9)
                            .setCoordinator(1)
                            .setEnd(11)),
            Request.newBuilder().setHear(Nothing.getDefaultInstance()),
            Request.newBuilder().setOffer(SPLIT),
            Request.newBuilder().setSeal(1),
            Request.newBuilder().setDrop(2),
            Request.newBuilder().setExpect(ARRIVAL),
            Request.newBuilder().setReceive(ARRIVAL),
            Request.newBuilder().setOpen(ARRIVAL));

    private static final List<Request.Builder> DIRECTORY_COMMANDS = List.of(
            Request.newBuilder().setSplit(Border.newBuilder().setKey(bytes("m"))),
            Request.newBuilder().setBegin(1),
            Request.newBuilder().setCancel(1),
            Request.newBuilder().setSwitch(1),
            Request.newBuilder().setEnd(1),
            Request.newBuilder().setMerge(Border.newBuilder().setKey(bytes("m"))));

    @Test
    void commands_and_snapshots_match_the_golden_file() throws IOException {
        List<String> lines = new ArrayList<>();
        run(new LocalRange(1).machine, RANGE_COMMANDS, lines);
        run(new LocalRange(2).machine, RANGE_COMMANDS.subList(10, 12), lines);
        run(new DirectoryMachine(Interval::getDefaultInstance, () -> true), DIRECTORY_COMMANDS, lines);
        assertMatches("/format-1.txt", lines);
    }

    @Test
    void format_2_matches_its_golden_file() throws IOException {
        Part.Builder add = Part.newBuilder()
                .setReservation(9)
                .addUpdates(Update.newBuilder()
                        .setKey(bytes("a"))
                        .setWrites(true)
                        .addSteps(CounterStep.newBuilder().setAtLeast(0))
                        .addSteps(CounterStep.newBuilder().setAdd(-1)));
        Request.Builder commit = Request.newBuilder().setFormat(2).setCommit(add);
        List<Request.Builder> commands = List.of(
                Request.newBuilder()
                        .setBatch(Batch.newBuilder().addRequests(commit).addRequests(commit)),
                Request.newBuilder()
                        .setClaim(Claim.newBuilder()
                                .setId(1)
                                .setRenewal(2)
                                .setReservation(
                                        Parts.keysOf(PART).setLocks(true).setSince(3))),
                Request.newBuilder().setCommit(writing("x", "1")),
                Request.newBuilder().setClaim(Claim.newBuilder().setId(4).setSlowAbove(1)),
                Request.newBuilder().setCommit(PART),
                Request.newBuilder()
                        .setClaim(Claim.newBuilder()
                                .setId(2)
                                .setPin(Pin.newBuilder().setBytes(4))),
                Request.newBuilder().setClaim(Claim.newBuilder().setId(3).setFull("full")),
                Request.newBuilder().setRelease(3));
        List<String> lines = new ArrayList<>();
        run(new LocalRange(1).machine, commands, lines);
        assertMatches("/format-2.txt", lines);
    }

    private static void assertMatches(String file, List<String> lines) throws IOException {
        try (InputStream golden = requireNonNull(FormatsTest.class.getResourceAsStream(file))) {
            assertThat(String.join("\n", lines))
                    .isEqualToNormalizingNewlines(new String(golden.readAllBytes(), StandardCharsets.UTF_8).strip());
        }
    }

    private static void run(StateMachine<Request, Response> machine, List<Request.Builder> commands, List<String> lines)
            throws IOException {
        for (Request.Builder command : commands) {
            Response answer = machine.apply(new LocalRange(1), command.build());
            lines.add(command.getKindCase() + " " + hex(command.build().toByteArray()) + " -> "
                    + hex(answer.toBuilder().clearText().build().toByteArray()) + ".");
        }
        lines.add("snapshot " + hex(LocalRange.snapshot(machine)));
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void a_snapshot_of_a_later_format_is_refused_with_its_format_number() {
        assertThatThrownBy(() -> new LocalRange(1).machine.restore(new ByteArrayInputStream(new byte[] {2, 8, 3})))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("has format 3");
    }
}
