package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RequestIdsAfterRestartTest {

    /** Records the ids of a node's requests to its peers, across restarts. */
    private static final class RequestIdRecorder extends ForwardingTransport {
        private final Queue<String> requestIds;

        RequestIdRecorder(Transport delegate, Queue<String> requestIds) {
            super(delegate);
            this.requestIds = requestIds;
        }

        @Override
        public boolean send(int node, Bytes head, Bytes body) {
            byte[] frame = Arrays.copyOf(head.toArray(), head.length() + body.length());
            System.arraycopy(body.toArray(), 0, frame, head.length(), body.length());
            try {
                PeerCodec.decode(Bytes.wrap(frame), new PeerFrames() {
                    @Override
                    public void onMessage(Envelope envelope, Message message) {}

                    @Override
                    public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
                        if (controlMessage instanceof ControlMessage.ReadIndex question) {
                            requestIds.add("read " + question.id());
                        } else if (controlMessage instanceof ControlMessage.Forward forward) {
                            requestIds.add("forward " + forward.id());
                        }
                    }
                });
            } catch (WireException e) {
                throw new IllegalStateException(e);
            }
            return super.send(node, head, body);
        }
    }

    @Test
    @Tag("slow")
    void request_ids_are_not_reused_after_a_restart() {
        List<Queue<String>> requestIds =
                List.of(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>());
        try (Cluster cluster = new Cluster(3)) {
            cluster.customizer = (id, builder) ->
                    builder.transport(new RequestIdRecorder(cluster.network.transport(id), requestIds.get(id - 1)));
            for (int run = 1; run <= 2; run++) { // At least one of the three nodes is a follower in both runs.
                cluster.startAll();
                for (PaxosNode<Long, Long> node : cluster.nodes.values()) {
                    node.propose(1L).join();
                    node.read(Consistency.LINEARIZABLE, () -> 0L).join();
                }
                cluster.nodes.values().forEach(PaxosNode::close);
            }
        }
        assertThat(requestIds).allSatisfy(ofOne -> assertThat(ofOne).doesNotHaveDuplicates());
        assertThat(requestIds.stream().mapToInt(Queue::size).sum()).isPositive();
    }
}
