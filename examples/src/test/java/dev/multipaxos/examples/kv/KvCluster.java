package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.examples.kv.demo.DataDirectory;
import dev.multipaxos.examples.kv.demo.Ledger;
import dev.multipaxos.examples.kv.demo.Load;
import dev.multipaxos.examples.kv.demo.Meter;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.examples.kv.demo.Survey;
import dev.multipaxos.examples.kv.demo.TcpProxy;
import dev.multipaxos.examples.kv.demo.Verification;
import dev.multipaxos.examples.kv.demo.Workload;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs three servers in separate processes for one test. The test can start, kill, freeze and partition the servers. If
 * the test fails, the servers' output is printed and their data is kept.
 *
 * <p>In a cluster from {@link #withNetworkToCut}, each server has its own hosts file, which maps the name of each other
 * server to a proxy. All servers bootstrap with the same addresses, but each of the six links (one from each server to
 * each other server) can be cut separately.
 */
final class KvCluster implements BeforeEachCallback, AfterEachCallback {
    static final Duration TIMEOUT = Duration.ofSeconds(90);
    static final List<String> JAVA_OPTIONS = List.of(
            "-Xms64m",
            "-Xmx400m",
            "-XX:+UseSerialGC",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote",
            "-XX:TieredStopAtLevel=1");

    private static final int SERVERS = 3;
    private static final int CLIENTS = 3;
    private static final Duration WRITE_DEADLINE = Duration.ofSeconds(60);
    private static final int OUTPUT_LINES_SHOWN = 150;

    private final boolean cuttable;
    private final SortedMap<Integer, String> addresses = new TreeMap<>();
    private final SortedMap<Integer, ServerProcess> processes = new TreeMap<>();
    private final SortedMap<String, TcpProxy> proxies = new TreeMap<>();
    private final List<String> options;
    private final List<String> expected = new ArrayList<>();
    private @Nullable Path directory;
    private @Nullable Survey survey;

    private KvCluster(boolean cuttable, List<String> options) {
        this.cuttable = cuttable;
        this.options = options;
    }

    /**
     * Creates a cluster whose servers connect to each other directly.
     *
     * @param options command-line options for all servers
     */
    static KvCluster onThisMachine(String... options) {
        return new KvCluster(false, List.of(options));
    }

    /** Creates a cluster whose servers connect through links that can be cut. Clients connect directly. */
    static KvCluster withNetworkToCut() {
        return new KvCluster(true, List.of());
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        Path parent = Files.createDirectories(Path.of("target", "kv-it").toAbsolutePath());
        Path mine =
                Files.createTempDirectory(parent, context.getRequiredTestClass().getSimpleName() + "-");
        directory = mine;
        List<Integer> ports = Ports.freeList(2 * SERVERS);
        for (int id = 1; id <= SERVERS; id++) {
            addresses.put(id, "127.0.0.1:" + ports.get(id - 1));
        }
        SortedMap<Integer, String> members = addresses;
        if (cuttable) {
            members = new TreeMap<>();
            for (int id = 1; id <= SERVERS; id++) {
                members.put(id, "kv-server-" + id + ":" + ports.get(SERVERS + id - 1));
            }
            makeNetwork(mine, ports.subList(SERVERS, 2 * SERVERS));
        }
        for (int id = 1; id <= SERVERS; id++) {
            processes.put(id, describe(mine, id, members));
        }
        survey = new Survey(addresses, id -> server(id).isAlive());
    }

    private ServerProcess describe(Path mine, int id, SortedMap<Integer, String> members) {
        return describe(mine, id, List.of("--members", members(members)));
    }

    private ServerProcess describe(Path mine, int id, List<String> where) {
        List<String> javaOptions = new ArrayList<>(JAVA_OPTIONS);
        List<String> program = new ArrayList<>(List.of(
                Kv.class.getName(),
                "server",
                "--id",
                Integer.toString(id),
                "--data",
                data(id).toString(),
                "--end-with-input"));
        program.addAll(where);
        if (cuttable) {
            javaOptions.add("-Djdk.net.hosts.file=" + mine.resolve("hosts-" + id));
            program.addAll(List.of("--bind", address(id)));
        }
        program.addAll(options);
        return new ServerProcess(javaOptions, program, mine, mine.resolve("server-" + id + ".log"));
    }

    static String members(SortedMap<Integer, String> members) {
        return members.entrySet().stream()
                .map(member -> member.getKey() + "=" + member.getValue())
                .collect(Collectors.joining(","));
    }

    /** The link from server f to server t is a proxy at the loopback address 127.0.f.t. */
    private void makeNetwork(Path mine, List<Integer> ports) throws IOException {
        for (int from = 1; from <= SERVERS; from++) {
            List<String> hosts = new ArrayList<>();
            for (int to = 1; to <= SERVERS; to++) {
                String host = "127.0." + from + "." + to;
                hosts.add(host + " kv-server-" + to);
                if (from != to) {
                    int port =
                            Integer.parseInt(address(to).substring(address(to).indexOf(':') + 1));
                    InetSocketAddress target = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
                    proxies.put(
                            from + " to " + to, new TcpProxy(new InetSocketAddress(host, ports.get(to - 1)), target));
                }
            }
            Files.write(mine.resolve("hosts-" + from), hosts);
        }
    }

    /**
     * Starts all stopped servers and waits until each one knows a leader. Until a server knows a leader, it may still
     * need a message from one of the initial members. Without the wait, the test might kill that member too early.
     */
    int start() {
        processes.values().forEach(ServerProcess::start);
        await("all servers know a leader")
                .atMost(TIMEOUT)
                .until(
                        () -> survey().statuses(),
                        all -> all.size() == SERVERS
                                && all.stream()
                                        .allMatch(status -> status.member().leader() != 0));
        return awaitLeader();
    }

    /** Starts servers on empty directories and waits until they have caught up. The test must add them as members. */
    void join(int... ids) {
        String seeds = String.join(",", addresses.values());
        List<Integer> ports = Ports.freeList(ids.length);
        for (int i = 0; i < ids.length; i++) {
            addresses.put(ids[i], "127.0.0.1:" + ports.get(i));
            ServerProcess process =
                    describe(directory(), ids[i], List.of("--join", seeds, "--address", address(ids[i])));
            processes.put(ids[i], process);
            process.start();
        }
        refreshStatusProbe();
        for (int id : ids) {
            awaitCaughtUp(id);
        }
    }

    /** Kills a server permanently. */
    void lose(int id) {
        server(id).kill();
        addresses.remove(id);
        refreshStatusProbe();
    }

    private void refreshStatusProbe() {
        survey().close();
        survey = new Survey(addresses, id -> server(id).isAlive());
    }

    /** Prevents logged errors that contain this text from failing the test. */
    void expectErrors(String words) {
        expected.add(words);
    }

    /** {@return the data directory of a server} */
    Path data(int id) {
        return directory().resolve("server-" + id);
    }

    ServerProcess server(int id) {
        return Objects.requireNonNull(processes.get(id), () -> "there is no server " + id);
    }

    String address(int id) {
        return Objects.requireNonNull(addresses.get(id), () -> "there is no server " + id);
    }

    SortedMap<Integer, String> addresses() {
        return addresses;
    }

    Path directory() {
        return Objects.requireNonNull(directory, "the test has not begun");
    }

    /** {@return the ids of all other servers, in ascending order} */
    List<Integer> others(int id) {
        return addresses.keySet().stream().filter(other -> other != id).toList();
    }

    Survey survey() {
        return Objects.requireNonNull(survey, "the test has not begun");
    }

    int awaitLeader() {
        return await("a leader")
                .atMost(TIMEOUT)
                .until(() -> survey().leader(), OptionalInt::isPresent)
                .getAsInt();
    }

    int awaitLeaderOtherThan(int old) {
        return await("a leader other than " + old)
                .atMost(TIMEOUT)
                .until(() -> survey().leader(), leader -> leader.isPresent() && leader.getAsInt() != old)
                .getAsInt();
    }

    /** Waits until a server has reached the highest revision that any server had at the time of the call. */
    void awaitCaughtUp(int id) {
        long revision = await("any server reports its revision")
                .atMost(TIMEOUT)
                .until(
                        () -> survey().statuses().stream()
                                .mapToLong(KvAnswer.ServerStatus::revision)
                                .max(),
                        OptionalLong::isPresent)
                .getAsLong();
        await("server " + id + " at revision " + revision)
                .atMost(TIMEOUT)
                .until(
                        () -> survey().status(id),
                        status ->
                                status.filter(now -> now.revision() >= revision).isPresent());
    }

    /** Blocks all traffic between a server and the others, in both directions, until {@link #heal}. */
    void isolate(int id) {
        proxies.forEach((way, proxy) -> {
            if (way.startsWith(id + " to ") || way.endsWith(" to " + id)) {
                proxy.cut();
            }
        });
    }

    void heal() {
        proxies.values().forEach(TcpProxy::heal);
    }

    /** Creates a client of the given servers. */
    PaxosClient<KvCommand, KvAnswer> client(Duration deadline, Integer... servers) {
        return PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                .servers(Stream.of(servers).map(this::address).toArray(String[]::new))
                .deadline(deadline)
                .start();
    }

    /** Starts clients that write until they are closed. */
    Load load(Workload workload, Ledger ledger, int outstanding) {
        return new Load(
                List.copyOf(addresses.values()), workload, ledger, new Meter(), CLIENTS, outstanding, WRITE_DEADLINE);
    }

    /** Waits until the given number of additional writes have been acknowledged. */
    static void awaitMore(Ledger ledger, Load load, int more) {
        int goal = ledger.acknowledged() + more;
        await(more + " more acknowledged writes").atMost(TIMEOUT).until(() -> {
            assertThat(load.isDone()).as("the load has ended").isFalse();
            return ledger.acknowledged() >= goal;
        });
    }

    /** Stops a load and waits for all responses. */
    static void finish(Load load) {
        load.stop();
        await("the end of the load").atMost(TIMEOUT).until(load::isDone);
    }

    /**
     * Checks that all three servers have the same content, that this content includes every acknowledged write, and
     * that no write was applied twice.
     */
    void verify(Workload workload, Ledger ledger) {
        List<KvAnswer.ServerStatus> statuses = await("the same revision on all three")
                .atMost(TIMEOUT)
                .until(
                        () -> survey().statuses(),
                        answers -> answers.size() == SERVERS
                                && answers.stream()
                                                .mapToLong(KvAnswer.ServerStatus::revision)
                                                .distinct()
                                                .count()
                                        == 1);
        assertThat(statuses)
                .extracting(KvAnswer.ServerStatus::contentHash)
                .as("content hashes")
                .containsOnly(statuses.get(0).contentHash());
        for (int id : addresses.keySet()) {
            Survey.Content content = await("the content of server " + id)
                    .atMost(TIMEOUT)
                    .until(() -> survey().content(id), Optional::isPresent)
                    .orElseThrow();
            Verification outcome = Verification.of(workload, ledger, content.items());
            assertThat(outcome.problems()).as("server %d", id).isEmpty();
            assertThat(outcome.applied())
                    .as("revision of server %d", id)
                    .isEqualTo(content.status().revision());
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        processes.values().forEach(ServerProcess::kill);
        List<String> complaints = processes.values().stream()
                .flatMap(process -> process.output().lines())
                .filter(line -> line.contains(" ERROR ") || line.contains("LEAK:"))
                .filter(line -> expected.stream().noneMatch(line::contains))
                .toList();
        boolean failed = context.getExecutionException().isPresent() || !complaints.isEmpty();
        if (survey != null) {
            survey.close();
        }
        proxies.values().forEach(TcpProxy::close);
        if (failed) {
            processes.forEach((id, process) -> {
                List<String> lines = process.output().lines().toList();
                System.err.println("---- server " + id + ", the last lines of " + lines.size());
                lines.stream()
                        .skip(Math.max(0, lines.size() - OUTPUT_LINES_SHOWN))
                        .forEach(System.err::println);
            });
            System.err.println("---- data and logs are kept in " + directory);
        } else if (directory != null) {
            DataDirectory.delete(directory);
        }
        assertThat(complaints).as("errors and leaks that the servers report").isEmpty();
    }
}
