package dev.multipaxos.examples.ledger;

import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.List;

/** A range server. Start three processes with the numbers 1, 2 and 3, then run {@link HelloRangesClient}. */
public final class HelloRanges {

    private HelloRanges() {}

    public static void main(String[] args) {
        if (args.length != 1 || !args[0].matches("[123]")) {
            System.err.println("usage: HelloRanges 1|2|3");
            System.exit(2);
        }
        int number = Integer.parseInt(args[0]);
        var addresses = List.of("127.0.0.1:7201", "127.0.0.1:7202", "127.0.0.1:7203");
        PaxosHost.Builder host = PaxosHost.builder()
                .cluster("ranges", addresses, addresses.get(number - 1))
                .storage(FileStorage.at(Path.of("data", "ranges-" + number)))
                .transport(NettyTransport.tcp());
        RangeServer server = RangeServer.on(host).start(); // keeps the process alive
        System.out.println("serving on " + server.host().address());
    }
}
