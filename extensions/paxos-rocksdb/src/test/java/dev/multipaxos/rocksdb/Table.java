package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/** The state machine of these tests. It can also be driven without a node. */
class Table extends RocksStateMachine<String, String> {
    static final int VALUE_BYTES = 4_096;

    record At(long slot, Instant logTime) implements Context {}

    final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    final AtomicInteger blockedQueries = new AtomicInteger();
    private Consumer<RocksTransaction> script = transaction -> {};
    private long slot;

    Table(RocksStore store) {
        super(store);
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static byte[] row(int number) {
        return bytes(String.format(Locale.ROOT, "row-%09d", number));
    }

    /** {@return incompressible bytes} */
    static byte[] value(long seed) {
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(seed).nextBytes(value);
        return value;
    }

    static String text(RocksReader state, String key) {
        return new String(Objects.requireNonNullElse(state.get(bytes(key)), bytes("0")), UTF_8);
    }

    /** {@return the number of rows and their checksum} */
    static String summary(RocksReader state) {
        CRC32C checksum = new CRC32C();
        AtomicLong rows = new AtomicLong();
        state.scan(KeyRange.prefix(bytes("row-"))).forEach(row -> {
            rows.incrementAndGet();
            checksum.update(row.key());
            checksum.update(row.value());
        });
        return rows + ":" + checksum.getValue();
    }

    static void fill(RocksTransaction transaction, int first, int count, long version) {
        IntStream.range(first, first + count)
                .forEach(number -> transaction.put(row(number), value(version << 32 | number)));
    }

    @Override
    protected String apply(Context at, String command, RocksTransaction transaction) {
        String[] words = command.split(" ", 4);
        switch (words[0]) {
            case "increment" ->
                transaction.put(
                        bytes("counter"), bytes(String.valueOf(Long.parseLong(text(transaction, "counter")) + 1)));
            case "fill" -> fill(transaction, Integer.parseInt(words[1]), Integer.parseInt(words[2]), at.slot());
            case "delete" ->
                IntStream.range(Integer.parseInt(words[1]), Integer.parseInt(words[2]))
                        .forEach(number -> transaction.delete(row(number)));
            case "recurse" -> Recursion.run();
            case "put" -> transaction.put(words[1], bytes(words[2]), bytes(""));
            default -> script.accept(transaction);
        }
        return words[0].equals("increment") ? text(transaction, "counter") : "";
    }

    @Override
    public String query(Context at, String query, RocksView view) {
        if (query.equals("block")) {
            blockedQueries.incrementAndGet();
            unblocked.join();
        }
        return query.equals("summary") ? summary(view) : text(view, "counter");
    }

    // ---- without a node

    long start() throws IOException {
        long opened = open(entry -> {});
        slot = Math.max(0, opened);
        return opened;
    }

    void installAt(long installed, InputStream snapshot) throws IOException {
        install(installed, List.of(), snapshot);
        slot = installed;
    }

    /** Applies one command of the next slot. */
    void run(Consumer<RocksTransaction> command) {
        script = command;
        apply(new At(slot + 1, Instant.EPOCH), "script");
    }

    void endSlot(Entry... entries) {
        executed(++slot, List.of(entries));
    }

    void write(Consumer<RocksTransaction> command) {
        run(command);
        endSlot();
    }

    /** Flips a bit in the middle of the largest file with the given suffix. Files of snapshot transfers are ignored. */
    static Path corrupt(Path directory, String suffix) throws IOException {
        Path largest = Directories.files(directory).stream()
                .filter(file -> file.toString().endsWith(suffix))
                .filter(file ->
                        String.valueOf(file.getName(file.getNameCount() - 2)).startsWith("db-"))
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
        try (RandomAccessFile file = new RandomAccessFile(largest.toFile(), "rw")) {
            file.seek(file.length() / 2);
            int old = file.read();
            file.seek(file.length() / 2);
            file.write(old ^ 1);
        }
        return largest;
    }
}
