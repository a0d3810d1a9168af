import com.google.protobuf.Int64Value;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.codecs.Protobuf;
import dev.multipaxos.settings.PaxosSettings;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.Version;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs three members on the shaded jar, while the application uses its own protobuf-java and Netty. */
public final class ShadedCluster implements StateMachine<Int64Value, Int64Value> {
    private long sum;

    @Override
    public Int64Value apply(Context at, Int64Value delta) {
        sum += delta.getValue();
        return Int64Value.of(sum);
    }

    @Override
    public Snapshot snapshot() {
        return Int64Value.of(sum)::writeTo;
    }

    @Override
    public void restore(InputStream in) throws IOException {
        sum = Int64Value.parseFrom(in).getValue();
    }

    public static void main(String[] args) throws IOException {
        PooledByteBufAllocator.DEFAULT.buffer().release();
        String members;
        try (var a = new ServerSocket(0);
                var b = new ServerSocket(0);
                var c = new ServerSocket(0)) {
            members = "1=127.0.0.1:%s,2=127.0.0.1:%s,3=127.0.0.1:%s"
                    .formatted(a.getLocalPort(), b.getLocalPort(), c.getLocalPort());
        }
        Codec<Int64Value> codec = Protobuf.codec(Int64Value.parser());
        List<PaxosNode<Int64Value, Int64Value>> nodes = new ArrayList<>();
        try {
            for (String id : List.of("1", "2", "3")) {
                PaxosSettings settings = PaxosSettings.from(Map.of(
                        "multipaxos.id", id, "multipaxos.members", members, "multipaxos.directory", "data-" + id));
                nodes.add(settings.configure(PaxosNode.builder(new ShadedCluster(), codec, codec))
                        .start());
            }
            long total = 0;
            for (var node : nodes) {
                total = node.propose(Int64Value.of(1), Duration.ofMinutes(2))
                        .join()
                        .getValue();
            }
            if (total != 3) {
                throw new AssertionError("expected the sum 3, but found " + total);
            }
            System.out.println("Three members agreed. The application uses "
                    + Version.identify().get("netty-common"));
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }
}
