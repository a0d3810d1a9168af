package dev.multipaxos.drills.bigstate;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs one member until standard input is closed. */
@Command(name = "server", description = "Runs one member until standard input is closed.", sortOptions = false)
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class BigStateServer implements Callable<Integer> {
    static final int SEGMENT_BYTES = 1 << 20;

    /**
     * With a small pipeline window, the members keep few slots in memory. A member that was offline therefore cannot
     * catch up from their memory and needs a snapshot.
     */
    private static final int ALPHA = 32;

    @Option(names = "--id", required = true, description = "This member's id.")
    private int id;

    @Option(names = "--members", split = ",", paramLabel = "ID=HOST:PORT", description = "All initial members.")
    private String[] members = {};

    @Option(
            names = "--join",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Instead of --members: one or more members of a running cluster.")
    private String[] join = {};

    @Option(
            names = "--address",
            paramLabel = "HOST:PORT",
            description = "With --join: the address at which the other members reach this one.")
    private String address = "";

    @Option(names = "--data", required = true, paramLabel = "DIR", description = "Where the member keeps its files.")
    private Path data;

    @Option(names = "--state-mib", required = true, paramLabel = "N", description = "The size of the state in MiB.")
    private long stateMib;

    @Option(
            names = "--snapshot-every-mib",
            required = true,
            paramLabel = "N",
            description = "Take a snapshot when the journal has grown by N MiB.")
    private long snapshotEveryMib;

    @Option(
            names = "--transfer-mib-per-second",
            required = true,
            paramLabel = "N",
            description = "The rate limit of snapshot transfers, in MiB per second.")
    private long transferMibPerSecond;

    @Override
    public Integer call() throws IOException {
        System.setProperty("kv.log", "INFO"); // logback.xml reads this, so set it before the first log call.
        PaxosNode.Builder<Bytes, Long> builder =
                PaxosNode.builder(new BigState(stateMib << 20), Codec.bytes(), Codec.int64());
        if (join.length == 0) {
            builder.member(id, Membership.of(members));
        } else {
            builder.join(new Member(id, address), join);
        }
        try (PaxosNode<Bytes, Long> node = builder.storage(FileStorage.at(data).withSegmentBytes(SEGMENT_BYTES))
                .transport(NettyTransport.tcp())
                .limits(Limits.defaults().withAlpha(ALPHA).withRing(2 * ALPHA))
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(snapshotEveryMib << 20)
                        .withKeepBytes(0)
                        .withTransferBytesPerSecond(transferMibPerSecond << 20)
                        .withUnverifiedSnapshotLogBytes((16 * snapshotEveryMib) << 20))
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        System.exit(1); // The node has already logged the cause.
                    }
                })
                .start()) {
            System.out.println(
                    "member " + id + " is ready on port " + node.status().port());
            while (System.in.read() >= 0) {
                // Discard the input and wait for its end.
            }
        }
        return 0;
    }
}
