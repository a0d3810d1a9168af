package dev.multipaxos.examples.metadata;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletionException;

/** Runs a member of the metadata service, or sends one request to it. */
public final class MetadataService {
    private static final String USAGE = """
            usage: metadata serve DIRECTORY ID ID=HOST:PORT...
                   metadata HOST:PORT create|update /PATH ATTRIBUTES
                   metadata HOST:PORT rename /FROM /TO
                   metadata HOST:PORT get|delete /PATH
                   metadata HOST:PORT list|count /PREFIX    (list shows the first 100 paths)""";

    private MetadataService() {}

    public static void main(String[] args) {
        try {
            if (args.length >= 4 && args[0].equals("serve") && args[2].matches("[0-9]{1,9}")) {
                var members = Membership.of(Arrays.copyOfRange(args, 3, args.length));
                var node = serve(Path.of(args[1]), Integer.parseInt(args[2]), members);
                Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            } else if (args.length >= 3 && !args[0].equals("serve")) {
                String response = send(args[0], Arrays.copyOfRange(args, 1, args.length));
                System.out.println(response);
                System.exit(response.startsWith("error:") ? 1 : 0);
            } else {
                System.err.println(USAGE);
                System.exit(2);
            }
        } catch (PaxosException | CompletionException | IllegalArgumentException e) {
            System.err.println("metadata: " + e.getMessage());
            System.exit(1);
        }
    }

    static PaxosNode<String, String> serve(Path directory, int id, Membership members) {
        var metadata = new Metadata(RocksStore.at(directory.resolve("store")));
        return PaxosNode.builder(metadata, Codec.utf8(), Codec.utf8())
                .member(id, members)
                .storage(FileStorage.at(directory.resolve("journal")))
                .transport(NettyTransport.tcp())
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
        try (var client =
                PaxosClient.builder(Codec.utf8(), Codec.utf8()).servers(server).start()) {
            boolean isQuery = Set.of("get", "list", "count").contains(words[0]);
            return (isQuery ? client.read(Consistency.LINEARIZABLE, request) : client.propose(request)).join();
        }
    }
}
