package dev.multipaxos.examples.counter;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Keeps one counter per customer, and runs each counter in its own group. Start three processes. The first argument of
 * each process is its number (1, 2 or 3), and the remaining arguments are customer names.
 */
public final class ManyCounters {

    static final GroupType<HelloCounter, Long, Long> COUNTER =
            GroupType.of("counter", name -> new HelloCounter(), Codec.int64(), Codec.int64());

    private ManyCounters() {}

    public static void main(String[] args) {
        if (args.length == 0) {
            System.err.println("usage: ManyCounters 1|2|3 [NAME...]");
            System.exit(2);
        }
        int number = Integer.parseInt(args[0]);
        var addresses = List.of("127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103");
        PaxosHost host = PaxosHost.builder()
                .cluster("counters", addresses, addresses.get(number - 1))
                .storage(FileStorage.at(Path.of("data", "host-" + number)))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(Duration.ofMinutes(5))) // bootstrap waits for all hosts
                .types(COUNTER)
                .start();
        for (int i = 1; i < args.length; i++) {
            var counter = host.create(COUNTER, args[i]).join(); // returns the group if it already exists
            System.out.printf("%s: %d%n", counter.name(), counter.propose(1L).join());
        }
    }
}
