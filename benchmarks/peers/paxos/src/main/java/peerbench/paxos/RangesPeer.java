package peerbench.paxos;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import java.util.concurrent.CompletableFuture;
import peerbench.Client;
import peerbench.Env;
import peerbench.Replica;

/** Runs {@code paxos:ranges=true}: three range servers. Each write is a transaction that puts a new key. */
final class RangesPeer {
    private RangesPeer() {}

    static Replica start(int id, Env env) {
        RangeServer server = RangeServer.on(HostReplica.builder(id, env)).start();
        return new HostReplica(id + 1, server.host(), server);
    }

    static Client connect(Env env) {
        Ranges ranges = Ranges.connect(env.servers());
        Table<Long, Bytes> table = ranges.table("commands", Codec.int64(), Codec.bytes());
        table.put(0L, Bytes.utf8("first"));
        return new Client() {
            private long written;

            @Override
            public void write(byte[] command, Done done) {
                long key = ++written;
                PaxosPeer.tell(
                        ranges.transactAsync(transaction -> {
                            transaction.put(table, key, Bytes.wrap(command));
                            return CompletableFuture.completedFuture(key);
                        }),
                        done);
            }

            @Override
            public void close() {
                ranges.close();
            }
        };
    }
}
