package dev.multipaxos.examples.metadata;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** Runs a member of the metadata service, or sends one request to it. */
final class MetadataService {
    private MetadataService() {}

    static PaxosNode<String, String> serve(Path directory, List<String> addresses, String ownAddress) {
        var metadata = new Metadata(RocksStore.at(directory.resolve("store")));
        String secret = System.getenv("PAXOS_SECRET"); // Without it, only loopback addresses are accepted.
        return PaxosNode.builder(metadata, Codec.utf8(), Codec.utf8())
                .cluster("metadata", addresses, ownAddress)
                .storage(FileStorage.at(directory.resolve("journal")))
                .transport(secret == null ? NettyTransport.tcp() : NettyTransport.tls(Tls.secret(secret)))
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        System.exit(1); // The node has logged the cause.
                    }
                })
                .start();
    }

    static String send(String server, String... words) {
        String request = String.join(" ", words);
        var builder = PaxosClient.builder(Codec.utf8(), Codec.utf8()).servers(server);
        String token = System.getenv("PAXOS_TOKEN");
        if (token != null) {
            builder.tls(Tls.token(token));
        }
        try (var client = builder.start()) {
            boolean isQuery = Set.of("get", "list", "count").contains(words[0]);
            return (isQuery ? client.read(Consistency.LINEARIZABLE, request) : client.propose(request)).join();
        }
    }
}
