package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rehearses the recovery of hosts from a disaster, with real processes. It backs up 1,000 groups under load, and then
 * kills and wipes two of the three hosts. It then creates three new clusters: from the full backup, from the continuous
 * backup, and from the surviving host. Every group of each new cluster is compared with the commands that were
 * acknowledged.
 */
@Tag("extended")
class HostDrillIT {
    private static final String DIFFERENT_MOMENTS = "--allow-different-moments";
    private static final int GROUPS = 1_000;
    private static final int WRITERS = 64;
    private static final List<String> JVM_OPTIONS = List.of("-Xmx300m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    private static final Duration LONG = Duration.ofMinutes(3);

    private final Path directory;
    private final List<Runnable> kills = new ArrayList<>();
    // In group i, each command adds i + 1. The test therefore notices if a group is restored under the wrong name.
    private final AtomicLongArray acknowledged = new AtomicLongArray(GROUPS);
    private final AtomicLongArray submitted = new AtomicLongArray(GROUPS);
    private volatile boolean isLoaded = true;

    HostDrillIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void killAll() {
        kills.forEach(Runnable::run);
        kills.clear();
    }

    @Test
    @Timeout(900)
    void every_group_is_restored_and_recovered_after_two_of_three_hosts_are_lost() throws Exception {
        HostProcesses old = hosts("old", 1, 2, 3);
        String at = String.join(",", old.addresses());
        String file = directory.resolve("full.paxos").toString();
        Path continuous = directory.resolve("continuous");
        String keys = directory.resolve("keys").toString();
        Files.writeString(Path.of(keys), "k1 " + "A".repeat(43) + "=\n");
        start(old, GROUPS);
        ChildProcess follower = HostProcesses.launch(
                Launcher.java(Paxos.class)
                        .options(JVM_OPTIONS)
                        .arguments("backup", "--at", at, "--to", continuous.toString(), "--follow"),
                directory.resolve("continuous.log"));
        kills.add(follower::close);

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
            assertThat(succeed("backup", "--at", at, "--to", file, "--keys", keys, "--consistent"))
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
            awaitOnSurvivor(old.address(3));

            old.kill(1);
            // The survivor has learned the commands, but may not have synced them yet. With one host dead, the next
            // command needs the survivor's vote, which forces a sync of its journal.
            client.group("g0", Codec.int64(), Codec.int64()).propose(0L).join();
            old.kill(2);
            isLoaded = false;
            killAll();
        }
        old.wipe(1);
        old.wipe(2);

        assertThat(succeed("verify", file, "--keys", keys)).contains("has 1000 groups");
        assertThat(succeed("verify", continuous.toString())).contains("has 1000 groups");
        restoreAndCompare(hosts("full", 4, 5, 6), beforeBackup, afterBackup, "restore", file, "--keys", keys);
        restoreAndCompare(
                hosts("time", 1),
                beforeTime,
                afterTime,
                "restore",
                continuous.toString(),
                "--time",
                time.toString(),
                DIFFERENT_MOMENTS);
        String survivor = old.home(3).toString();
        assertThat(succeed("recover", survivor, DIFFERENT_MOMENTS))
                .contains("group \"g999\": UNCONFIRMED", "Groups: 1000 UNCONFIRMED");
        restoreAndCompare(hosts("recovered", 3), onSurvivor, copy(submitted), "recover", survivor, DIFFERENT_MOMENTS);
    }

    private static void awaitComplete(Path backup, Instant time, ChildProcess follower) throws InterruptedException {
        while (paxos("restore", backup.toString(), "--time", time.toString(), DIFFERENT_MOMENTS)
                        .code()
                != 0) {
            Thread.sleep(500); // Polls seldom, so that the attempts do not load the machine.
            follower.assertAlive();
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

    private void restoreAndCompare(HostProcesses hosts, long[] least, long[] most, String... command)
            throws IOException {
        String name = hosts.name();
        hosts.ids().forEach(id -> succeed(hosts.creating(id, command)));
        start(hosts, 0);
        try (HostClient client = client(hosts)) {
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
                                Stream.of("--group", "g7", "--as", "copy", "--live", "--at", hosts.addresses()[0]))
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

    private HostProcesses hosts(String name, int... ids) {
        HostProcesses hosts = new HostProcesses(directory, name, ids);
        kills.add(hosts::close);
        return hosts;
    }

    private static HostClient client(HostProcesses hosts) {
        return HostClient.builder().servers(hosts.addresses()).deadline(LONG).start();
    }

    /** Starts the hosts, and waits until the first one has created the groups. */
    private void start(HostProcesses hosts, int groups) throws IOException {
        for (int id : hosts.ids()) {
            hosts.start(
                    id,
                    JVM_OPTIONS,
                    DrillHost.class,
                    hosts.members(),
                    Integer.toString(id == hosts.ids().get(0) ? groups : 0),
                    hosts.name().equals("full") ? directory.resolve("keys").toString() : "");
        }
        hosts.awaitStarted();
    }
}
