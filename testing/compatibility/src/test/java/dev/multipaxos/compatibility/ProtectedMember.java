package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Like {@link LanesMember}, but starts with {@code cluster(...)} and the {@link Protection} of its process. */
final class ProtectedMember {

    private ProtectedMember() {}

    /** Runs a member, with the arguments of {@link LanesMember#main}. */
    public static void main(String[] arguments) throws IOException {
        int position = Integer.parseInt(arguments[0]);
        List<String> addresses = List.of(arguments[1].replaceAll("\\d+=", "").split(",", -1));
        Lanes lanes = new Lanes();
        LanesMember.serve(
                lanes,
                PaxosNode.builder(lanes, Codec.utf8(), Codec.utf8())
                        .cluster("orders", addresses, addresses.get(position - 1))
                        .storage(FileStorage.at(Path.of(arguments[2])).withSegmentBytes(64 << 10))
                        .transport(Protection.ofThisProcess().transport("db" + position))
                        .timing(Timing.defaults().withLease(Timing.defaults().electionTimeout())));
    }
}
