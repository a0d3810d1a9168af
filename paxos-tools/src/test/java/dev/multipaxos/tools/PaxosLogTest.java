package dev.multipaxos.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.util.Directories;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PaxosLogTest {

    private static final Ballot BALLOT = new Ballot(5, 2);

    static final BootstrapConfig FOUNDING = new BootstrapConfig(
            1,
            8,
            1_000,
            10_000,
            "majority",
            2,
            2,
            List.of(
                    new BootstrapConfig.InitialMember(1, "a:1"),
                    new BootstrapConfig.InitialMember(2, "b:2"),
                    new BootstrapConfig.InitialMember(3, "c:3")));

    @TempDir
    Path temporary;

    private final SplittableRandom ids = new SplittableRandom(1);

    private Path directory;

    private static CommandOutput paxosLog(String... arguments) {
        return CommandOutput.run(new PaxosLog(), arguments);
    }

    private CommandOutput on(String command, String... more) {
        Stream<String> all = Stream.concat(Stream.of(command, directory.toString()), Arrays.stream(more));
        return paxosLog(all.toArray(String[]::new));
    }

    private FileStorage storage() {
        return FileStorage.on(new FileSystemDisk(directory), Runnable::run, ids::nextLong)
                .withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
    }

    static void append(FileStorage storage, Record record) throws IOException {
        storage.append(
                1,
                RecordCodec.kind(record),
                RecordCodec.slotFrom(record),
                RecordCodec.slotTo(record),
                BALLOT.round(),
                BALLOT.node(),
                RecordCodec.head(record),
                RecordCodec.body(record));
    }

    /** Writes a small data directory with deterministic content. */
    @BeforeEach
    void write() throws IOException {
        directory = temporary.resolve("storage");
        try (FileStorage storage = storage()) {
            storage.open(2, BootstrapConfigCodec.encode(FOUNDING));
            storage.replay((group, kind, from, to, body) -> {});
            Bytes pinned = RecordCodec.encode(new PeerStorageRecord(1, 0xabc, 0, 0, 0, 0, null));
            storage.append(1, RecordCodec.PINNED, 0, 0, 0, 0, pinned, Bytes.EMPTY);
            storage.sync();
            append(storage, new Record.Promised(BALLOT));
            storage.sync();
            append(storage, new Record.Accepted(1, BALLOT, Value.NO_OP));
            append(storage, new Record.Accepted(2, BALLOT, new Value.Batch(7, Bytes.utf8("value"))));
            append(storage, new Record.ChosenUpTo(1));
            storage.sync();
            append(storage, new Record.Chosen(3, new Value.Batch(8, Bytes.wrap(new byte[7_000]))));
            storage.sync();
            append(storage, new Record.ChosenUpTo(3));
            storage.sync();
            append(storage, new Record.Chosen(4, new Value.Batch(9, Bytes.wrap(new byte[1_000]))));
            storage.sync();
            storage.idle();
            SnapshotStore.Writer writer = storage.snapshots().create(1, 2);
            writer.write(new byte[100_000], 0, 100_000);
            writer.commit();
        }
    }

    private List<Path> files() throws IOException {
        return Directories.list(directory);
    }

    /** The locale {@code C} limits the JVM's file names to ASCII. The URI gives the file a UTF-8 name in any locale. */
    @Test
    void a_snapshot_with_persian_digits_is_verified_in_place_by_a_process_with_ascii_file_names() throws IOException {
        Path snapshot = files().stream()
                .filter(file -> file.toString().endsWith(".snap"))
                .findFirst()
                .orElseThrow();
        String persian = snapshot.toUri().toString().replace("snapshot-1-2-", "snapshot-%DB%B1-%DB%B2-");
        Files.move(snapshot, Path.of(URI.create(persian)));
        List<Path> before = files();

        Launcher.Result result = Launcher.java(PaxosLog.class)
                .options(Launcher.SHORT_RUN)
                .environment(all -> all.put("LC_ALL", "C"))
                .arguments("verify", directory.toString())
                .run();

        assertThat(result.assertCode(0)).contains("intact", "1 snapshots");
        assertThat(files()).isEqualTo(before);
    }

    private List<Path> segments() throws IOException {
        List<String> order = on("inspect")
                .out()
                .lines()
                .filter(line -> line.startsWith("journal-"))
                .map(line -> line.substring(0, line.indexOf(':')))
                .toList();
        return order.stream().map(directory::resolve).toList();
    }

    private static String golden(String name) throws IOException {
        try (var in = PaxosLogTest.class.getResourceAsStream(name)) {
            return new String(Objects.requireNonNull(in, name).readAllBytes(), UTF_8);
        }
    }

    /**
     * Compares the output with a golden file. With {@code -Dgolden.write=DIRECTORY}, this method writes the golden file
     * instead.
     */
    private void isGolden(String name, CommandOutput result) throws IOException {
        String directoryInJson = directory.toString().replace("\\", "\\\\");
        String text = result.out().replace(directoryInJson, "DIRECTORY");
        String written = System.getProperty("golden.write");
        if (written != null) {
            Files.writeString(Path.of(written, name), text);
        } else {
            assertThat(text).isEqualTo(golden(name));
        }
        assertThat(result.code()).isZero();
    }

    @Test
    void the_text_output_matches_the_golden_files() throws IOException {
        isGolden("inspect.txt", on("inspect"));
        isGolden("verify.txt", on("verify"));
        isGolden("dump.txt", on("dump"));
    }

    @Test
    void the_json_output_matches_the_golden_files() throws IOException {
        isGolden("inspect.json", on("inspect", "--json"));
        isGolden("verify.json", on("verify", "--json"));
        isGolden("dump.json", on("dump", "--json"));
    }

    @Test
    void a_dump_is_filtered_by_slot_and_group_and_shows_values_on_request() {
        assertThat(on("dump", "--from", "2", "--to", "2", "--values").out())
                .containsOnlyOnce("\n")
                .endsWith("group 1 slot 2 Accepted ballot 5.2, 5 bytes 76616c7565\n");
        assertThat(on("dump", "--group", "2").out()).isEmpty();
        assertThat(on("dump", "--from", "1", "--to", "3").out().lines()).hasSize(3);
        assertThat(on("dump", "--from", "2", "--to", "2", "--values", "--json").out())
                .contains("\"valueBytes\":5,\"value\":\"76616c7565\"");
    }

    @Test
    void a_dump_shows_commands_with_their_log_time_on_request() throws IOException {
        long session = 1 << 20;
        Bytes commands = Commands.encode(List.of(
                new Command(Command.Kind.APPLY, session, 1, 1, Bytes.utf8("{\"seat\":\"A1\"}\n")),
                new Command(Command.Kind.APPLY, session, 2, 1, Bytes.wrap(new byte[] {0, 27})),
                new Command(Command.Kind.APPLY, MetadataUpdate.SESSION, 9, 0, Bytes.wrap(new byte[] {8, 1})),
                new Command(Command.Kind.CLOSE, session, 0, 0, Bytes.EMPTY)));
        try (FileStorage storage = storage()) {
            storage.open(2, BootstrapConfigCodec.encode(FOUNDING));
            storage.replay((group, kind, from, to, body) -> {});
            append(storage, new Record.Chosen(5, new Value.Batch(1_800_000_000_123L, commands)));
            storage.sync();
        }
        String record = on("dump", "--from", "5").out().strip();
        assertThat(record).endsWith("slot 5 Chosen, 134 bytes");
        assertThat(on("dump", "--from", "5", "--commands").out().lines())
                .containsExactly(
                        record,
                        "  2027-01-15T08:00:00.123Z APPLY session 1048576, command 1 (14 bytes '{\"seat\":\"A1\"}\\u000a')",
                        "  2027-01-15T08:00:00.123Z APPLY session 1048576, command 2 (2 bytes [001b])",
                        "  2027-01-15T08:00:00.123Z METADATA session 65261, command 9 (2 bytes [0801])",
                        "  2027-01-15T08:00:00.123Z CLOSE session 1048576, command 0 (0 bytes '')");
        assertThat(on("dump", "--from", "5", "--commands", "--json").out())
                .containsOnlyOnce("\n")
                .contains(
                        "\"valueBytes\":134,\"logTime\":\"2027-01-15T08:00:00.123Z\",\"commands\":[",
                        "{\"kind\":\"APPLY\",\"session\":\"1048576\",\"sequence\":1,\"text\":\"{\\\"seat\\\":\\\"A1\\\"}\\n\"}",
                        "\"sequence\":2,\"hex\":\"001b\"}");
    }

    @Test
    void a_dump_of_commands_reports_a_value_that_is_no_batch_and_continues() {
        CommandOutput result = on("dump", "--commands");
        assertThat(result.out()).contains("DAMAGED: ", "cannot be understood", "ChosenUpTo slot 3");
        assertThat(result.code()).isOne();
    }

    @Test
    void no_command_modifies_the_directory() throws IOException {
        Map<Path, List<Object>> before = state();
        for (String command : List.of("inspect", "verify", "dump")) {
            on(command);
            on(command, "--json");
        }
        assertThat(state()).isEqualTo(before);
    }

    @Test
    void no_lock_file_is_created_in_a_directory_without_one() throws IOException {
        Files.delete(directory.resolve("LOCK"));
        Map<Path, List<Object>> before = state();
        assertThat(on("verify").code()).isZero();
        assertThat(state()).isEqualTo(before);
    }

    private Map<Path, List<Object>> state() throws IOException {
        Map<Path, List<Object>> state = new TreeMap<>();
        state.put(directory, List.of(Files.getLastModifiedTime(directory)));
        for (Path file : files()) {
            state.put(file, List.of(Files.getLastModifiedTime(file), Bytes.wrap(Files.readAllBytes(file))));
        }
        return state;
    }

    private static void flip(Path file, int at) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[at] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void a_flipped_bit_in_a_record_is_reported_and_later_records_are_still_read() throws IOException {
        Path first = segments().get(0);
        String line = on("dump", "--from", "2", "--to", "2").out();
        int offset = Integer.parseInt(line.substring(line.indexOf(':') + 1, line.indexOf(' ')));
        flip(first, offset + 50);

        CommandOutput result = on("verify");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.out())
                .contains(first.getFileName() + ": offset " + offset + ": the record differs from what was written")
                .contains("DAMAGED: 2 segments");
        assertThat(on("verify", "--json").out())
                .contains("\"whole\":false")
                .contains("\"file\":\"" + first.getFileName() + "\",\"offset\":" + offset);
        CommandOutput dump = on("dump");
        assertThat(dump.code()).isEqualTo(1);
        assertThat(dump.out()).contains("DAMAGED: " + first.getFileName()).contains(" slot 4 Chosen");
        assertThat(on("inspect").code()).isEqualTo(1);
    }

    /** A recycled segment reuses the file of a trimmed segment. A torn tail is a write that a crash has cut short. */
    @Test
    void old_records_in_a_recycled_segment_are_neither_corruption_nor_a_torn_tail() throws IOException {
        Path last = recycleSegment();
        assertThat(Files.readAllBytes(last)[76]).isEqualTo((byte) 1);
        CommandOutput result = on("verify");
        assertThat(result.code()).as(result.out()).isZero();
        assertThat(on("dump").out()).contains(" slot 28 Chosen").doesNotContain(" slot 4 Chosen");

        flip(last, 8_192 + 200);
        CommandOutput damaged = on("verify");
        assertThat(damaged.code()).isEqualTo(1);
        assertThat(damaged.out()).contains(last.getFileName() + ": offset 8");

        Path next = segments().get(segments().size() - 2);
        flip(last, 8_192 + 200);
        Files.delete(last);
        assertThat(on("verify").out()).contains("the file is missing").doesNotContain(next.getFileName() + ": offset");
    }

    /** Trims the journal and appends records until a segment is recycled. {@return the last segment} */
    private Path recycleSegment() throws IOException {
        try (FileStorage storage = storage()) {
            storage.open(2, BootstrapConfigCodec.encode(FOUNDING));
            storage.replay((group, kind, from, to, body) -> {});
            for (int slot = 5; slot <= 28; slot++) {
                append(storage, new Record.Chosen(slot, new Value.Batch(slot, Bytes.wrap(new byte[2_000]))));
                storage.sync();
                if (slot == 20) {
                    append(storage, new Record.Promised(BALLOT));
                    storage.trim(1, 20, storage.durablePosition(), 0);
                }
            }
            storage.idle();
        }
        List<Path> segments = segments();
        return segments.get(segments.size() - 1);
    }

    @Test
    void a_flipped_bit_in_a_snapshot_is_reported() throws IOException {
        Path snapshot = files().stream()
                .filter(file -> file.toString().endsWith(".snap"))
                .findFirst()
                .orElseThrow();
        flip(snapshot, 70_000);
        assertThat(on("verify").code()).isEqualTo(1);
        assertThat(on("verify").out())
                .contains(snapshot.getFileName() + ": offset 65604: the chunk differs from what was written");
    }

    @Test
    @Tag("slow")
    void a_flipped_bit_in_the_header_of_any_live_file_is_reported() throws IOException {
        SplittableRandom random = new SplittableRandom(7);
        List<Path> segments = segments();
        for (Path file : files()) {
            String name = file.getFileName().toString();
            if (name.equals("LOCK")
                    || name.equals("RESERVE")
                    || (name.startsWith("journal") && !segments.contains(file))) {
                continue;
            }
            byte[] whole = Files.readAllBytes(file);
            for (int i = 0; i < 40; i++) {
                // Flips a bit in the header of a journal segment (84 bytes), or in the first 60 bytes of another file.
                int used = name.startsWith("journal") ? 84 : 60;
                int at = random.nextInt(used);
                flip(file, at);
                CommandOutput result = on("verify");
                assertThat(result.code()).as("%s byte %s", name, at).isEqualTo(1);
                assertThat(result.out()).contains(name + ": offset ");
                Files.write(file, whole);
            }
        }
        assertThat(on("verify").code()).isZero();
    }

    @Test
    void a_missing_file_is_reported() throws IOException {
        for (Path file : Stream.concat(
                        segments().stream(), Stream.of(directory.resolve("MANIFEST"), directory.resolve("IDENTITY")))
                .toList()) {
            byte[] bytes = Files.readAllBytes(file);
            Files.delete(file);
            CommandOutput result = on("verify");
            assertThat(result.code()).isEqualTo(1);
            assertThat(result.out()).contains(file.getFileName() + ": offset 0: the file is missing");
            Files.write(file, bytes);
        }
    }

    @Test
    void a_torn_tail_is_not_reported_as_corruption() throws IOException {
        Path last = segments().get(1);
        String line = on("inspect")
                .out()
                .lines()
                .filter(each -> each.startsWith(last.getFileName().toString()))
                .findFirst()
                .orElseThrow();
        int end = Integer.parseInt(line.substring(line.lastIndexOf(' ') + 1));
        byte[] bytes = Files.readAllBytes(last);
        Arrays.fill(bytes, end, end + 24, (byte) 7);
        Files.write(last, bytes, StandardOpenOption.WRITE);

        CommandOutput result = on("verify");
        assertThat(result.code()).isZero();
        assertThat(result.out())
                .contains("a write of 24 bytes at the end was not finished")
                .contains("intact: ");
    }

    @Test
    void a_directory_in_use_is_rejected_without_the_in_use_option() throws IOException {
        try (var lock = Objects.requireNonNull(new FileSystemDisk(directory).lock("LOCK"))) {
            assertThat(lock).isNotNull();
            CommandOutput result = on("verify");
            assertThat(result.code()).isEqualTo(2);
            assertThat(result.err()).contains("is in use by a node").contains("--in-use");
            assertThat(on("verify", "--in-use").code()).isZero();
        }
        assertThat(on("verify").code()).isZero();
    }

    @Test
    void invalid_arguments_are_rejected() {
        assertThat(paxosLog("verify", temporary.toString()).code()).isEqualTo(2);
        assertThat(paxosLog("verify", temporary.toString()).err()).contains("is not a storage directory");
        assertThat(paxosLog("verify", temporary.resolve("nowhere").toString()).err())
                .contains("is not a directory");
        assertThat(Files.exists(temporary.resolve("nowhere"))).isFalse();
        assertThat(paxosLog().code()).isEqualTo(2);
        assertThat(paxosLog("verify").code()).isEqualTo(2);
        assertThat(on("dump", "--from", "3", "--to", "2").code()).isEqualTo(2);
        assertThat(paxosLog("--help").out())
                .contains("inspect")
                .contains("verify")
                .contains("dump");
    }
}
