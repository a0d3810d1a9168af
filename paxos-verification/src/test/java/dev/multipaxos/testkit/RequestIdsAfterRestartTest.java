package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RequestIdsAfterRestartTest {

    private static final Membership MEMBERS = Membership.of("1=local:1", "2=local:2", "3=local:3");

    /** Records the ids of a node's requests to its peers, across restarts. */
    private static final class RequestIdRecorder extends PassingTransport {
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
                    public void onEdge(Envelope envelope, ControlMessage controlMessage) {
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
    void request_ids_are_not_reused_after_a_restart() {
        List<MemoryStorage> disks = List.of(new MemoryStorage(), new MemoryStorage(), new MemoryStorage());
        List<Queue<String>> requestIds =
                List.of(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>());
        for (int life = 1; life <= 2; life++) { // At least one of the three nodes is a follower in both runs.
            LocalNetwork network = new LocalNetwork(life);
            List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
            for (int id = 1; id <= 3; id++) {
                nodes.add(PaxosNode.builder(new Cluster.Counter(), Codec.int64(), Codec.int64())
                        .member(id, MEMBERS)
                        .storage(disks.get(id - 1))
                        .transport(new RequestIdRecorder(network.transport(id), requestIds.get(id - 1)))
                        .start());
            }
            for (PaxosNode<Long, Long> node : nodes) {
                node.propose(1L, Cluster.LONG).join();
                node.read(Consistency.LINEARIZABLE, () -> 0L, Cluster.LONG).join();
            }
            nodes.forEach(PaxosNode::close);
        }
        assertThat(requestIds).allSatisfy(ofOne -> assertThat(ofOne).doesNotHaveDuplicates());
        assertThat(requestIds.stream().mapToInt(Queue::size).sum()).isPositive();
    }
}
