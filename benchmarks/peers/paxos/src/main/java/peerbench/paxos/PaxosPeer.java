package peerbench.paxos;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.micrometer.PaxosMetrics;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.SharedThreads;
import dev.multipaxos.transport.netty.Tls;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import peerbench.ApplyCost;
import peerbench.Certificates;
import peerbench.Client;
import peerbench.Env;
import peerbench.Handshake;
import peerbench.Peer;
import peerbench.Replica;

/**
 * Runs this library with its defaults, as the README teaches. A remote write uses {@link PaxosClient} and a session. A
 * local write calls {@link PaxosNode#propose} on the leader. Every acknowledged write is fsynced on a majority. The
 * options are:
 *
 * <ul>
 * <li>{@code inflight=N} raises a client's limit on pending calls.
 * <li>{@code secret=true}, with {@code tls=true}, gives the members a secret and the clients a token instead of
 *     certificates.
 * <li>{@code lan=true} uses {@link Timing#lan}.
 * <li>{@code shared=false} runs the protocol and the connections on separate threads.
 * <li>{@code loop=true} fsyncs the journal on the protocol thread.
 * <li>{@code lease=true} uses lease reads.
 * <li>{@code proved=true} makes a member trim its log as if it had already verified a snapshot by restoring that
 *     snapshot. The member then keeps no extra log slots as a fallback.
 * <li>{@code read} sets the freshness of reads: {@code quorum}, {@code age} (at most one second old), {@code bookmark}
 *     or {@code local}.
 * <li>{@code replicas=5} sets the number of replicas.
 * <li>{@code metrics=true} records Prometheus metrics.
 * <li>{@code codec=own} decodes commands with an application-defined codec instead of a built-in codec. The leader must
 *     run such a codec on another thread.
 * </ul>
 */
public final class PaxosPeer implements Peer {
    private static final int CLIENT_BYTES = 64 << 20;

    /** A class of its own, because an older build from {@code jars=} has no secrets. */
    private static final class Secret {
        static final Tls TLS = Tls.secret("0123456789abcdef".repeat(2));
        static final Tls TOKEN = Tls.token(TLS.clientToken("client"));
    }

    private SharedThreads fleet;

    @Override
    public boolean supportsTls() {
        return true;
    }

    @Override
    public String version() {
        return "0.1.0-SNAPSHOT";
    }

    private static Tls tls(Certificates own) {
        return Tls.pem(
                        own.certificate().toPath(),
                        own.key().toPath(),
                        own.authority().toPath())
                .withMembers("*.member.bench")
                .withClients("*.client.bench");
    }

    @Override
    public boolean forwardsWrites() {
        return true;
    }

    @Override
    public Replica start(int id, Env env) {
        Counter counter = new Counter();
        Freshness freshness = freshness(env);
        List<String> addresses = IntStream.range(0, env.replicas())
                .mapToObj(member -> env.address(member, 0))
                .toList();
        PaxosNode.Builder<Bytes, Long> builder = PaxosNode.builder(counter, commands(env), Codec.int64())
                .cluster("bench", addresses, addresses.get(id))
                .bind(env.listenHost() + ":" + env.port(id, 0))
                .allowBootstrap(true) // Each run creates a cluster, and discards it.
                .storage(FileStorage.at(env.data(id)))
                .transport(transport(id, env))
                .forceOnLoop(env.flag("loop", false))
                .timing(timing(env))
                .retention(retention(env));
        ifSupported(() -> builder.allowEphemeralStorage(true));
        PaxosNode<Bytes, Long> node = builder.start();
        if (env.flag("metrics", false)) {
            new PaxosMetrics(node).bindTo(new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
        }
        return new Replica() {
            @Override
            public boolean isLeader() {
                return node.status().isLeader();
            }

            @Override
            public long term() {
                return node.status().ballot().round();
            }

            @Override
            public long executed() {
                return node.read(Consistency.LOCAL, () -> counter.count).join();
            }

            @Override
            public Client local() {
                return new Client() {
                    @Override
                    public void write(byte[] command, Done done) {
                        tell(node.propose(Bytes.wrap(command)), done);
                    }

                    @Override
                    public void read(Done done) {
                        tell(node.read(freshness, () -> counter.count), done);
                    }

                    @Override
                    public void close() {}
                };
            }

            @Override
            public void close() {
                node.close();
            }
        };
    }

    @Override
    public Client fleetClient(Env env, int index) {
        if (fleet == null) {
            fleet = new SharedThreads();
        }
        Function<Bytes, CompletableFuture<Long>> client = fleet.start(builder(env));
        return new Client() {
            @Override
            public void write(byte[] command, Done done) {
                tell(client.apply(Bytes.wrap(command)), done);
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Handshake handshake() {
        return new PaxosHandshake();
    }

    private static PaxosClient.Builder<Bytes, Long> builder(Env env) {
        PaxosClient.Builder<Bytes, Long> builder =
                PaxosClient.builder(Codec.bytes(), Codec.int64()).servers(env.servers());
        if (env.number("inflight", 0) > 0) {
            builder.inFlight(env.number("inflight", 0), CLIENT_BYTES);
        }
        if (env.hasTls()) {
            builder.tls(env.flag("secret", false) ? Secret.TOKEN : tls(Certificates.ofClient(env)));
        } else {
            ifSupported(() -> builder.insecure());
        }
        return builder;
    }

    /**
     * Makes a call that an older build from {@code jars=} lacks, and does not need. The call must be in a lambda,
     * because a method reference is linked before this method runs.
     */
    private static <T> Optional<T> ifSupported(Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (NoSuchMethodError _) {
            return Optional.empty();
        }
    }

    @Override
    public Client connect(Env env) {
        PaxosClient<Bytes, Long> client = builder(env).start();
        Freshness freshness = freshness(env);
        if (!env.hasEntryPoint()) {
            client.propose(Bytes.utf8("first"), Duration.ofMinutes(2)).join(); // Wait until the cluster has started.
        }
        return new Client() {
            @Override
            public void write(byte[] command, Done done) {
                tell(client.propose(Bytes.wrap(command)), done);
            }

            @Override
            public void read(Done done) {
                tell(client.read(freshness, Bytes.EMPTY), done);
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }

    private static Codec<Bytes> commands(Env env) {
        if (!env.option("codec", "bytes").equals("own")) {
            return Codec.bytes();
        }
        return new Codec<>() {
            @Override
            public Bytes encode(Bytes command) {
                return command;
            }

            @Override
            public Bytes decode(Bytes bytes) {
                return bytes;
            }
        };
    }

    private static NettyTransport transport(int id, Env env) {
        NettyOptions options = NettyOptions.defaults().withSharesThread(env.flag("shared", true));
        return env.hasTls()
                ? NettyTransport.tls(
                        env.flag("secret", false) ? Secret.TLS : tls(Certificates.ofReplica(id, env)), options)
                : ifSupported(() -> NettyTransport.insecure(options)).orElseGet(() -> NettyTransport.tcp(options));
    }

    private static Timing timing(Env env) {
        Timing timing = env.flag("lan", false) ? Timing.lan() : Timing.defaults();
        return env.flag("lease", false) ? timing.withLease(timing.electionTimeout()) : timing;
    }

    private static Retention retention(Env env) {
        Retention retention = Retention.defaults();
        return env.flag("proved", false) ? retention.withUnverifiedSnapshotLogBytes(0) : retention;
    }

    private static Freshness freshness(Env env) {
        String read = env.option("read", env.flag("lease", false) ? "lease" : "linearizable");
        return switch (read) {
            case "age" -> Freshness.within(Duration.ofSeconds(1));
            case "bookmark" -> Freshness.after(new Bookmark());
            default -> Freshness.of(Consistency.valueOf(read.toUpperCase(Locale.ROOT)));
        };
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports the failure.
    private static void tell(CompletableFuture<?> call, Client.Done done) {
        call.whenComplete((answer, error) -> done.done(error));
    }

    static final class Counter implements StateMachine<Bytes, Long> {
        private long count;

        @Override
        public Long apply(Context at, Bytes command) {
            ApplyCost.pay();
            return ++count;
        }

        @Override
        public Long query(Bytes query) {
            return count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }
}
