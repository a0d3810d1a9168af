package dev.multipaxos.drills.platform;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Takes three members through snapshots, trimming, a restart, a backup and a restore, while a {@link FileScanner} reads
 * their files. These are the operations whose behaviour depends on the operating system.
 */
public final class PlatformDrill {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<Integer> IDS = List.of(1, 2, 3);
    private static final int SEGMENT_BYTES = 256 << 10;
    private static final String COMMAND = "x".repeat(SEGMENT_BYTES / 8);
    private static final int COMMANDS_PER_ROUND = 200; // 25 segments
    private static final int SEGMENTS_KEPT_MAX = 12;

    /** Counts the commands. */
    private static final class Tally implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }

    private final Path root;
    private final String paxosJar;
    private final List<String> addresses = new ArrayList<>();
    private final List<String> members = new ArrayList<>();
    private final Map<Integer, PaxosNode<String, Long>> nodes = new TreeMap<>();
    private long acknowledged;

    private PlatformDrill(Path root, String paxosJar) throws IOException {
        this.root = root;
        this.paxosJar = paxosJar;
        while (addresses.size() < IDS.size()) {
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                String address = "127.0.0.1:" + free.getLocalPort();
                if (!addresses.contains(address)) {
                    addresses.add(address);
                    members.add(addresses.size() + "=" + address);
                }
            }
        }
    }

    /**
     * Runs the drill, and prints OK if it succeeds.
     *
     * @param arguments an empty directory, and the jar of the {@code paxos} command
     * @throws Exception if a step fails
     */
    @SuppressWarnings("try") // The scanner works in the background.
    public static void main(String[] arguments) throws Exception {
        PlatformDrill drill = new PlatformDrill(Path.of(arguments[0]), arguments[1]);
        System.out.println("== three members on " + System.getProperty("os.name"));
        try (FileScanner scanner = new FileScanner(drill.root)) {
            drill.run();
        } finally {
            drill.stopAll();
        }
        System.out.println("== the closed members hold no files");
        for (int id : IDS) {
            drill.checkReleased("old-" + id);
            drill.checkReleased("new-" + id);
        }
        System.out.println("OK");
    }

    private void run() throws IOException, InterruptedException {
        IDS.forEach(id -> start("old-", id));
        write();

        System.out.println("== a member restarts, and catches up from a snapshot");
        Objects.requireNonNull(nodes.remove(3)).close();
        write();
        start("old-", 3);
        checkCounts();

        System.out.println("== all members restart, and trim their journals");
        stopAll();
        IDS.forEach(id -> start("old-", id));
        write();
        for (int id : IDS) {
            await("member " + id + " has trimmed its journal", () -> segments("old-" + id) <= SEGMENTS_KEPT_MAX);
        }

        System.out.println("== a backup, restored as another cluster");
        String backup = root.resolve("backup.paxos").toString();
        paxos("backup", "--at", String.join(",", addresses), "--to", backup);
        stopAll();
        for (int id : IDS) {
            String to = root.resolve("new-" + id).toString();
            paxos(
                    "restore",
                    backup,
                    "--to",
                    to,
                    "--node",
                    "" + id,
                    "--members",
                    String.join(",", members),
                    "--founding",
                    "drill");
        }
        IDS.forEach(id -> start("new-", id));
        checkCounts();
        write();
    }

    private void start(String prefix, int id) {
        nodes.put(
                id,
                PaxosNode.builder(new Tally(), Codec.utf8(), Codec.int64())
                        .member(id, Membership.of(members.toArray(String[]::new)))
                        .storage(FileStorage.at(root.resolve(prefix + id)).withSegmentBytes(SEGMENT_BYTES))
                        .retention(Retention.defaults()
                                .withSnapshotEveryBytes(2 * SEGMENT_BYTES)
                                .withKeepBytes(0)
                                .withUnverifiedSnapshotLogBytes(0))
                        .transport(NettyTransport.tcp())
                        .start());
    }

    private void stopAll() {
        nodes.values().forEach(PaxosNode::close);
        nodes.clear();
    }

    private void write() {
        for (int i = 0; i < COMMANDS_PER_ROUND; i++) {
            long count = Objects.requireNonNull(nodes.get(1))
                    .propose(COMMAND, TIMEOUT)
                    .join();
            check(count == ++acknowledged, "command " + acknowledged + " returned " + count);
        }
        checkCounts();
    }

    private void checkCounts() {
        nodes.forEach((id, node) -> {
            long count = node.reader(Tally.class)
                    .read(Consistency.LINEARIZABLE, tally -> tally.count, TIMEOUT)
                    .join();
            check(count == acknowledged, "member " + id + " has " + count + " of " + acknowledged + " commands");
        });
    }

    /** Windows keeps the name of a deleted file for as long as a handle is open, so a leak shows in this count. */
    private long segments(String directory) {
        return files(directory).stream()
                .filter(file -> file.getName().startsWith("journal-"))
                .count();
    }

    private List<File> files(String directory) {
        return List.of(Objects.requireNonNull(root.resolve(directory).toFile().listFiles(File::isFile)));
    }

    /** Windows refuses to replace a file to which any handle is open. */
    private void checkReleased(String directory) throws IOException {
        for (File file : files(directory)) {
            Files.move(Files.writeString(root.resolve("other"), ""), file.toPath(), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private void paxos(String... arguments) throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-jar", paxosJar));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getInputStream().transferTo(System.out);
        check(process.waitFor() == 0, "paxos " + arguments[0] + " has failed");
    }

    private static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            check(endNanos - System.nanoTime() > 0, "timed out waiting until " + what);
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }

    private static void check(boolean holds, String failure) {
        if (!holds) {
            throw new IllegalStateException(failure);
        }
    }
}
