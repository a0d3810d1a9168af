package dev.multipaxos.rocksdb;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.Consistency;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/**
 * A cluster that was bootstrapped by machine 1 alone, has grown to three members, and has trimmed those changes from
 * its journals. Growing takes seconds, so the cluster is grown once, and {@link #reset} returns it to that state.
 */
final class GrownCluster {
    static final Duration LONG = Duration.ofMinutes(2);

    private final Kind kind;
    private final Path live;
    private final Path saved;
    private final List<String> addresses = Ports.freeAddresses(6);
    private final Map<Integer, Machine> machines = new TreeMap<>();
    private final Map<String, Long> counts = new TreeMap<>(); // The increments since the reset, by group.
    private String rows = "";

    GrownCluster(Kind kind, Path directory) throws IOException {
        this.kind = kind;
        this.live = directory.resolve("live");
        this.saved = directory.resolve("saved");
        try {
            bootstrap();
            grow();
        } finally {
            stopAll();
        }
        copy(live, saved);
    }

    private void bootstrap() {
        Machine first = machine(1);
        first.founders = Membership.of("1=" + first.address);
        start(1);
        if (kind == Kind.HOST) {
            Stream.of("tally", "table")
                    .forEach(name -> first.host().create(first.type(name), name).join());
        }
        first.groups().forEach((name, group) -> {
            group.propose("increment").join();
            if (name.equals("table")) {
                group.propose("fill 0 100").join();
                rows = rows(group, Consistency.LINEARIZABLE);
            }
        });
        first.stop();
        first.founders = null;
    }

    /** Adds machines 2 and 3 to machine 1, which is stopped, and trims the journals. */
    void grow() throws IOException {
        start(1);
        add(2);
        add(3);
        awaitMembers(1, 2, 3);
        stopAll(); // A restart ends the snapshot transfers, for which the journal is retained.
        start(1, 2, 3);
        trimJournals();
    }

    /** Writes until every running machine has deleted the segments that it has now, and returns how often it padded. */
    int trimJournals() throws IOException {
        List<Path> old = new ArrayList<>();
        for (Machine machine : running()) {
            old.addAll(files(machine.data, "journal-"));
        }
        assertThat(old).isNotEmpty();
        AtomicInteger pads = new AtomicInteger();
        Cluster.await(LONG, () -> {
            pad(running().get(running().size() - 1));
            pads.incrementAndGet();
            return old.stream().noneMatch(Files::exists);
        });
        return pads.get();
    }

    /** Lengthens the log of each group without changing its state. */
    static void pad(Machine through) {
        through.groups()
                .values()
                .forEach(group -> group.propose("pad " + "x".repeat(100_000)).join());
    }

    /** Stops all machines, and restores the files and settings that they had after the cluster had grown. */
    void reset() throws IOException {
        stopAll();
        machines.clear();
        counts.clear();
        Directories.delete(live);
        copy(saved, live);
    }

    /** {@return a path for a test's own files} */
    Path path(String name) {
        return live.resolve(name);
    }

    Machine machine(int id) {
        return machines.computeIfAbsent(id, key -> new Machine(kind, id, addresses.get(id), path("machine-" + id)));
    }

    /** {@return an address that no machine has by default} */
    String spareAddress() {
        return addresses.get(0);
    }

    /** {@return machines 1 to 3 as a member list} */
    Membership membershipOfThree() {
        return Membership.of(
                Stream.of(1, 2, 3).map(id -> id + "=" + machine(id).address).toArray(String[]::new));
    }

    List<Machine> running() {
        return machines.values().stream().filter(Machine::isStarted).toList();
    }

    List<String> runningAddresses() {
        return running().stream().map(machine -> machine.address).toList();
    }

    void start(int... ids) {
        IntStream.of(ids).forEach(id -> machine(id).start(seeds()));
    }

    private String[] seeds() {
        return IntStream.of(1, 2, 3).mapToObj(id -> machine(id).address).toArray(String[]::new);
    }

    void stopAll() {
        machines.values().forEach(Machine::stop);
    }

    /** Restarts machines one at a time with changed settings, and checks the three members after each restart. */
    void restart(Consumer<Machine> change, int... ids) {
        for (int id : ids) {
            machine(id).stop();
            change.accept(machine(id));
            start(id);
            assertWhole(1, 2, 3);
        }
    }

    /** Starts a machine that must fail, either during its start or afterwards, and returns the error message. */
    String failedStart(int id) {
        return failedStart(id, seeds());
    }

    String failedStart(int id, String... seeds) {
        try {
            machine(id).start(seeds);
        } catch (PaxosException.StartFailed e) {
            return requireNonNull(e.getMessage());
        }
        String message = awaitFailure(id);
        machine(id).stop();
        return message;
    }

    /** {@return the error message, once a running machine or one of its groups has stopped} */
    String awaitFailure(int id) {
        Cluster.await(LONG, () -> machine(id).failure() != null);
        return requireNonNull(requireNonNull(machine(id).failure()).getMessage());
    }

    /** Starts a machine with an empty directory, and makes it a member. */
    void add(int id) {
        Machine member = running().get(0);
        start(id);
        if (kind == Kind.HOST) {
            eventually(() -> assertThat(member.host().status().hosts()).contains(id));
        } else {
            member.node().members().add(id).future().join();
        }
    }

    /** Replaces a member as the error messages advise, and checks that the message names that call. */
    void replace(int lost, int successor, String message) {
        assertThat(message).contains(kind == Kind.HOST ? "retire(" + lost + ")" : "members().replace(" + lost + ", ");
        assertThat(message).doesNotContain(kind == Kind.HOST ? "members()" : "retire(");
        replace(lost, successor);
    }

    void replace(int lost, int successor) {
        Machine member = running().get(0);
        if (kind == Kind.HOST) {
            add(successor);
            member.host().retire(lost).join();
        } else {
            start(successor);
            member.node().members().replace(lost, successor).future().join();
        }
    }

    /** Waits until the running machines have these members, and a host's groups have a replica on each of them. */
    void awaitMembers(Integer... ids) {
        eventually(() -> assertThat(running()).allSatisfy(machine -> {
            assertThat(machine.status().membership().members()).containsExactlyInAnyOrder(ids);
            if (kind == Kind.HOST) {
                assertThat(machine.host().groups()).hasSize(2).allSatisfy(group -> {
                    assertThat(group.hosts()).containsExactlyInAnyOrder(ids);
                    assertThat(group.moving()).isFalse();
                });
            }
        }));
    }

    /** Counts an increment that a test has proposed itself. */
    void expectIncrement(String group) {
        counts.merge(group, 1L, Long::sum);
    }

    /** Checks that exactly these machines run, and that each is ready, accepts a command and has all the data. */
    void assertWhole(Integer... ids) {
        assertThat(running()).map(machine -> machine.id).containsExactly(ids);
        eventually(() -> assertThat(running()).allSatisfy(machine -> {
            assertThat(machine.failure()).isNull();
            if (kind == Kind.HOST && ids.length <= 3) {
                assertThat(machine.host().groups()).hasSize(2).noneMatch(GroupStatus::moving);
            }
            assertThat(machine.health().isReady())
                    .as("machine %d: %s", machine.id, machine.health())
                    .isTrue();
        }));
        for (Machine machine : running()) {
            if (kind == Kind.HOST && ids.length > 3 && machine.host().groups().isEmpty()) {
                continue; // Three hosts suffice for the replicas.
            }
            machine.groups().forEach((name, group) -> {
                group.propose("increment").join();
                expectIncrement(name);
                assertData(name, group, Consistency.LINEARIZABLE);
            });
        }
    }

    /** Checks that a machine has all the data, which needs no quorum. */
    void assertLocalData(int id) {
        machine(id).groups().forEach((name, group) -> assertData(name, group, Consistency.LOCAL));
    }

    private void assertData(String name, LocalGroup<String, String> group, Consistency consistency) {
        assertThat(count(name, group, consistency)).isEqualTo(1 + counts.getOrDefault(name, 0L));
        if (name.equals("table")) {
            assertThat(rows(group, consistency)).startsWith("100:").isEqualTo(rows);
        }
    }

    /** {@return all the data, as linearizable reads on a machine return it} */
    static String data(Machine machine) {
        Map<String, String> data = new TreeMap<>();
        machine.groups()
                .forEach((name, group) -> data.put(
                        name,
                        count(name, group, Consistency.LINEARIZABLE)
                                + (name.equals("table") ? " " + rows(group, Consistency.LINEARIZABLE) : "")));
        return data.toString();
    }

    private static long count(String name, LocalGroup<String, String> group, Consistency consistency) {
        return name.equals("tally")
                ? group.reader(Tally.class).read(consistency, Tally::count).join()
                : Long.parseLong(group.reader(Table.class)
                        .readView(consistency, Table::view, view -> Table.text(view, "counter"))
                        .join());
    }

    private static String rows(LocalGroup<String, String> group, Consistency consistency) {
        return group.reader(Table.class)
                .readView(consistency, Table::view, Table::summary)
                .join();
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(LONG).pollInterval(Duration.ofMillis(10)).untilAsserted(assertion);
    }

    /** {@return the files below a directory whose names contain a text, sorted by path} */
    static List<Path> files(Path directory, String part) throws IOException {
        return Directories.files(directory).stream()
                .filter(file -> String.valueOf(file.getFileName()).contains(part))
                .sorted()
                .toList();
    }

    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
