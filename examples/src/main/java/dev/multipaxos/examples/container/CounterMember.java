package dev.multipaxos.examples.container;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StopSafety;
import dev.multipaxos.examples.counter.HelloCounter;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;

/**
 * A member of a replicated counter that is meant to run under a service manager or Kubernetes. It reads its
 * configuration from environment variables, serves health probes over HTTP, and shuts down on SIGTERM. {@code
 * docs/guide/containers.md} lists the variables.
 */
public final class CounterMember {
    private final PaxosNode<Long, Long> node;

    private CounterMember(PaxosNode<Long, Long> node) {
        this.node = node;
    }

    /**
     * Runs a member until the process is terminated.
     *
     * @param args unused
     * @throws IOException if the {@code HTTP} address cannot be bound
     */
    public static void main(String[] args) throws IOException {
        System.setProperty("kv.log", "INFO"); // logback.xml reads this, so set it before any logging.
        HttpServer http = HttpServer.create(address(variable("HTTP")), 0);
        PaxosNode.Builder<Long, Long> builder = PaxosNode.builder(new HelloCounter(), Codec.int64(), Codec.int64())
                .cluster(variable("CLUSTER"), List.of(variable("ADDRESSES").split(",")), variable("OWN_ADDRESS"));
        if (isSet("MARKER")) {
            builder.requireMarker(Path.of(variable("DATA"), variable("MARKER")));
        }
        PaxosNode<Long, Long> node = builder.bind(variable("LISTEN")) // the pod's own name may not resolve yet
                .storage(storage())
                .transport(NettyTransport.tls(Tls.secret(variable("PAXOS_SECRET"))))
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        System.exit(1); // the service manager restarts the process
                    }
                })
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close)); // for SIGTERM
        new CounterMember(node).serve(http);
    }

    private static FileStorage storage() {
        FileStorage storage = FileStorage.at(Path.of(variable("DATA")));
        return isSet("SEGMENT_BYTES") ? storage.withSegmentBytes(Integer.parseInt(variable("SEGMENT_BYTES"))) : storage;
    }

    private static boolean isSet(String name) {
        return System.getenv(name) != null;
    }

    private static String variable(String name) {
        return Objects.requireNonNull(System.getenv(name), () -> "the environment variable " + name + " is not set");
    }

    private static InetSocketAddress address(String text) {
        int colon = text.lastIndexOf(':');
        return new InetSocketAddress(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }

    private void serve(HttpServer http) {
        http.createContext("/live", exchange -> respondToProbe(exchange, isLive()));
        http.createContext("/ready", exchange -> respondToProbe(exchange, isReady()));
        http.createContext("/whole", this::whole);
        http.createContext("/add", this::add);
        http.setExecutor(Executors.newCachedThreadPool()); // A slow probe must not block other requests.
        http.start();
    }

    /** Returns false if the process must be restarted. The failure of other members is no reason for a restart. */
    private boolean isLive() {
        return node.status().health().isLive();
    }

    /** Returns whether this member has joined its cluster, has caught up and knows a leader. */
    private boolean isReady() {
        return node.status().health().isReady();
    }

    /** Responds with 200 if this member is ready and any single member can be stopped safely. */
    private void whole(HttpExchange exchange) throws IOException {
        try {
            StopSafety safety = node.checkStopSafety(Duration.ofSeconds(2)).join();
            answer(exchange, safety.isSafe() && isReady() ? 200 : 503, safety);
        } catch (CompletionException e) {
            answer(exchange, 503, e);
        }
    }

    private void add(HttpExchange exchange) throws IOException {
        try {
            answer(exchange, 200, node.propose(1L).join());
        } catch (CompletionException e) {
            boolean unknown = e.getCause() instanceof PaxosException failure && failure.mayHaveBeenApplied();
            answer(exchange, unknown ? 504 : 503, e);
        }
    }

    /** Responds to a probe, which checks only the status code. The body is for operators. */
    private void respondToProbe(HttpExchange exchange, boolean isSo) throws IOException {
        NodeStatus status = node.status();
        answer(exchange, isSo ? 200 : 503, status + "\n" + status.health());
    }

    private static void answer(HttpExchange exchange, int code, Object text) throws IOException {
        byte[] body = (text + "\n").getBytes(UTF_8);
        exchange.sendResponseHeaders(code, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
