package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.runtime.cluster.membership.FeatureLevelMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs members and clients in separate processes, each with its own version of the library. The clients write lanes,
 * which are sequences of numbered commands (see {@link Lanes}).
 */
final class MixedCluster {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final int MORE = 25;
    private static final Pattern LANE = Pattern.compile("(\\w+)=(\\d+)");

    private final Path place;
    private final Map<Integer, ChildProcess> members = new TreeMap<>();
    private final Map<String, ChildProcess> clients = new TreeMap<>();
    private final Map<String, Long> retiredLanes = new TreeMap<>();
    private String founders = "";
    private Class<?> memberProgram = LanesMember.class;
    private Class<?> clientProgram = LanesClient.class;

    MixedCluster(Path place) {
        this.place = place;
    }

    /** Sets the initial members of a cluster of {@link LanesMember}s. */
    void configure(String founders) {
        this.founders = founders;
    }

    /**
     * Sets the initial members of a cluster of {@link ServiceMember}s, in the format of {@link
     * ServiceKind#parseFounders}.
     */
    void configureServices(String founders) {
        configure(founders, ServiceMember.class, ServiceClient.class);
    }

    /** Sets the initial members, and the programs that members and clients run. */
    void configure(String founders, Class<?> memberProgram, Class<?> clientProgram) {
        this.founders = founders;
        this.memberProgram = memberProgram;
        this.clientProgram = clientProgram;
    }

    private boolean runsServices() {
        return memberProgram == ServiceMember.class;
    }

    /** {@return the addresses of a service's initial members, separated by commas} */
    String addresses(ServiceKind service) {
        return Objects.requireNonNull(ServiceKind.parseFounders(founders).get(service))
                .replaceAll("\\d+=", "");
    }

    /** Starts a new cluster of {@link ServiceMember}s. */
    void bootstrap(int size, Version version, List<ServiceKind> services) {
        Iterator<String> addresses = Ports.freeAddresses(size * services.size()).iterator();
        StringJoiner founders = new StringJoiner(";");
        for (ServiceKind service : services) {
            founders.add(IntStream.rangeClosed(1, size)
                    .mapToObj(id -> id + "=" + addresses.next())
                    .collect(Collectors.joining(",", service + "/", "")));
        }
        configureServices(founders.toString());
        for (int id = 1; id <= size; id++) {
            start(id, version);
        }
        assertThat(member(1).ask("set up")).isEqualTo(ServiceMember.DONE);
    }

    void snapshot(int id) {
        assertThat(member(id).ask("snapshot")).isEqualTo(ServiceMember.DONE);
    }

    void start(int id, Version version) {
        members.put(
                id,
                launch(
                        version,
                        logFile(id),
                        memberProgram,
                        Integer.toString(id),
                        founders,
                        directory(id).toString()));
    }

    /** Starts a node that runs {@link StoreService}. The node joins the cluster and asks to be added as a member. */
    void join(int id, Version version, String address, String seed) {
        members.put(
                id,
                launch(
                        version,
                        logFile(id),
                        ServiceMember.class,
                        Integer.toString(id),
                        address,
                        directory(id).toString(),
                        seed));
    }

    void startClient(String name, int lanes, Version version) {
        List<String> arguments = new ArrayList<>(List.of(name, Integer.toString(lanes)));
        if (runsServices()) {
            arguments.add(founders);
        } else {
            Stream.of(founders.split(",")).forEach(member -> arguments.add(member.substring(member.indexOf('=') + 1)));
        }
        clients.put(
                name, launch(version, place.resolve(name + ".log"), clientProgram, arguments.toArray(String[]::new)));
    }

    /** Ends a client after its last call has succeeded. {@link #stopClientsAndVerify} still checks its commands. */
    void retireClient(String name) {
        ChildProcess client = Objects.requireNonNull(clients.get(name));
        client.ask("stop");
        retiredLanes.putAll(acknowledged(client));
        client.closeInput();
        assertThat(client.awaitExit()).isZero();
        clients.remove(name);
    }

    /** Starts a program that prints one line for each line of its input, and exits when its input ends. */
    private static ChildProcess launch(Version version, Path log, Class<?> program, String... arguments) {
        return Launcher.java(program)
                .jdk(version.jdk())
                .options(Launcher.SHORT_RUN)
                .options(
                        "-Xmx200m",
                        // A killed process leaves the native libraries of SQLite and RocksDB in this directory.
                        "-Djava.io.tmpdir=" + log.getParent(),
                        // The level with which a cluster is founded is no upgrade, so it is logged only as a detail.
                        "-Dorg.slf4j.simpleLogger.log." + FeatureLevelMonitor.class.getName() + "=debug",
                        // The same logger in the previous release.
                        "-Dorg.slf4j.simpleLogger.log.dev.multipaxos.runtime.membership.FeatureLevelMonitor=debug",
                        "-Dorg.slf4j.simpleLogger.showDateTime=true",
                        "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS")
                .options(version.options())
                .classPath(version.classPathText())
                .arguments(arguments)
                .errorLog(log)
                .start();
    }

    private void shutDown(int id) {
        member(id).closeInput();
        member(id).awaitExit();
    }

    /** Shuts a member down while writes are in flight. */
    void stop(int id) {
        startBurst();
        shutDown(id);
    }

    /** Kills a member while writes are in flight. */
    void kill(int id) {
        startBurst();
        member(id).kill();
    }

    private void startBurst() {
        if (runsServices()) {
            clients.values().forEach(client -> client.ask("burst"));
        }
    }

    /** Restarts a member with the given version while the clients keep running. */
    void replace(int id, Version version) {
        stop(id);
        awaitMore();
        start(id, version);
        awaitCaughtUp(id);
        awaitMore();
    }

    /** Restarts a member while the {@link ServiceClient}s have no request in flight. */
    void replaceWithoutClients(int id, Version version) {
        clients.values().forEach(client -> client.ask("suspend"));
        shutDown(id);
        start(id, version);
        awaitCaughtUp(id);
        clients.values().forEach(client -> client.ask("resume"));
    }

    /** Stops the clients, and checks that each member has executed exactly the acknowledged commands. */
    void stopClientsAndVerify() {
        clients.values().forEach(client -> client.ask("stop"));
        Map<String, Long> acknowledged = acknowledged();
        acknowledged.putAll(retiredLanes);
        members.forEach((id, member) -> {
            awaitCaughtUp(id);
            String state = member.ask("state");
            assertThat(state).startsWith(Lanes.CORRECT);
            assertThat(lanes(state)).as("the lanes of member %d", id).isEqualTo(acknowledged);
        });
    }

    void killAll() {
        clients.values().forEach(ChildProcess::kill);
        members.values().forEach(ChildProcess::kill);
    }

    ChildProcess member(int id) {
        return Objects.requireNonNull(members.get(id));
    }

    private Path logFile(int id) {
        return place.resolve("member-" + id + ".log");
    }

    String log(int id) throws IOException {
        return Files.readString(logFile(id));
    }

    Path directory(int id) {
        return place.resolve("member-" + id);
    }

    private static Map<String, Long> lanes(String text) {
        Map<String, Long> lanes = new TreeMap<>();
        for (Matcher lane = LANE.matcher(text); lane.find(); ) {
            lanes.put(lane.group(1), Long.parseLong(lane.group(2)));
        }
        return lanes;
    }

    /** {@return the last acknowledged number of each lane of each client} */
    Map<String, Long> acknowledged() {
        Map<String, Long> all = new TreeMap<>();
        clients.values().forEach(client -> all.putAll(acknowledged(client)));
        return all;
    }

    private static Map<String, Long> acknowledged(ChildProcess client) {
        String text = client.ask("how far?");
        assertThat(text).doesNotContain("Exception");
        return lanes(text);
    }

    private static boolean isBehind(Map<String, Long> lanes, Map<String, Long> goal) {
        return goal.entrySet().stream().anyMatch(lane -> lanes.getOrDefault(lane.getKey(), 0L) < lane.getValue());
    }

    /** Waits until every lane of every client has made progress. */
    void awaitMore() {
        Map<String, Long> goal = acknowledged();
        goal.replaceAll((lane, number) -> number + (runsServices() ? ServiceClient.BURST_WRITES : MORE));
        startBurst();
        await("acknowledgements up to " + goal).atMost(TIMEOUT).until(() -> !isBehind(acknowledged(), goal));
    }

    /** Waits until the {@link EmbeddedWriter} of each member has made progress. */
    void awaitOwnWrites() {
        members.forEach((id, member) -> {
            int goal = Integer.parseInt(member.ask("own writes")) + 2;
            await("the writes of member " + id).atMost(TIMEOUT).until(() -> {
                assertThat(member.ask("state")).startsWith(Lanes.CORRECT);
                return Integer.parseInt(member.ask("own writes")) >= goal;
            });
        });
    }

    /** Waits until a member has executed all commands that have been acknowledged so far. */
    void awaitCaughtUp(int id) {
        member(id).ask("leader"); // Waits for the process to start, so that startup is not part of the timeout.
        Map<String, Long> goal = acknowledged();
        await("member " + id + " at " + goal).atMost(TIMEOUT).until(() -> {
            String state = member(id).ask("state");
            assertThat(state).startsWith(Lanes.CORRECT);
            return !isBehind(lanes(state), goal) && !member(id).ask("leader").equals("0");
        });
    }
}
