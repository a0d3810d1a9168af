package dev.multipaxos.testkit.ranges;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.machine.DiskRanges;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Export;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that all kinds of replicas of a range (a group that stores a span of keys) compute the same results, digests
 * and snapshots. A replica may keep its state in the heap or in a store, and must equal the recorded replica
 * of commit e922fe5f.
 */
@Tag("slow")
class RangeReplicasTest {

    private static final String NAME = GroupNames.of(GroupNames.FIRST);
    private static final Path RECORDED = Path.of("src/test/resources/range-log-format-1/e922fe5f.gz");
    private static final int SEEDS = Integer.getInteger("replicas.seeds", 16);

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    @Test
    @Tag("extended")
    void a_replica_in_a_store_equals_a_replica_in_the_heap() throws IOException {
        for (int seed = 1; seed <= SEEDS; seed++) {
            CrashingReplica stored = new CrashingReplica(NAME, new SplittableRandom(-seed));
            Log log = new Log(seed, seed % 4 == 0 ? 0 : Messages.FORMAT_2, stored);
            log.run();
            log.deleteAll();
            stored.flush();
            assertThat(stored.store.rows())
                    .as("only the owner, the head and one session remain")
                    .hasSize(3);
        }
    }

    /** The README beside the recording describes its steps. A snapshot is written only after the next commands. */
    @Test
    void a_replica_of_format_1_gives_the_recorded_results_of_e922fe5f() throws Exception {
        RangeMachine machine = new RangeMachine(NAME, Optional::empty);
        Snapshot snapshot = machine.snapshot();
        byte[] snapshotHash = hash(snapshot);
        int commands = 0;
        try (DataInputStream in =
                new DataInputStream(new BufferedInputStream(new GZIPInputStream(Files.newInputStream(RECORDED))))) {
            for (int step = in.read(); step >= 0; step = in.read()) {
                switch (step) {
                    case 'N' -> machine = new RangeMachine(NAME, Optional::empty);
                    case 'A' -> {
                        Response response =
                                machine.apply(readAt(in), Messages.REQUESTS.decode(Bytes.wrap(readBytes(in))));
                        assertThat(Messages.RESPONSES.encode(response).toArray())
                                .as("the response to command %d", ++commands)
                                .isEqualTo(readBytes(in));
                    }
                    case 'D' ->
                        assertThat(machine.digest(readAt(in)))
                                .as("the digest after command %d", commands)
                                .hasValue(in.readLong());
                    case 'S' -> {
                        assertThat(hash(snapshot))
                                .as("the last snapshot before command %d", commands)
                                .isEqualTo(snapshotHash);
                        snapshot = machine.snapshot();
                        snapshotHash = readBytes(in);
                    }
                    case 'R' -> machine.restore(new ByteArrayInputStream(bytes(machine.snapshot())));
                    default -> throw new IOException("unknown step " + step);
                }
            }
        }
        assertThat(hash(snapshot)).isEqualTo(snapshotHash);
        assertThat(commands).isEqualTo(11_166);
    }

    private static At readAt(DataInputStream in) throws IOException {
        return new At(in.readLong(), Instant.ofEpochMilli(in.readLong()));
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        return in.readNBytes(in.readInt());
    }

    private static byte[] hash(Snapshot snapshot) throws IOException, NoSuchAlgorithmException {
        return MessageDigest.getInstance("SHA-256").digest(bytes(snapshot));
    }

    @Test
    void an_interrupted_install_keeps_the_previous_state_and_leaves_no_rows() throws IOException {
        for (int seed = 1; seed <= 8; seed++) {
            CrashingReplica stored = new CrashingReplica(NAME, new SplittableRandom(seed));
            Log log = new Log(seed, 0, stored);
            IntStream.range(0, 50).forEach(count -> log.write());
            byte[] before = bytes(stored.snapshot());

            assertThatThrownBy(() -> stored.restore(new ByteArrayInputStream(before, 0, before.length - 1)))
                    .isInstanceOf(IOException.class);
            stored.restart();

            assertThat(bytes(stored.snapshot())).isEqualTo(before);
            log.deleteAll();
            stored.flush();
            assertThat(stored.store.rows()).hasSize(3);
        }
    }

    @Test
    void large_replicas_in_stores_compute_few_digests_and_choose_the_same_slots() {
        List<List<Long>> digested = new ArrayList<>();
        for (int seed = 1; seed <= 2; seed++) {
            CrashingReplica stored = new CrashingReplica(NAME, new SplittableRandom(seed));
            for (int slot = 1; slot <= 80; slot++) {
                Version.Builder row =
                        Version.newBuilder().setKey(Log.key(slot)).setValue(ByteString.copyFrom(new byte[64 << 10]));
                stored.apply(
                        new At(slot, Instant.EPOCH),
                        Request.newBuilder()
                                .setCommit(Part.newBuilder().addWrites(row))
                                .build());
                if (slot <= 3) {
                    assertThat(stored.digest(new At(slot, Instant.EPOCH))).isPresent();
                }
            }
            digested.add(LongStream.range(80, 400)
                    .filter(slot -> stored.digest(new At(slot, Instant.EPOCH)).isPresent())
                    .boxed()
                    .toList());
        }
        assertThat(digested.get(0)).hasSizeBetween(10, 40).isEqualTo(digested.get(1));
    }

    @Test
    void the_rows_of_a_store_keep_their_format() throws IOException {
        MemoryRangeStore store = new MemoryRangeStore(new SplittableRandom(1));
        try (DiskRanges ranges = new DiskRanges(store, 1 << 20, name -> Optional::empty)) {
            ranges.attach(7);
            ManagedStateMachine<Request, Response> range = ranges.make(NAME, 5);
            range.open(entry -> {});
            for (String value : List.of("1", "2")) {
                range.apply(
                        new At(1, Instant.EPOCH),
                        Request.newBuilder()
                                .setFormat(2)
                                .setCommit(Part.newBuilder()
                                        .addWrites(Version.newBuilder()
                                                .setKey(Log.key(0))
                                                .setValue(ByteString.copyFromUtf8(value))))
                                .build());
            }
            range.executed(1, List.of(new DurableStateMachine.Entry(Bytes.utf8("s"), Bytes.utf8("t"))));
            range.requestFlush().join();

            HexFormat hex = HexFormat.of();
            assertThat(store.rows().entrySet().stream()
                            .map(row -> hex.formatHex(row.getKey().toArray()) + " "
                                    + hex.formatHex(row.getValue().toArray())))
                    .containsExactly(
                            "0000000000000000 0801110700000000000000",
                            "0000000500000000 080110011a0c0b0802100232050a031201ff200228c60230a3013802420408021002",
                            "0000000500000001620000000000000001 0a0510011a0131",
                            "0000000500000001620000000000000002 0a060a026b301002",
                            "00000005000000016573 74",
                            "00000005000000016b6b30 08021201321a0408011001");
            assertThatThrownBy(() -> ranges.attach(8)).hasMessageContaining("belongs to another data directory");
            assertThat(ranges.attach(7)).containsExactly(5);
            ranges.delete(5);
            assertThat(ranges.make(NAME, 5).open(entry -> {})).isEqualTo(DurableStateMachine.LOST);
        }
    }

    private static byte[] bytes(Snapshot snapshot) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        snapshot.writeTo(out);
        return out.toByteArray();
    }

    /** A random log that is applied to a replica in the heap and to a replica in a store. */
    private static final class Log {
        private final RangeMachine heap = new RangeMachine(NAME, Optional::empty);
        private final int seed;
        private final SplittableRandom random;
        private final int format;
        private final CrashingReplica other;
        private final int keys;
        private final int valueBytes;
        private At at = new At(0, Instant.ofEpochSecond(World.EPOCH / 1_000_000));
        private long transfers;

        Log(int seed, int format, CrashingReplica other) {
            this.seed = seed;
            this.random = new SplittableRandom(seed);
            this.format = format;
            this.other = other;
            this.keys = 4 << random.nextInt(7);
            this.valueBytes = 8 << random.nextInt(12);
        }

        static ByteString key(int number) {
            return ByteString.copyFromUtf8("k" + number);
        }

        void run() throws IOException {
            for (int round = 0; round < 6; round++) {
                Snapshot expected = heap.snapshot();
                Snapshot actual = other.snapshot();
                for (int left = random.nextInt(150); left > 0; left--) {
                    write();
                }
                assertThat(Arrays.mismatch(bytes(actual), bytes(expected)))
                        .as("seed %d", seed)
                        .isNegative();
                if (random.nextBoolean()) {
                    splitAndMerge();
                } else if (random.nextBoolean()) {
                    other.restore(new ByteArrayInputStream(bytes(heap.snapshot())));
                }
            }
        }

        private Response apply(Request.Builder builder) {
            at = new At(at.slot() + 1, at.logTime().plusMillis(random.nextInt(random.nextInt(20) == 0 ? 14_000 : 500)));
            Request command = builder.setFormat(format).build();
            Response answer = heap.apply(at, command);
            assertThat(other.apply(at, command)).as("seed %d", seed).isEqualTo(answer);
            if (random.nextInt(20) == 0) {
                // A large replica in a store has a digest only at some slots.
                At compared = LongStream.range(at.slot(), at.slot() + 1_000)
                        .mapToObj(slot -> new At(slot, at.logTime()))
                        .filter(later -> other.digest(later).isPresent())
                        .findFirst()
                        .orElseThrow();
                assertThat(other.digest(compared)).as("seed %d", seed).isEqualTo(heap.digest(compared));
            }
            Request read = Request.newBuilder()
                    .setRead(Read.newBuilder()
                            .setKeys(Span.ALL.from(key(random.nextInt(keys))).toKeys())
                            .setLimit(4)
                            .setAt(answer.getClock() - random.nextInt(70_000_000)))
                    .build();
            assertThat(other.query(read)).as("seed %d", seed).isEqualTo(heap.query(read));
            return answer;
        }

        void write() {
            Part.Builder part = Part.newBuilder();
            for (int left = random.nextInt(1, 5); left > 0; left--) {
                Version.Builder write = part.addWritesBuilder().setKey(key(random.nextInt(keys)));
                if (random.nextInt(5) > 0) {
                    write.setValue(ByteString.copyFromUtf8(at.slot() + "x".repeat(random.nextInt(valueBytes))));
                }
            }
            if (random.nextInt(4) == 0) {
                part.addReadsBuilder()
                        .setKeys(new Span(key(2), key(3)).toKeys())
                        .setSince(RangeMachine.micros(at.logTime()) - random.nextInt(5_000_000));
            }
            apply(Request.newBuilder().setCommit(part));
        }

        /**
         * Splits off the upper keys while writes to them continue. Then merges the keys back, importing their versions
         * in random order.
         */
        private void splitAndMerge() {
            Transfer split = Transfer.newBuilder()
                    .setId(++transfers)
                    .setKeys(Span.ALL.from(key(1)).toKeys())
                    .build();
            apply(Request.newBuilder().setOffer(split));
            IntStream.range(0, random.nextInt(100)).forEach(count -> write());
            apply(Request.newBuilder().setSeal(transfers));
            List<Version> versions = new ArrayList<>();
            Export.Builder export = Export.newBuilder().setTransfer(transfers);
            Response piece;
            do {
                piece = heap.query(Request.newBuilder().setExport(export).build());
                versions.addAll(piece.getVersionsList());
                export.setAfter(piece.getRest());
            } while (piece.hasRest());
            while (apply(Request.newBuilder().setDrop(transfers)).getStatus() == Status.UNDECIDED) {
                Read.Builder view = Read.newBuilder().setKeys(split.getKeys()).setAt(piece.getTimestamp());
                assertThat(heap.query(Request.newBuilder().setRead(view).build())
                                .getStatus())
                        .isEqualTo(Status.MOVED);
            }

            Arrival merge = Arrival.newBuilder()
                    .setTransfer(split.toBuilder().setId(++transfers))
                    .build();
            apply(Request.newBuilder().setExpect(merge));
            Collections.shuffle(versions, new Random(random.nextLong()));
            for (int from = 0; from < versions.size(); from += 20) {
                apply(Request.newBuilder()
                        .setReceive(merge.toBuilder()
                                .addAllVersions(versions.subList(from, Math.min(versions.size(), from + 25)))));
                write();
            }
            assertThat(apply(Request.newBuilder().setOpen(merge)).getStatus()).isEqualTo(Status.OK);
        }

        void deleteAll() {
            Part.Builder part = Part.newBuilder();
            IntStream.range(0, keys).forEach(key -> part.addWritesBuilder().setKey(key(key)));
            apply(Request.newBuilder().setCommit(part));
            for (int step = 0; step < 100; step++) {
                at = new At(at.slot(), at.logTime().plusSeconds(1));
                apply(Request.newBuilder().setHear(Nothing.getDefaultInstance()));
            }
        }
    }
}
