package peerbench;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The processes of a cluster with a large state and no limit on the transfer rate. One has the members 1 and 2, and
 * changes the membership on request. Each further member has a new process, and reports when it can serve a read.
 */
final class BulkMember {
    static final String SECRET = "secret";
    static final String KEYS = "keys";

    private static final Duration LONG = Duration.ofMinutes(10);

    /** A state that costs nothing to write or to restore, so that only the library is measured. */
    private static final class Blocks implements StateMachine<String, Long> {
        private final byte[] block = new byte[1 << 20];
        private final long mib;
        private long restoredBytes;

        Blocks(long mib) {
            this.mib = mib;
            new Random(1).nextBytes(block);
        }

        @Override
        public Long apply(Context at, String command) {
            return 0L;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {
                for (long written = 0; written < mib; written++) {
                    out.write(block);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            byte[] buffer = new byte[64 << 10];
            for (int count; (count = in.read(buffer)) >= 0; ) {
                restoredBytes += count;
            }
        }
    }

    private BulkMember() {}

    /** The arguments are the folder, the size in MiB, whether to encrypt, a member's id or 0, and the addresses. */
    static void main(String[] words) throws IOException {
        int id = Integer.parseInt(words[3]);
        Blocks state = new Blocks(Long.parseLong(words[1]));
        if (id == 0) {
            serve(words);
        } else {
            long startNanos = System.nanoTime();
            PaxosNode<String, Long> node = builder(state, id, words)
                    .join(new Member(id, words[6]), words[4])
                    .start();
            System.out.println("@started=true");
            long bytes = node.read(Consistency.LINEARIZABLE, () -> state.restoredBytes, LONG)
                    .join();
            Options.require(bytes == state.mib << 20, "the member has restored " + bytes + " bytes");
            System.out.println("@seconds=" + (System.nanoTime() - startNanos) / 1e9);
            System.in.readAllBytes();
        }
        Runtime.getRuntime().halt(0);
    }

    private static void serve(String[] words) throws IOException {
        Membership both = Membership.of("1=" + words[4], "2=" + words[5]);
        long mib = Long.parseLong(words[1]);
        List<PaxosNode<String, Long>> nodes = List.of(
                builder(new Blocks(mib), 1, words).member(1, both).start(),
                builder(new Blocks(mib), 2, words).member(2, both).start());
        PaxosNode<String, Long> first = nodes.getFirst();
        for (String line; (line = IO.readln()) != null; ) {
            String[] request = line.split(" ", 0);
            switch (request[0]) {
                case "snapshot" -> { // The log is trimmed afterwards, so a new member needs the snapshot.
                    for (int i = 0; i < 8; i++) {
                        first.propose("x".repeat(512 << 10), LONG).join();
                    }
                    nodes.forEach(node -> node.snapshot().join());
                }
                case "add" ->
                    first.members().add(Integer.parseInt(request[1])).future().join();
                default ->
                    first.members()
                            .remove(Integer.parseInt(request[1]))
                            .future()
                            .join();
            }
            System.out.println("@done=true");
        }
    }

    private static PaxosNode.Builder<String, Long> builder(Blocks state, int id, String[] words) throws IOException {
        Path folder = Path.of(words[0]);
        Path data = folder.resolve("member" + id);
        boolean encrypts = Boolean.parseBoolean(words[2]);
        FileStorage storage =
                encrypts ? FileStorage.at(data, StorageKeys.file(folder.resolve(KEYS))) : FileStorage.at(data);
        return PaxosNode.builder(state, Codec.utf8(), Codec.int64())
                .storage(storage.withSegmentBytes(2 << 20))
                .transport(
                        encrypts
                                ? NettyTransport.tls(Tls.secret(Files.readString(folder.resolve(SECRET))))
                                : NettyTransport.tcp())
                .retention(Retention.defaults()
                        .withTransferBytesPerSecond(1L << 40)
                        .withKeepBytes(0)
                        .withUnverifiedSnapshotLogBytes(0));
    }
}
