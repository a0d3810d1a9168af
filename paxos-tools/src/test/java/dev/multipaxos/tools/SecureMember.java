package dev.multipaxos.tools;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.nio.file.Path;
import java.util.List;

/** The member of {@code docs/guide/tls.md}, for {@link SecureDrillIT}. It runs until it is terminated. */
final class SecureMember {
    private SecureMember() {}

    /** The arguments are the data directory, the member's own address, and all addresses. */
    static void main(String[] arguments) {
        Path directory = Path.of(arguments[0]);
        String ownAddress = arguments[1];
        List<String> addresses = List.of(arguments).subList(2, arguments.length);
        PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .cluster("orders", addresses, ownAddress)
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tls(Tls.secret(System.getenv("PAXOS_SECRET"))))
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        IO.println("the member has started");
    }
}
