package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rehearses the recovery of hosts from a disaster, with real processes. It backs up 1,000 groups under load, and then
 * kills and wipes two of the three hosts. It then creates three new clusters: from the full backup, from the continuous
 * backup, and from the surviving host. Every group of each new cluster is compared with the commands that were
 * acknowledged.
 */
class HostDrillIT {
    private static final int GROUPS = 1_000;
    private static final int WRITERS = 64;
    private static final Duration LONG = Duration.ofMinutes(3);

    private final Path directory;
    private final List<Process> processes = new ArrayList<>();
    // In group i, each command adds i + 1. The test therefore notices if a group is restored under the wrong name.
    private final AtomicLongArray acknowledged = new AtomicLongArray(GROUPS);
    private final AtomicLongArray submitted = new AtomicLongArray(GROUPS);
    private volatile boolean isLoaded = true;

    HostDrillIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void killAll() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        processes.clear();
    }

    @Test
    @Timeout(900)
    void every_group_is_restored_and_recovered_after_two_of_three_hosts_are_lost() throws Exception {
        String old = members(1, 2, 3);
        String at = String.join(",", addresses(old));
        String file = directory.resolve("full.paxos").toString();
        Path continuous = directory.resolve("continuous");
        String keys = directory.resolve("keys").toString();
        Files.writeString(Path.of(keys), "k1 " + "A".repeat(43) + "=\n");
        start("old", old, GROUPS);
        Process follower =
                java(continuous, Paxos.class, "backup", "--at", at, "--to", continuous.toString(), "--follow");

        long[] beforeBackup;
        long[] afterBackup;
        long[] beforeTime;
        long[] afterTime;
        long[] onSurvivor;
        Instant time;
        try (HostClient client = client(old)) {
            IntStream.range(0, WRITERS).forEach(writer -> write(client, writer));
            Cluster.await(LONG, () -> LongStream.of(copy(acknowledged)).allMatch(count -> count > 0));
            beforeBackup = copy(acknowledged);
            long begun = System.nanoTime();
            assertThat(succeed("backup", "--at", at, "--to", file, "--keys", keys))
                    .contains("1000 groups");
            System.out.println("the backup took " + Duration.ofNanos(System.nanoTime() - begun));
            afterBackup = copy(submitted);

            Cluster.await(LONG, () -> Files.exists(continuous.resolve("PROGRESS")));
            beforeTime = copy(acknowledged);
            // Add a margin, because a leader's timestamps may differ slightly from this clock.
            time = Instant.now().plusMillis(50);
            Cluster.await(() -> Instant.now().isAfter(time.plusMillis(500)));
            afterTime = copy(submitted);
            awaitComplete(continuous, time, follower);

            onSurvivor = copy(acknowledged);
            awaitOnSurvivor(addresses(old)[2]);

            processes.get(0).destroyForcibly().onExit().join();
            // The survivor has learned the commands, but may not have synced them yet. With one host dead, the next
            // command needs the survivor's vote, which forces a sync of its journal.
            client.group("g0", Codec.int64(), Codec.int64()).propose(0L).join();
            processes.get(1).destroyForcibly();
            isLoaded = false;
            killAll();
        }
        wipe(directory.resolve("old-1"));
        wipe(directory.resolve("old-2"));

        assertThat(succeed("verify", file, "--keys", keys)).contains("has 1000 groups");
        assertThat(succeed("verify", continuous.toString())).contains("has 1000 groups");
        restoreAndCompare("full", members(4, 5, 6), beforeBackup, afterBackup, "restore", file, "--keys", keys);
        restoreAndCompare(
                "time", members(1), beforeTime, afterTime, "restore", continuous.toString(), "--time", time.toString());
        String survivor = directory.resolve("old-3").toString();
        assertThat(succeed("recover", survivor)).contains("group \"g999\": UNCONFIRMED", "Groups: 1000 UNCONFIRMED");
        restoreAndCompare("recovered", members(3), onSurvivor, copy(submitted), "recover", survivor);
    }

    private static void awaitComplete(Path backup, Instant time, Process follower) throws InterruptedException {
        while (paxos("restore", backup.toString(), "--time", time.toString()).code() != 0) {
            assertThat(follower.waitFor(500, TimeUnit.MILLISECONDS))
                    .as("the continuous backup has exited")
                    .isFalse();
        }
    }

    /** Waits until each replica on a host has caught up with every command that was acknowledged so far. */
    private static void awaitOnSurvivor(String host) throws IOException {
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            Map<String, Long> chosen = new HashMap<>();
            for (ClusterSurvey.Entry each : operator.listMembers(List.of(host)).members()) {
                chosenAt(operator, each.reachedAt()).forEach((name, slot) -> chosen.merge(name, slot, Math::max));
            }
            Cluster.await(
                    LONG,
                    () -> chosenAt(operator, host).entrySet().stream()
                            .allMatch(group -> group.getValue() > chosen.getOrDefault(group.getKey(), 0L)));
        }
    }

    private static Map<String, Long> chosenAt(Operator operator, String host) {
        return operator.listGroups(host).join().groups().stream()
                .collect(Collectors.toMap(
                        GroupInfo::name,
                        group -> Objects.requireNonNull(group.replica()).chosenUpTo()));
    }

    /** Increments every {@link #WRITERS}th group in turn, with one command in flight. */
    private void write(HostClient client, int group) {
        if (isLoaded) {
            submitted.incrementAndGet(group);
            CompletableFuture<?> unused = client.group("g" + group, Codec.int64(), Codec.int64())
                    .propose(group + 1L)
                    .thenAccept(sum -> {
                        acknowledged.set(group, sum / (group + 1));
                        write(client, group + WRITERS < GROUPS ? group + WRITERS : group % WRITERS);
                    });
        }
    }

    private static long[] copy(AtomicLongArray counts) {
        return IntStream.range(0, GROUPS).mapToLong(counts::get).toArray();
    }

    private void restoreAndCompare(String name, String members, long[] least, long[] most, String... command)
            throws IOException {
        for (String id : ids(members)) {
            succeed(Stream.concat(
                            Stream.of(command),
                            Stream.of(
                                    "--to",
                                    directory.resolve(name + "-" + id).toString(),
                                    "--node",
                                    id,
                                    "--members",
                                    members,
                                    "--founding",
                                    name))
                    .toArray(String[]::new));
        }
        start(name, members, 0);
        try (HostClient client = client(members)) {
            // Read each sum by proposing to add 0. Unlike a read, this also shows that the group can choose values.
            List<CompletableFuture<Long>> sums = IntStream.range(0, GROUPS)
                    .mapToObj(i ->
                            client.group("g" + i, Codec.int64(), Codec.int64()).propose(0L))
                    .toList();
            for (int i = 0; i < GROUPS; i++) {
                long sum = sums.get(i).join();
                assertThat(sum % (i + 1))
                        .as("%s: g%d has only its own commands", name, i)
                        .isZero();
                assertThat(sum / (i + 1)).as("%s: the commands of g%d", name, i).isBetween(least[i], most[i]);
            }
            if (name.equals("full")) {
                succeed(Stream.concat(
                                Stream.of(command),
                                Stream.of("--group", "g7", "--as", "copy", "--live", "--at", addresses(members)[0]))
                        .toArray(String[]::new));
                assertThat(client.group("copy", Codec.int64(), Codec.int64())
                                .propose(0L)
                                .join())
                        .isEqualTo(sums.get(7).join());
            }
        }
        killAll();
    }

    private static String succeed(String... arguments) {
        CommandOutput result = paxos(arguments);
        assertThat(result.code()).as("%s%s", result.out(), result.err()).isZero();
        return result.out();
    }

    private static String members(int... ids) throws IOException {
        int[] ports = Ports.free(ids.length);
        return IntStream.range(0, ids.length)
                .mapToObj(i -> ids[i] + "=127.0.0.1:" + ports[i])
                .collect(Collectors.joining(","));
    }

    private static List<String> ids(String members) {
        return Stream.of(members.split(",", -1))
                .map(member -> member.replaceFirst("=.*", ""))
                .toList();
    }

    private static String[] addresses(String members) {
        return members.replaceAll("\\d+=", "").split(",", -1);
    }

    private static HostClient client(String members) {
        return HostClient.builder().servers(addresses(members)).deadline(LONG).start();
    }

    /** Starts the hosts, and waits until the first one has created the groups. */
    private void start(String name, String members, int groups) throws IOException {
        List<Path> homes = new ArrayList<>();
        for (String id : ids(members)) {
            Path home = directory.resolve(name + "-" + id);
            java(
                    home,
                    DrillHost.class,
                    id,
                    members,
                    home.toString(),
                    Integer.toString(homes.isEmpty() ? groups : 0),
                    name.equals("full") ? directory.resolve("keys").toString() : "");
            homes.add(home);
        }
        Cluster.await(
                LONG,
                () -> !processes.stream().allMatch(Process::isAlive)
                        || homes.stream().allMatch(home -> Files.exists(Path.of(home + ".ready"))));
        for (Path home : homes) {
            assertThat(Path.of(home + ".ready"))
                    .as(Files.readString(Path.of(home + ".log")))
                    .exists();
        }
    }

    private Process java(Path home, Class<?> program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx300m",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(Path.of(home + ".log").toFile())
                .start();
        processes.add(process);
        return process;
    }

    private static void wipe(Path home) throws IOException {
        try (Stream<Path> files = Files.walk(home)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
