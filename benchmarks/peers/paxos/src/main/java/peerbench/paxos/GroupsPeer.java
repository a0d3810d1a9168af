package peerbench.paxos;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.HostClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import peerbench.Client;
import peerbench.Env;
import peerbench.Replica;

/** Runs {@code paxos:groups=N}: three hosts with N groups. The client writes to the groups in turn. */
final class GroupsPeer {
    private static final GroupType<PaxosPeer.Counter, Bytes, Long> COUNTER =
            GroupType.of("counter", name -> new PaxosPeer.Counter(), Codec.bytes(), Codec.int64());

    private GroupsPeer() {}

    private static List<String> names(Env env) {
        return IntStream.range(0, env.number("groups", 0))
                .mapToObj(group -> "g" + group)
                .toList();
    }

    static Replica start(int id, Env env) {
        PaxosHost host = HostReplica.builder(id, env).types(COUNTER).start();
        if (id == 0) {
            names(env).stream().map(name -> create(host, name)).toList().forEach(CompletableFuture::join);
        }
        return new HostReplica(id + 1, host, host);
    }

    /** Creates a group, and retries while the other hosts are still starting. */
    private static CompletableFuture<Object> create(PaxosHost host, String name) {
        return host.create(COUNTER, name)
                .<Object>thenApply(group -> group)
                .exceptionallyCompose(failure -> failure.getCause() instanceof PaxosException.Unavailable
                        ? create(host, name)
                        : CompletableFuture.failedFuture(failure));
    }

    static Client connect(Env env) {
        HostClient client = HostClient.builder().servers(env.servers()).start();
        List<HostClient.Group<Bytes, Long>> groups = names(env).stream()
                .map(name -> client.group(name, Codec.bytes(), Codec.int64()))
                .toList();
        groups.stream()
                .map(group -> group.propose(Bytes.utf8("first"), Duration.ofMinutes(2)))
                .toList()
                .forEach(CompletableFuture::join);
        return new Client() {
            private int next;

            @Override
            public void write(byte[] command, Done done) {
                next = (next + 1) % groups.size();
                PaxosPeer.tell(groups.get(next).propose(Bytes.wrap(command)), done);
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
