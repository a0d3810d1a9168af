package dev.multipaxos.runtime.replication.snapshot;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.state.checkpoint.CapturedCheckpoint;
import dev.multipaxos.runtime.state.checkpoint.CheckpointStore;
import dev.multipaxos.runtime.state.execution.CapturedState;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.SessionTable;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.util.Directories;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transfers checkpoints between two directories, with a manual clock and a seeded, lossy network. */
@Tag("scaled")
class CheckpointTransferTest implements TimeSource, TransferContext {
    private static final int GROUP = HeapSnapshots.FOUNDING.group();
    private static final long SECOND = 1_000_000_000;

    private final List<ControlMessage.SnapshotRequest> requests = new ArrayList<>();
    private SplittableRandom random = new SplittableRandom(1);
    private DirectoryMachine source;
    private DirectoryMachine target;
    private CheckpointStore sender;
    private CheckpointStore receiver;
    private UnaryOperator<Bytes> network = bytes -> bytes;
    private int lossPercent;
    private long nanos;
    private long fetched;

    @BeforeEach
    void create(@TempDir Path directory) {
        source = new DirectoryMachine(directory.resolve("source"));
        target = new DirectoryMachine(directory.resolve("target"));
        sender = new CheckpointStore(source, new HeapSnapshots(), this);
        receiver = new CheckpointStore(target, new HeapSnapshots(), this);
    }

    private byte[] content(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    private SnapshotStore.Id publish(long slot) throws IOException {
        try (CapturedCheckpoint checkpoint = CapturedCheckpoint.of(source)) {
            CapturedState state = new CapturedState(
                    slot,
                    new SessionTable(0, List.of()),
                    FeatureLevels.NONE,
                    null,
                    1,
                    Bytes.EMPTY,
                    List.of(),
                    checkpoint);
            return sender.publish(
                    GROUP,
                    slot,
                    checkpoint,
                    out -> state.writeLibraryState(out, HeapSnapshots.FOUNDING, 0),
                    () -> false);
        }
    }

    /** Restarts the receiver, and lets it fetch until it is done or has received this many bytes. */
    private IncomingSnapshot fetch(SnapshotStore.Id id, long bytesMax) throws IOException {
        receiver = new CheckpointStore(target, new HeapSnapshots(), this);
        IncomingSnapshot incoming =
                new IncomingSnapshot(id, receiver.receive(id), 1, random.nextInt(50, 1_000), this, nanos);
        int senderBytes = random.nextInt(50, 1_000);
        requests.clear();
        fetched = 0;
        incoming.requestChunks(nanos);
        try (SnapshotStore.Reader reader = requireNonNull(sender.open(id))) {
            for (int step = 0; !incoming.isComplete() && fetched < bytesMax; step++) {
                assertThat(step).isLessThan(100_000);
                if (requests.isEmpty()) {
                    assertThat(lossPercent > 0 || incoming.hasLocalWork())
                            .as("only a loss causes a timeout")
                            .isTrue();
                    nanos = Math.max(nanos, incoming.retryDueNanos());
                    incoming.onTime(nanos);
                    continue;
                }
                var request = requests.remove(random.nextInt(100) < lossPercent ? random.nextInt(requests.size()) : 0);
                Bytes part = network.apply(reader.read(request.offset(), Math.min(senderBytes, request.maxBytes())));
                fetched += part.length();
                if (random.nextInt(100) >= lossPercent) {
                    incoming.onPart(1, new ControlMessage.SnapshotChunk(request.id(), request.offset(), part), nanos);
                }
            }
        }
        return incoming;
    }

    private void assertArrives(SnapshotStore.Id id) throws IOException {
        Map<Path, Bytes> own = DirectoryMachine.contents(target.data());
        IncomingSnapshot incoming = fetch(id, Long.MAX_VALUE);
        assertThat(incoming.hasValidChecksum()).isTrue();
        assertThat(incoming.commit()).isEqualTo(id);
        assertThat(DirectoryMachine.contents(requireNonNull(receiver.filesOf(id))))
                .isEqualTo(DirectoryMachine.contents(source.data()));
        assertThat(DirectoryMachine.contents(target.data())).isEqualTo(own);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("checkpoint.seeds", Boolean.getBoolean("test.quick") ? 5 : 20));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void random_checkpoints_arrive_despite_losses_restarts_and_newer_checkpoints(long seed) throws IOException {
        random = new SplittableRandom(seed);
        lossPercent = random.nextInt(3) * 10;
        for (int slot = 1; slot < 4; slot++) {
            for (int i = random.nextInt(8); i > 0; i--) {
                byte[] content = content(random.nextInt(4) * 700);
                source.put(randomName(), content);
                target.put(randomName(), random.nextBoolean() ? content : content(content.length));
            }
            fetch(publish(slot), random.nextInt(5_000)).close();
        }
        SnapshotStore.Id id = publish(4);
        try (SnapshotStore.Reader reader = requireNonNull(sender.open(id))) {
            SnapshotStore.verify(reader); // Witnesses and backups see an ordinary snapshot.
        }
        assertArrives(id);
    }

    private String randomName() {
        return (random.nextBoolean() ? "sub/" : "") + random.nextInt(4);
    }

    @Test
    void files_are_reused_by_content_and_not_by_name() throws IOException {
        byte[] shared = content(100_000);
        source.put("a", shared);
        target.put("renamed", shared);
        source.put("b", content(10_000));
        target.put("b", content(10_000));
        SnapshotStore.Id id = publish(1);

        assertArrives(id);

        assertThat(fetched).isBetween(10_000L, 15_000L);
        assertThat(Files.isSameFile(
                        requireNonNull(receiver.filesOf(id)).resolve("a"),
                        target.data().resolve("renamed")))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_transfer_resumes_within_a_file_unless_a_power_loss_has_damaged_it(boolean isDamaged) throws IOException {
        source.put("a", content(100_000));
        fetch(publish(1), 80_000).close();
        for (Path file : Directories.files(target.checkpointDirectory())) {
            if (isDamaged) {
                Files.write(file, new byte[(int) Files.size(file)]);
            }
        }

        assertArrives(publish(2));

        assertThat(fetched > 30_000).isEqualTo(isDamaged);
    }

    @Test
    void corruption_in_transit_and_on_the_sender_is_detected() throws IOException {
        source.put("a", content(50_000));
        SnapshotStore.Id id = publish(1);
        network = bytes -> fetched > 20_000 ? Bytes.wrap(new byte[bytes.length()]) : bytes;
        assertThat(fetch(id, Long.MAX_VALUE).hasValidChecksum()).isFalse();

        Files.write(source.data().resolve("a"), content(50_000));

        assertThatThrownBy(() -> fetch(id, Long.MAX_VALUE)).hasMessageContaining("has changed");
        assertThat(sender.latest(GROUP)).isNull();
    }

    @Test
    void a_checkpoint_reads_only_the_changed_files_even_if_the_last_one_is_gone() throws IOException {
        source.put("kept", content(5_000));
        source.put("replaced", content(5_000));
        publish(1);
        source.put("replaced", content(5_000));
        source.put("added", content(5_000));
        nanos += 31 * SECOND;
        sender.step(1);
        assertThat(source.checkpointDirectory()).isEmptyDirectory();

        assertArrives(publish(2));

        assertThat(source.verified()).containsExactlyInAnyOrder("replaced", "added");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void silent_corruption_is_not_sent_and_makes_the_next_checkpoint_read_all_files(boolean isDeleted)
            throws IOException {
        source.put("a", content(5_000));
        source.put("b", content(5_000));
        publish(1);
        Path file = source.data().resolve("b");
        FileTime modified = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(Files.write(file, content(5_000)), modified);
        SnapshotStore.Id id = publish(2);
        assertThat(source.verified()).isEmpty();

        assertThatThrownBy(() -> fetch(id, Long.MAX_VALUE)).hasMessageContaining("has changed");
        if (isDeleted) {
            sender.step(2);
        }
        publish(3);

        assertThat(source.verified()).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void after_a_failed_verification_the_next_checkpoint_reads_all_files() throws IOException {
        source.put("a", content(5_000));
        publish(1);
        source.put("corrupt", content(5_000));
        assertThatThrownBy(() -> publish(2)).hasMessageContaining("is corrupt");
        Files.delete(source.data().resolve("corrupt"));

        publish(3);

        assertThat(source.verified()).containsExactly("a");
    }

    @Test
    void unused_checkpoints_and_abandoned_downloads_are_deleted() throws IOException {
        source.put("a", content(50_000));
        SnapshotStore.Id id = publish(5);
        fetch(id, 10_000).close();
        try (SnapshotStore.Reader reader = requireNonNull(sender.open(id))) {
            nanos += 31 * SECOND;
            sender.step(5);
            receiver.step(4);
            SnapshotStore.verify(reader);
            assertThat(sender.neededSlot()).isEqualTo(6);
            assertThat(target.checkpointDirectory()).isNotEmptyDirectory();
        }

        assertThat(sender.latest(GROUP))
                .as("a lookup without an offer does not renew it")
                .isEqualTo(id);
        sender.step(5);
        nanos = receiver.dueNanos();
        receiver.step(4);

        assertThat(source.checkpointDirectory()).isEmptyDirectory();
        assertThat(target.checkpointDirectory()).isEmptyDirectory();
        assertThat(sender.dueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_checkpoint_that_is_ahead_of_the_durable_slot_is_refused() {
        Execution<Long, Long> execution =
                new Execution<>(source, Codec.int64(), Codec.int64(), new Sessions(SessionRules.STANDARD));
        assertThatThrownBy(() -> execution.capture(1)).hasMessageContaining("must make slot 1 durable");
        assertThat(source.checkpointDirectory()).isEmptyDirectory();
    }

    @Test
    void the_stream_keeps_its_format_and_cannot_name_a_file_outside_the_directory() throws IOException {
        String golden = "5058435000000001000000010004%s0000000000000003"
                + "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad" + "61626350584345";
        source.put("ab/c", new byte[] {'a', 'b', 'c'});
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        source.snapshot().writeTo(out);
        assertThat(HexFormat.of().formatHex(out.toByteArray())).isEqualTo(golden.replace("%s", "61622f63"));

        target.install(1, List.of(), new ByteArrayInputStream(out.toByteArray()));
        assertThat(target.data().resolve("ab/c")).hasContent("abc");

        for (String name : List.of("../c", "/b/c", "..\\c", "c:/c")) {
            byte[] forged = HexFormat.of()
                    .parseHex(golden.replace(
                            "%s", HexFormat.of().formatHex(Bytes.utf8(name).toArray())));
            assertThatThrownBy(() -> CheckpointManifest.read(new ByteArrayInputStream(forged)))
                    .hasMessageContaining("invalid file name");
        }
    }

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public long currentTimeMillis() {
        return nanos / 1_000_000;
    }

    @Override
    public boolean isReachable(int member) {
        return true;
    }

    @Override
    public void sendMessage(int to, ControlMessage message) {
        requests.add((ControlMessage.SnapshotRequest) message);
    }

    @Override
    public boolean sendBulk(int to, ControlMessage.SnapshotChunk chunk) {
        throw new AssertionError("a receiver sends no chunks");
    }

    @Override
    public void takeSnapshot(boolean again) {
        throw new AssertionError("a receiver takes no snapshot");
    }

    @Override
    public void install(SnapshotStore.Id id) {
        throw new AssertionError("the test installs the snapshot");
    }

    @Override
    public void notifyListener(Consumer<NodeListener> event) {}
}
