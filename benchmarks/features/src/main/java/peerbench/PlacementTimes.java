package peerbench;

import static peerbench.Pairs.timed;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Times the move of a placed group, whose state is a directory, between three hosts in one JVM. */
final class PlacementTimes {

    private static final Duration LONG = Duration.ofMinutes(10);
    private static final int FILE_MIB = 16;

    /** Each command adds an immutable file, so a save needs only hard links. */
    private record Segments(Path storeDirectory) implements DirectoryStateMachine<Long, Long> {

        @Override
        public Long apply(Context at, Long number) {
            try {
                Files.write(live().resolve("segment-" + number), content(number));
                return number;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private Path live() throws IOException {
            return Files.createDirectories(storeDirectory.resolve("live"));
        }

        @Override
        public void save(Path target) throws IOException {
            link(live(), target);
        }

        @Override
        public void load(Path source) throws IOException {
            Cluster.delete(live());
            link(source, live());
        }

        private static void link(Path from, Path to) throws IOException {
            for (File file : from.toFile().listFiles()) {
                Files.createLink(to.resolve(file.getName()), file.toPath());
            }
        }

        int count() {
            return storeDirectory.resolve("live").toFile().list().length;
        }
    }

    private final List<PaxosHost> hosts = new ArrayList<>();
    private final List<PaxosGroup<Segments, Long, Long>> groups = new ArrayList<>();
    private int owner = 1;

    private PlacementTimes() {}

    private static byte[] content(long number) {
        byte[] bytes = new byte[FILE_MIB << 20];
        new SplittableRandom(number).nextBytes(bytes);
        return bytes;
    }

    static void measure(Pairs pairs) throws Exception {
        PlacementTimes times = new PlacementTimes();
        try {
            times.run(pairs, Math.max(1, pairs.mib() / FILE_MIB));
        } finally {
            times.hosts.forEach(PaxosHost::close);
        }
    }

    private void run(Pairs pairs, int files) throws Exception {
        String[] founders = PaxosSqlBank.founders();
        for (int id = 1; id <= founders.length; id++) {
            Path stores = pairs.folder().resolve("stores" + id);
            GroupType<Segments, Long, Long> type = GroupType.ofDirectories(
                    "segments", name -> new Segments(stores.resolve(name)), Codec.int64(), Codec.int64());
            PaxosHost host = PaxosHost.builder()
                    .member(id, Membership.of(founders))
                    .storage(FileStorage.at(pairs.folder().resolve("host" + id)).withSegmentBytes(2 << 20))
                    .transport(NettyTransport.tcp())
                    .retention(Retention.defaults().withTransferBytesPerSecond(1L << 40))
                    .types(type)
                    .start();
            hosts.add(host);
            groups.add(host.group(type, "moved"));
            if (id == founders.length) {
                host.create(type, "moved", List.of(owner)).join();
            }
        }
        Path plain = pairs.folder().resolve("plain");
        try (OutputStream out = Files.newOutputStream(plain)) {
            for (long file = 0; file < files; file++) {
                groups.getFirst().propose(file, LONG).join();
                out.write(content(file));
            }
        }
        groups.getFirst().snapshot().join();
        pairs.once("move", timed(() -> move(files)), SocketCopy.of(plain));
    }

    private void move(int files) {
        owner = owner % hosts.size() + 1;
        PaxosGroup<Segments, Long, Long> group = groups.get(owner - 1);
        group.setHosts(List.of(owner)).join();
        int count = group.read(Consistency.LINEARIZABLE, Segments::count).join();
        Options.require(count == files, "the moved group has " + count + " files");
    }
}
