package peerbench;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.rocksdb.RocksRangeStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/**
 * A range server process, which exits when its standard input is closed. The arguments are a directory, the server's id
 * and the initial members.
 */
final class RangesNode {
    private RangesNode() {}

    public static void main(String[] words) throws IOException {
        int id = Integer.parseInt(words[1]);
        PaxosHost.Builder host = PaxosHost.builder()
                .storage(FileStorage.at(Path.of(words[0], "host" + id)))
                .transport(NettyTransport.tcp())
                .member(id, Membership.of(Arrays.copyOfRange(words, 3, words.length)));
        // The benchmark compares fixed numbers of ranges, so the thresholds are set high enough to prevent automatic
        // splits.
        RangeServer.Builder builder =
                RangeServer.on(host).splitBytes(1L << 30).splitLoad(1_000_000, Duration.ofHours(1));
        if (Boolean.parseBoolean(words[2])) {
            builder.store(RocksRangeStore.at(Path.of(words[0], "store" + id)));
        }
        try (RangeServer server = builder.start()) {
            System.out.println("@started=true");
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
