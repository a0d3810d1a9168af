package dev.multipaxos.examples.ledger;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/** One host of the ledger. It exits when its standard input is closed, so it does not outlive its parent process. */
public final class LedgerHost {

    /** The text that the host prints after each start. */
    static final String SERVES = "the host serves";

    // This split threshold is far below the load that a range can serve, so that a split happens within seconds.
    private static final int SPLIT_CALLS_PER_SECOND = 25;
    private static final Duration SPLIT_AFTER = Duration.ofSeconds(1);

    private LedgerHost() {}

    /**
     * Runs a host.
     *
     * @param arguments the host's id, its new or existing data directory, and all hosts as {@code id=host:port}
     * @throws IOException if standard input cannot be read
     */
    public static void main(String[] arguments) throws IOException {
        PaxosHost.Builder host = PaxosHost.builder()
                .member(
                        Integer.parseInt(arguments[0]),
                        Membership.of(Arrays.copyOfRange(arguments, 2, arguments.length)))
                .storage(FileStorage.at(Path.of(arguments[1])).withSegmentBytes(4 << 20))
                .transport(NettyTransport.tcp());
        try (RangeServer server = RangeServer.on(host)
                .splitLoad(SPLIT_CALLS_PER_SECOND, SPLIT_AFTER)
                .start()) {
            System.out.println(SERVES + " on " + server.host().address());
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
