package dev.multipaxos.drills.soak;

import dev.multipaxos.examples.kv.CommandFailed;
import dev.multipaxos.examples.kv.Kv;
import dev.multipaxos.examples.kv.demo.FreePorts;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.examples.kv.demo.TcpProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs server processes that reach each other through proxies. A proxy can block its traffic to simulate a partition.
 * Each server has a hosts file that resolves the other servers' names to these proxies. Clients in this process connect
 * directly, even to a partitioned server. Used by one thread, except for {@link #close}.
 */
final class SoakCluster implements AutoCloseable {
    private static final List<String> JAVA_OPTIONS =
            List.of("-Xms64m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    /** The journal is kept small, so that a joining or restarted server needs a snapshot. */
    private static final List<String> OPTIONS = List.of(
            "--lease", "--segment-mib", "1", "--snapshot-every-mib", "4", "--keep-mib", "0", "--end-with-input");

    private record ProxyRoute(int from, int to) {}

    private final Path directory;
    private final int founders;
    private final List<Integer> ports;
    private final Map<Integer, ServerProcess> processes = new TreeMap<>();
    private final Map<ProxyRoute, TcpProxy> proxies = new HashMap<>();
    private final Set<Integer> cutOff = new HashSet<>();

    /**
     * Starts the proxies and writes the hosts files. This process gets a hosts file too, so the constructor must run
     * before the process resolves any host name.
     *
     * @param directory the directory for all files
     * @param founders the number of initial members, whose ids start at 1
     * @param servers the maximum number of servers
     */
    SoakCluster(Path directory, int founders, int servers) {
        this.directory = directory;
        this.founders = founders;
        System.setProperty("jdk.net.hosts.file", hosts(0).toString());
        this.ports = FreePorts.find(servers);
        try {
            for (int from = 0; from <= servers; from++) {
                List<String> hosts = new ArrayList<>();
                for (int to = 1; to <= servers; to++) {
                    String host = from == 0 || from == to ? "127.0.0.1" : "127.0." + from + "." + to;
                    hosts.add(host + " " + name(to));
                    if (!host.equals("127.0.0.1")) {
                        proxies.put(
                                new ProxyRoute(from, to),
                                new TcpProxy(
                                        new InetSocketAddress(host, port(to)),
                                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port(to))));
                    }
                }
                Files.write(hosts(from), hosts);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to " + directory, e);
        } catch (UncheckedIOException e) {
            close();
            throw new CommandFailed(
                    Kv.USAGE, "the soak test requires Linux, where all of 127.0.0.0/8 is loopback: " + e.getMessage());
        }
    }

    private Path hosts(int server) {
        return directory.resolve("hosts-" + server);
    }

    private static String name(int server) {
        return "kv-server-" + server;
    }

    private int port(int server) {
        return ports.get(server - 1);
    }

    /**
     * Returns a server's address. For clients, the address resolves to the server itself. For other servers, it
     * resolves to a proxy.
     */
    String address(int server) {
        return name(server) + ":" + port(server);
    }

    /** Returns the addresses of all current and future servers. */
    Map<Integer, String> addresses() {
        return IntStream.rangeClosed(1, ports.size()).boxed().collect(Collectors.toMap(id -> id, this::address));
    }

    /** Starts the initial members. */
    void startInitialMembers() {
        String members = IntStream.rangeClosed(1, founders)
                .mapToObj(id -> id + "=" + address(id))
                .collect(Collectors.joining(","));
        for (int id = 1; id <= founders; id++) {
            start(id, List.of("--members", members));
        }
    }

    /** Starts a server with an empty directory. The server joins the cluster through the given members. */
    void join(int id, Collection<Integer> members) {
        String seeds = members.stream().map(this::address).collect(Collectors.joining(","));
        start(id, List.of("--join", seeds, "--address", address(id)));
    }

    private void start(int id, List<String> where) {
        List<String> javaOptions = new ArrayList<>(JAVA_OPTIONS);
        javaOptions.add("-Djdk.net.hosts.file=" + hosts(id));
        List<String> program = new ArrayList<>(List.of(Kv.class.getName(), "server", "--id", Integer.toString(id)));
        program.addAll(where);
        program.addAll(List.of("--bind", "127.0.0.1:" + port(id)));
        program.addAll(List.of("--data", directory.resolve("server-" + id).toString()));
        program.addAll(OPTIONS);
        ServerProcess process =
                new ServerProcess(javaOptions, program, directory, directory.resolve("server-" + id + ".log"));
        processes.put(id, process);
        process.start();
    }

    ServerProcess server(int id) {
        return Objects.requireNonNull(processes.get(id), () -> "there is no server " + id);
    }

    boolean isRunning(int id) {
        ServerProcess process = processes.get(id);
        return process != null && process.isAlive();
    }

    /** Blocks all traffic between a server and the other servers until {@link #heal} is called. */
    void cutOff(int id) {
        cutOff.add(id);
        proxies.forEach((proxyRoute, proxy) -> {
            if (proxyRoute.from() == id || proxyRoute.to() == id) {
                proxy.cut();
            }
        });
    }

    void heal(int id) {
        cutOff.remove(id);
        proxies.forEach((proxyRoute, proxy) -> {
            boolean isOfThat = proxyRoute.from() == id || proxyRoute.to() == id;
            if (isOfThat && !cutOff.contains(proxyRoute.from()) && !cutOff.contains(proxyRoute.to())) {
                proxy.heal();
            }
        });
    }

    /** Kills all servers, including frozen ones, and closes the proxies. */
    @Override
    public void close() {
        processes.values().forEach(ServerProcess::kill);
        proxies.values().forEach(TcpProxy::close);
    }
}
