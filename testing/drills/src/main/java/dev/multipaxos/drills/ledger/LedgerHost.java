package dev.multipaxos.drills.ledger;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.rocksdb.RocksRangeStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;

/** One host of the ledger. It exits when its standard input is closed, so it does not outlive its parent process. */
public final class LedgerHost {

    /** The text that the host prints after each start. */
    static final String SERVES = "the host serves";

    private LedgerHost() {}

    /**
     * Runs a host.
     *
     * @param arguments the host's id, its new or existing data directory, the values of {@link Setup#rate} and
     *     {@link Setup#dataBytes}, and all hosts as {@code id=host:port}
     * @throws IOException if standard input cannot be read
     */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[1]);
        String[] hosts = Arrays.copyOfRange(arguments, 4, arguments.length);
        Setup setup = new Setup(hosts.length, Integer.parseInt(arguments[2]), Long.parseLong(arguments[3]));
        RangeServer.Builder builder = RangeServer.on(PaxosHost.builder()
                .member(Integer.parseInt(arguments[0]), Membership.of(hosts))
                .storage(FileStorage.at(directory.resolve("journal"))
                        .withSegmentBytes(setup.dataBytes() >= 256 << 20 ? 64 << 20 : 4 << 20))
                .transport(NettyTransport.tcp()));
        if (setup.isOnDisk()) {
            builder.store(RocksRangeStore.at(directory.resolve("ranges"))).splitBytes(setup.splitBytes());
        } else {
            builder.splitLoad(setup.splitCallsPerSecond(), setup.splitAfter());
        }
        try (RangeServer server = builder.start()) {
            System.out.println(SERVES + " on " + server.host().address());
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
