package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A member process that prints one line for each line of its input, and exits when its input ends. The program also
 * runs with the previous release, so it uses only the API of that release.
 */
final class LanesMember {

    private LanesMember() {}

    /** Runs a member. The arguments are the member's id, the list of all members, and the member's data directory. */
    public static void main(String[] arguments) throws IOException {
        Lanes lanes = new Lanes();
        serve(
                lanes,
                PaxosNode.builder(lanes, Codec.utf8(), Codec.utf8())
                        .member(Integer.parseInt(arguments[0]), Membership.of(arguments[1].split(",")))
                        .storage(FileStorage.at(Path.of(arguments[2])).withSegmentBytes(16 << 10))
                        .transport(NettyTransport.tcp())
                        .timing(Timing.defaults().withLease(Timing.defaults().electionTimeout()))
                        .retention(Retention.defaults()
                                .withSnapshotEveryBytes(64 << 10)
                                .withKeepBytes(32 << 10)
                                .withTransferBytesPerSecond(64 << 20)));
    }

    static void serve(Lanes lanes, PaxosNode.Builder<String, String> builder) throws IOException {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
                PaxosNode<String, String> node = builder.start()) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println(answer(line, lanes, node));
            }
        }
    }

    private static String answer(String line, Lanes lanes, PaxosNode<String, String> node) {
        return switch (line) {
            case "state" -> node.read(Consistency.LOCAL, lanes::text).join();
            case "leader" -> Integer.toString(node.status().leader());
            case "snapshot" -> Long.toString(node.snapshot().join());
            case "halt" -> {
                lanes.haltAtNext();
                yield "at the next command";
            }
            default -> throw new IllegalArgumentException(line);
        };
    }
}
