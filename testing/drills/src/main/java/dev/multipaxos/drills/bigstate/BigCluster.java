package dev.multipaxos.drills.bigstate;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.examples.kv.demo.FreePorts;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs three member processes. One member stays offline for so long that it can no longer catch up from the journals of
 * the other members.
 */
final class BigCluster implements AutoCloseable {
    /** The id of the member that goes offline. */
    static final int OFFLINE = 3;

    /** The id of a member that can replace the offline member. */
    static final int NEW = 4;

    private static final int MEMBERS = 3;
    private static final int SNAPSHOT_EVERY_MIB = 4;
    private static final int COMMAND_BYTES = 4 << 10;
    private static final int COMMANDS_AT_ONCE = 256;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int QUIET_POLLS = 10;
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final Path directory;
    private final List<String> addresses = new ArrayList<>();
    private final List<ServerProcess> servers = new ArrayList<>();

    /**
     * Configures the members without starting them.
     *
     * @param directory the directory for their files
     * @param heapMib the heap size of each member
     * @param stateMib the size of the state
     * @param transferMibPerSecond the rate limit of snapshot transfers
     */
    BigCluster(Path directory, int heapMib, long stateMib, long transferMibPerSecond) {
        this.directory = directory;
        FreePorts.find(NEW).forEach(port -> addresses.add("127.0.0.1:" + port));
        String members = IntStream.rangeClosed(1, MEMBERS)
                .mapToObj(id -> id + "=" + addresses.get(id - 1))
                .collect(Collectors.joining(","));
        for (int id = 1; id <= NEW; id++) {
            List<String> program = new ArrayList<>(List.of(BigStateProgram.class.getName(), "server"));
            program.addAll(List.of("--id", Integer.toString(id)));
            program.addAll(
                    id == NEW
                            ? List.of("--join", addresses.get(0), "--address", addresses.get(id - 1))
                            : List.of("--members", members));
            program.addAll(List.of("--data", directory.resolve("member-" + id).toString()));
            program.addAll(List.of("--state-mib", Long.toString(stateMib)));
            program.addAll(List.of("--snapshot-every-mib", Integer.toString(SNAPSHOT_EVERY_MIB)));
            program.addAll(List.of("--transfer-mib-per-second", Long.toString(transferMibPerSecond)));
            List<String> options = List.of("-Xmx" + heapMib + "m", "-XX:+ExitOnOutOfMemoryError");
            servers.add(new ServerProcess(options, program, directory, directory.resolve("member-" + id + ".log")));
        }
    }

    /** Starts the initial members that are not running. */
    void start() {
        servers.subList(0, MEMBERS).forEach(ServerProcess::start);
    }

    ServerProcess server(int id) {
        return servers.get(id - 1);
    }

    /** Returns the members that stay online. */
    List<ServerProcess> present() {
        return List.of(server(1), server(2));
    }

    /** Returns a client that connects to the given members. */
    PaxosClient<Bytes, Long> client(Integer... ids) {
        return PaxosClient.builder(Codec.bytes(), Codec.int64())
                .servers(IntStream.range(0, ids.length)
                        .mapToObj(i -> addresses.get(ids[i] - 1))
                        .toArray(String[]::new))
                .deadline(DEADLINE)
                .start();
    }

    /** {@return the current journal segments of the members that stay online} */
    private List<Path> journals() throws IOException {
        return files(name -> name.startsWith("journal-"));
    }

    /** Returns the files in the online members' data directories, filtered by file name. */
    private List<Path> files(Predicate<String> names) throws IOException {
        List<Path> found = new ArrayList<>();
        for (int id = 1; id <= MEMBERS; id++) {
            if (id != OFFLINE) {
                try (var files = Files.list(directory.resolve("member-" + id))) {
                    files.filter(file -> names.test(file.getFileName().toString()))
                            .forEach(found::add);
                }
            }
        }
        return found;
    }

    /**
     * Writes commands until the online members have deleted all journal segments that exist now. The slots in those
     * segments are then covered only by a snapshot, so the offline member needs a snapshot transfer.
     *
     * @return the total number of executed commands
     */
    long outgrowJournals(PaxosClient<Bytes, Long> client) throws IOException {
        List<Path> old = journals();
        long executed = 0;
        do {
            executed = burst(client);
        } while (old.stream().anyMatch(Files::exists));
        return executed;
    }

    /** Writes enough data to make each member take another snapshot. */
    void growBySnapshot(PaxosClient<Bytes, Long> client) {
        for (long written = 0;
                written <= (long) SNAPSHOT_EVERY_MIB << 20;
                written += COMMANDS_AT_ONCE * COMMAND_BYTES) {
            burst(client);
        }
    }

    private static long burst(PaxosClient<Bytes, Long> client) {
        List<CompletableFuture<Long>> open = new ArrayList<>();
        for (int i = 0; i < COMMANDS_AT_ONCE; i++) {
            open.add(client.propose(Bytes.wrap(new byte[COMMAND_BYTES])));
        }
        return open.stream().mapToLong(CompletableFuture::join).max().orElseThrow();
    }

    /** Waits until no online member is writing a snapshot. Clients must not write during the wait. */
    void awaitNoSnapshot() throws IOException {
        for (int quiet = 0; quiet < QUIET_POLLS; quiet++) {
            LockSupport.parkNanos(POLL_NANOS);
            if (!files(name -> name.endsWith(".snap.new")).isEmpty()) {
                quiet = -1;
            }
        }
    }

    @Override
    public void close() {
        servers.forEach(ServerProcess::kill);
    }
}
