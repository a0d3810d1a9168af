package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.util.function.Consumer;

/** A node whose state machine has a store of its own. */
final class StoreService implements Service {

    @Override
    public Server start(int id, Membership founders, Path directory) {
        return new NodeServer(directory, node -> node.member(id, founders));
    }

    /** Starts a node that joins a cluster, and returns when it is a member. */
    Server join(Member self, String seed, Path directory) {
        NodeServer server = new NodeServer(directory, node -> node.join(self, seed));
        server.node.members().add(self.id()).future().join();
        return server;
    }

    private static final class NodeServer implements Server {
        private final StoredLanes lanes;
        private final PaxosNode<String, String> node;

        NodeServer(Path directory, Consumer<PaxosNode.Builder<String, String>> membership) {
            lanes = new StoredLanes(directory.resolve("store"));
            PaxosNode.Builder<String, String> builder = PaxosNode.builder(lanes, Codec.utf8(), Codec.utf8())
                    .storage(Service.storage(directory.resolve("log")))
                    .transport(NettyTransport.tcp())
                    .timing(TIMING)
                    .retention(RETENTION);
            membership.accept(builder);
            node = builder.start();
        }

        @Override
        public String state() {
            return node.read(Consistency.LOCAL, lanes::text).join();
        }

        @Override
        public int leader() {
            return node.status().leader();
        }

        @Override
        public void snapshot() {
            node.snapshot().join();
        }

        @Override
        public int installs() {
            return node.read(Consistency.LOCAL, lanes::installs).join();
        }

        @Override
        public void close() {
            node.close();
        }
    }

    @Override
    public Client connect(String[] servers) {
        PaxosClient<String, String> client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(servers)
                .deadline(DEADLINE)
                .start();
        return new Client() {
            @Override
            public void write(String lane, long number) {
                client.propose(Lanes.paddedCommand(lane, number)).join();
            }

            @Override
            public long read(String lane) {
                return Long.parseLong(
                        client.read(Consistency.LINEARIZABLE, lane).join());
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
