package dev.multipaxos.sql;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.PortForwarder;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Three members whose listed addresses are forwarders that only clients use. A test can thus block a client's direct
 * route, so that it needs a relay. The leader's timeouts are so long that no test can pass by waiting for them.
 */
final class RoutedCluster implements AutoCloseable {
    private static final Duration NEVER = Duration.ofHours(10);
    private static final Timing TIMING =
            Timing.defaults().withElectionTimeout(Duration.ofMillis(500)).withCallDeadline(Duration.ofMinutes(1));

    private final int[] ports = Ports.free(4); // Nobody listens on the first.
    private final List<PortForwarder> listed = new ArrayList<>();
    private final List<SqlDatabase> members = new ArrayList<>();
    private final List<MemoryStorage> logs = List.of(new MemoryStorage(), new MemoryStorage(), new MemoryStorage());
    private final Path directory;
    private final IntFunction<@Nullable Tls> tls;

    /** Starts the members. {@code tls} returns the settings of a member, or null for plaintext. */
    RoutedCluster(Path directory, IntFunction<@Nullable Tls> tls) throws Exception {
        this.directory = directory;
        this.tls = tls;
        for (int id = 1; id <= 3; id++) {
            int port = ports[id];
            listed.add(new PortForwarder(() -> port));
        }
        for (int id = 1; id <= 3; id++) {
            members.add(start(id));
        }
        Await.until(
                "the bootstrap is complete",
                () -> members.stream()
                        .allMatch(member -> member.node()
                                .status()
                                .membership()
                                .awaitedFounders()
                                .isEmpty()));
    }

    private SqlDatabase start(int id) {
        Membership membership = Membership.of(
                "1=" + listed(1).address(),
                "2=" + listed(2).address(),
                "3=" + listed(3).address());
        Tls own = tls.apply(id);
        return SqlDatabase.builder(directory.resolve("member-" + id))
                .member(id, membership)
                .lockTimeout(NEVER)
                .idleLockTimeout(NEVER)
                .statementTimeout(NEVER)
                .node(node -> node.storage(logs.get(id - 1))
                        .bind(address(id))
                        .transport(rerouted(own == null ? NettyTransport.tcp() : NettyTransport.tls(own)))
                        .timing(TIMING))
                .start();
    }

    void restart(int id) {
        member(id).close();
        members.set(id - 1, start(id));
    }

    private Transport rerouted(Transport transport) {
        InvocationHandler handler = (self, method, arguments) -> {
            if (method.getName().equals("connect")) {
                arguments[1] = address((int) arguments[0]);
            }
            return method.invoke(transport, arguments);
        };
        return (Transport)
                Proxy.newProxyInstance(Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, handler);
    }

    /** {@return the address on which a member really listens} */
    String address(int id) {
        return "127.0.0.1:" + ports[id];
    }

    PortForwarder listed(int id) {
        return listed.get(id - 1);
    }

    /** {@return a new forwarder to a member, which the caller closes} */
    PortForwarder gateway(int id) throws IOException {
        return new PortForwarder(() -> ports[id]);
    }

    /** Sets whether new connections to the listed addresses work. */
    void setDirectRoutes(boolean work) {
        for (int id = 1; id <= 3; id++) {
            int port = ports[work ? id : 0];
            listed(id).target = () -> port;
        }
    }

    SqlDatabase member(int id) {
        return members.get(id - 1);
    }

    int leader() throws Exception {
        List<Integer> leaders = new ArrayList<>();
        Await.until(
                "a member leads",
                () -> leaders.addAll(List.of(1, 2, 3).stream()
                        .filter(id -> member(id).node().status().isLeader())
                        .toList()));
        return leaders.get(0);
    }

    int follower() throws Exception {
        return leader() % 3 + 1;
    }

    void transferLeadership(int to) throws Exception {
        Await.until("member " + to + " leads", () -> {
            try {
                return member(leader()).node().transferLeadership(to).join() == to;
            } catch (CompletionException e) {
                if (e.getCause() instanceof PaxosException.Unavailable) {
                    return false;
                }
                throw e;
            }
        });
    }

    @Override
    public void close() {
        members.forEach(SqlDatabase::close);
        listed.forEach(PortForwarder::close);
    }
}
