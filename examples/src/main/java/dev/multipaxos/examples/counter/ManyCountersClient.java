package dev.multipaxos.examples.counter;

import dev.multipaxos.Codec;
import dev.multipaxos.transport.netty.HostClient;

/** Adds 1 to one of the {@link ManyCounters} from a client process. The argument is the counter's name. */
public final class ManyCountersClient {

    private ManyCountersClient() {}

    public static void main(String[] args) {
        if (args.length != 1) {
            System.err.println("usage: ManyCountersClient NAME");
            System.exit(2);
        }
        String[] servers = {"127.0.0.1:7101", "127.0.0.1:7102"};
        try (var client = HostClient.builder().servers(servers).start()) {
            var counter = client.group(args[0], Codec.int64(), Codec.int64());
            System.out.println(counter.propose(1L).join());
        }
    }
}
