package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Sends commands from a client and receives them back as results. Their sizes are near the batch, chunk and frame
 * limits.
 */
@Timeout(300)
class SizesOverTcpTest {

    /** Returns each command as its own result, and keeps a running hash of all commands. */
    private static final class Echo implements StateMachine<Bytes, Bytes> {
        private long hash;

        @Override
        public Bytes apply(Context at, Bytes command) {
            hash = 31 * hash + command.hashCode();
            return command;
        }

        long hash() {
            return hash;
        }

        @Override
        public Snapshot snapshot() {
            long captured = hash;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            hash = new DataInputStream(in).readLong();
        }
    }

    private static final Limits LIMITS = Limits.defaults();

    private static List<Integer> sizes() {
        List<Integer> sizes = new ArrayList<>();
        for (int border : new int[] {0, 4_096, 16 << 10, LIMITS.batchBytes(), 256 << 10, LIMITS.valueBytes()}) {
            for (int bytes = border - 40; bytes <= border + 1; bytes += border > 100_000 ? 8 : 3) {
                if (bytes >= 0 && bytes <= LIMITS.valueBytes()) {
                    sizes.add(bytes);
                }
            }
        }
        sizes.add(LIMITS.valueBytes());
        return sizes;
    }

    private static Bytes random(int bytes) {
        byte[] content = new byte[bytes];
        new SplittableRandom(bytes).nextBytes(content);
        return Bytes.wrap(content);
    }

    @Test
    void commands_of_boundary_sizes_are_echoed_intact_and_reach_a_member_that_was_offline() throws Exception {
        try (Service<Bytes, Bytes> service = new Service<>(Echo::new, id -> Codec.bytes(), Codec.bytes())) {
            service.awaitLeader();
            Cluster.awaitBootstrapped(service.nodes.toArray(PaxosNode[]::new));
            service.without(3, () -> {
                for (int bytes : sizes()) {
                    assertThat(service.client.propose(random(bytes)).join())
                            .as("%d bytes", bytes)
                            .isEqualTo(random(bytes));
                }
            });
            List<Long> hashes = new ArrayList<>();
            for (PaxosNode<Bytes, Bytes> node : service.nodes) {
                hashes.add(node.reader(Echo.class)
                        .read(Consistency.LINEARIZABLE, Echo::hash)
                        .join());
            }
            assertThat(hashes).containsOnly(hashes.get(0));
            assertThatThrownBy(() -> service.client.propose(random(LIMITS.valueBytes() + 1)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(String.valueOf(LIMITS.valueBytes()));
        }
    }
}
