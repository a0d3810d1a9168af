package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A program that runs a lone node or host, and prints how many commands it has executed in all its runs. */
public final class TrimmingMember {

    /** Counts the commands. Its snapshots are so large that a host stores them as files. */
    private static final class Tally implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            byte[] state = ByteBuffer.allocate(2 << 20).putLong(count).array();
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = ByteBuffer.wrap(in.readAllBytes()).getLong();
        }
    }

    private TrimmingMember() {}

    /**
     * Proposes a command and takes a snapshot.
     *
     * @param arguments the directory, the address to listen on, {@code node} or {@code host}, and {@code once} or
     *     {@code trim}. The latter repeats the work until the first segments of the journal are gone
     */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Membership alone = Membership.of("1=127.0.0.1:11001"); // A lone member never uses its address.
        boolean trims = arguments[3].equals("trim");
        FileStorage storage = FileStorage.at(directory).withSegmentBytes(256 << 10);
        Timing patient = Timing.defaults().withCallDeadline(Duration.ofSeconds(40));
        Retention retention = trims
                ? Retention.defaults()
                        .withSnapshotEveryBytes(256 << 10)
                        .withKeepBytes(0)
                        .withUnverifiedSnapshotLogBytes(0)
                : Retention.defaults();
        List<Path> untilGone = trims ? segments(directory) : List.of();
        if (arguments[2].equals("node")) {
            try (var node = PaxosNode.builder(new Tally(), Codec.utf8(), Codec.int64())
                    .member(1, alone)
                    .bind(arguments[1])
                    .storage(storage)
                    .timing(patient)
                    .retention(retention)
                    .transport(NettyTransport.tcp())
                    .start()) {
                work(node, node::snapshot, untilGone);
            }
            return;
        }
        var type = GroupType.of("tally", name -> new Tally(), Codec.utf8(), Codec.int64());
        try (PaxosHost host = PaxosHost.builder()
                .types(type)
                .member(1, alone)
                .bind(arguments[1])
                .storage(storage)
                .timing(patient)
                .retention(retention)
                .transport(NettyTransport.tcp())
                .start()) {
            var group = host.create(type, "only").join();
            work(group, group::snapshot, untilGone);
        }
    }

    private static List<Path> segments(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".log")).toList();
        }
    }

    private static void work(
            GroupHandle<String, Long> group, Supplier<CompletableFuture<Long>> snapshot, List<Path> untilGone) {
        long count;
        do {
            count = group.propose("x".repeat(60_000)).join();
            snapshot.get().join();
        } while (untilGone.stream().anyMatch(Files::exists));
        System.out.println("commands: " + count);
    }
}
