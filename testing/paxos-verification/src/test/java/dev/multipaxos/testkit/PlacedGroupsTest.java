package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs placed groups that save directories, on hosts with real files and sockets. */
@Tag("slow")
class PlacedGroupsTest {
    private static final GroupType<Counter, Long, Long> BUSY = GroupType.of(
            "busy", name -> new Counter(), Codec.of(added -> new byte[16 << 10], bytes -> 1L), Codec.int64());

    private record Running(PaxosHost host, GroupType<SegmentSum, Long, Long> type) {}

    private final int[] ports = Ports.free(4);
    private final Map<Integer, Running> running = new ConcurrentHashMap<>();
    private final Map<Path, SegmentSum> machines = new ConcurrentHashMap<>(); // the newest for each directory
    private final Set<Integer> failing = ConcurrentHashMap.newKeySet(); // the hosts on which `load` throws
    private final List<String> events = new CopyOnWriteArrayList<>();
    private Duration callDeadline = Cluster.LONG;
    private String cluster = "old";
    private List<Integer> ids = List.of(1, 2, 3, 4);

    @TempDir
    Path directory;

    PlacedGroupsTest() throws IOException {}

    @AfterEach
    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }

    private void stop(int id) {
        requireNonNull(running.remove(id)).host().close();
    }

    private List<String> addresses() {
        return IntStream.range(0, ids.size())
                .mapToObj(i -> "127.0.0.1:" + ports[i])
                .toList();
    }

    private Membership membership() {
        return Membership.of(ids.stream()
                .map(id -> id + "=" + addresses().get(ids.indexOf(id)))
                .toArray(String[]::new));
    }

    private Path root(int id) {
        return directory.resolve(cluster + "-" + id);
    }

    private Path live(int id, String name) {
        return root(id).resolve("sums").resolve(name);
    }

    private FileStorage storage(int id) {
        return FileStorage.at(root(id).resolve("journal")).withSegmentBytes(Hosts.SEGMENT_BYTES);
    }

    private SegmentSum machine(int id, String name) {
        SegmentSum machine = new SegmentSum(live(id, name)) {
            @Override
            public boolean hasExistingData() throws IOException {
                open();
                return name.equals("existing") && sum > 0;
            }

            @Override
            public void load(Path source) throws IOException {
                if (failing.contains(id)) {
                    throw new IOException("the engine cannot be opened");
                }
                super.load(source);
            }
        };
        machines.put(machine.live, machine);
        return machine;
    }

    private void start(int id, PaxosHost.Builder builder) {
        var type = GroupType.ofDirectories("sum", name -> machine(id, name), Codec.int64(), Codec.int64());
        HostListener listener = new HostListener() {
            @Override
            public void groupLeaderChanged(String group, int leader, long term) {
                events.add(id + ": " + group + " is led by " + leader + " in " + term);
            }

            @Override
            public void groupHostsChanged(String group, List<Integer> hosts) {
                events.add(id + ": " + group + " is on " + hosts);
            }
        };
        PaxosHost host = builder.storage(storage(id))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(callDeadline))
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(Hosts.SEGMENT_BYTES)
                        .withKeepBytes(0))
                .types(type, BUSY)
                .listener(listener)
                .start();
        running.put(id, new Running(host, type));
    }

    private void start(int id) {
        start(id, PaxosHost.builder().member(id, membership()));
    }

    private void startAll() {
        ids.forEach(this::start);
        Cluster.await(() -> ids.stream()
                .allMatch(id -> host(id).status().health().isReady()
                        && host(id).status()
                                .catalog()
                                .membership()
                                .awaitedFounders()
                                .isEmpty()));
    }

    private PaxosHost host(int id) {
        return requireNonNull(running.get(id)).host();
    }

    private PaxosGroup<SegmentSum, Long, Long> group(int id, String name) {
        return host(id).group(requireNonNull(running.get(id)).type(), name);
    }

    private CompletableFuture<PaxosGroup<SegmentSum, Long, Long>> create(int at, String name, Integer... hosts) {
        return host(at).create(requireNonNull(running.get(at)).type(), name, List.of(hosts));
    }

    private long sum(int id, String name) {
        return group(id, name)
                .read(Consistency.LINEARIZABLE, machine -> machine.sum)
                .join();
    }

    @Test
    void all_hosts_can_create_and_move_a_group_at_once_and_a_replica_that_stays_is_not_rebuilt() {
        startAll();
        Hosts.all(4, i -> create(i + 1, "a", 3, 2, 1));
        group(2, "a").propose(5L).join();
        SegmentSum staying = requireNonNull(machines.get(live(2, "a")));

        Hosts.all(4, i -> group(i + 1, "a").setHosts(List.of(2, 4)).thenApply(_ -> true));
        assertThat(create(1, "a", 1, 2, 3).join().hosts().join()).containsExactly(2, 4);
        assertThat(sum(4, "a")).isEqualTo(5);
        assertThat(machines.get(live(2, "a"))).isSameAs(staying);
        assertThat(staying.loadedSums).containsExactly(0L);
        Cluster.await(() -> events.contains("1: a is on [2, 4]") && !Files.exists(live(1, "a.paxos-saved")));
        assertThat(live(1, "a")).doesNotExist();

        group(1, "a").setHosts(List.of(1)).join();
        assertThat(sum(1, "a")).isEqualTo(5);
        host(1).remove("a").join();
        assertThat(group(3, "a").hosts().join()).isEmpty();
        assertThat(create(1, "a", 1).join().propose(1L).join()).isOne();
    }

    @Test
    void a_listener_learns_of_each_new_leader_with_a_higher_term() {
        startAll();
        var group = create(1, "a", 1, 2, 3).join();
        group.propose(1L).join();
        Cluster.await(() -> group.status().orElseThrow().leader() != 0);
        GroupStatus before = group.status().orElseThrow();
        int next = before.leader() % 3 + 1;

        group.prefer(next).join();
        Cluster.await(() -> {
            long term = group.status().orElseThrow().term();
            String event = ": a is led by " + next + " in " + term;
            return term > before.term() && events.containsAll(List.of(1 + event, 2 + event, 3 + event));
        });
        assertThat(events).noneMatch(one -> one.startsWith("4: a is led"));
    }

    @Test
    void a_placed_group_is_neither_spread_nor_repaired_nor_retired_and_health_says_what_it_lacks() {
        startAll();
        Hosts.all(3, i -> create(1, "g" + i, 1, 2, 3));
        assertThat(host(1).spread().join()).isZero();
        stop(3);

        Cluster.await(() -> host(1).status().health().toString().contains("it is placed on hosts [1, 2, 3]"));
        assertThatThrownBy(() -> host(1).retire(3).join())
                .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll("\"g0\"", "\"g2\"", "setHosts");
        assertThat(group(4, "g0").hosts().join()).containsExactly(1, 2, 3);

        Hosts.all(3, i -> group(1, "g" + i).setHosts(List.of(1, 2, 4)).thenApply(_ -> true));
        host(1).retire(3).join();
        assertThatThrownBy(() -> create(1, "late", 1, 3).join()).hasMessageContaining("host 3");
    }

    @Test
    void a_move_to_a_replica_that_stops_fails_with_the_reason_and_can_be_repeated() {
        startAll();
        var group = create(1, "a", 1, 2, 3).join();
        group.propose(5L).join();
        failing.add(4);

        assertThatThrownBy(() -> group.setHosts(List.of(1, 2, 4)).join())
                .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll("host 4", "`load` threw", "stays on hosts [1, 2, 3]");
        assertThat(group.propose(1L).join()).isEqualTo(6);

        failing.clear();
        group.setHosts(List.of(1, 2, 4)).join();
        assertThat(sum(4, "a")).isEqualTo(6);
    }

    @Test
    void a_failed_move_whose_cancellation_cannot_finish_is_not_reported_as_undone() {
        startAll();
        create(1, "a", 1, 2).join().propose(5L).join();
        stop(3);
        callDeadline = Duration.ofSeconds(5);
        start(3);
        Cluster.await(() -> host(3).status().health().isReady());
        stop(2);
        Cluster.await(
                () -> group(3, "a").hosts().handle((hosts, _) -> hosts != null).join());
        failing.add(4);

        assertThatThrownBy(() -> group(3, "a").setHosts(List.of(1, 2, 4)).join())
                .hasCauseInstanceOf(PaxosException.OutcomeUnknown.class)
                .hasMessageContainingAll("`load` threw", "is returning to hosts [1, 2]");

        start(2);
        Cluster.await(() -> !group(1, "a").status().orElseThrow().moving());
        assertThat(sum(1, "a")).isEqualTo(5);
    }

    @Test
    void existing_data_on_one_host_becomes_the_state_of_the_group() throws IOException {
        Files.writeString(Files.createDirectories(live(3, "existing")).resolve(SegmentSum.ACTIVE), "1000\n");
        Path undeclared =
                Files.writeString(Files.createDirectories(live(3, "other")).resolve(SegmentSum.ACTIVE), "7\n");
        startAll();

        create(1, "existing", 3).join().setHosts(List.of(1, 2, 4)).join();
        assertThat(sum(4, "existing")).isEqualTo(1000);
        Cluster.await(() -> !Files.exists(live(3, "existing")));
        assertThatThrownBy(() -> create(3, "other", 3).join().propose(1L).join())
                .hasStackTraceContaining("hasExistingData()");
        host(3).remove("other").join();
        stopAll();
        assertThat(undeclared).hasContent("7");
        assertThat(live(3, "existing.paxos-saved/existing-data/active")).hasContent("1000");
    }

    @Test
    void a_directory_that_another_group_would_delete_is_refused() {
        ids = List.of(1);
        startAll();
        create(1, "a", 1).join().propose(1L).join();

        assertThatThrownBy(
                        () -> create(1, "b.paxos-saved", 1).join().propose(1L).join())
                .hasStackTraceContaining("reserved for saves");
        assertThatThrownBy(() -> create(1, "a/b", 1).join().propose(1L).join())
                .hasStackTraceContaining("belongs to another replica");
        assertThat(create(1, "c/a", 1).join().propose(1L).join()).isOne();
        assertThat(create(1, "c/b", 1).join().propose(1L).join()).isOne();
    }

    @Test
    void a_second_import_keeps_the_originals_of_the_first() throws IOException {
        ids = List.of(1);
        startAll();
        for (String rows : List.of("1000", "2000")) {
            Files.writeString(Files.createDirectories(live(1, "existing")).resolve(SegmentSum.ACTIVE), rows + "\n");
            assertThat(create(1, "existing", 1).join().propose(0L).join()).hasToString(rows);
            host(1).remove("existing").join();
            Cluster.await(() -> !Files.exists(live(1, "existing")));
        }

        assertThat(live(1, "existing.paxos-saved/existing-data/active")).hasContent("1000");
        assertThat(live(1, "existing.paxos-saved/existing-data-2/active")).hasContent("2000");
    }

    @Test
    void a_refused_retirement_does_not_remove_the_host_for_one_that_waits() {
        ids = List.of(1, 2, 3);
        List<String> first = addresses();
        for (int i = 0; i < 3; i++) {
            start(i + 1, PaxosHost.builder().cluster("sums", first, first.get(i)));
        }
        Cluster.await(() -> ids.stream().allMatch(i -> host(i).status().health().isReady()));
        List<Integer> all = host(1).status().hosts();
        create(1, "a", all.toArray(Integer[]::new)).join().propose(5L).join();
        int lost = host(3).status().host();
        stop(3);
        ids = List.of(1, 2, 3, 4);
        start(4, PaxosHost.builder().cluster("sums", addresses(), addresses().get(3)));
        Cluster.await(() ->
                host(4).status().host() != 0 && !host(4).status().inTouch().isEmpty());

        assertThatThrownBy(() -> host(1).retire(lost).join()).hasMessageContaining("placed groups");
        assertThat(host(1).status().hosts()).contains(lost);

        group(1, "a").setHosts(all.stream().filter(id -> id != lost).toList()).join();
        host(1).retire(lost).join();
        group(1, "a").setHosts(List.of(host(4).status().host())).join();
        assertThat(sum(4, "a")).isEqualTo(5);
    }

    @Test
    void a_host_that_replaces_another_inherits_its_placed_groups() throws IOException {
        ids = List.of(1, 2, 3);
        String address = addresses().get(2);
        for (int i = 0; i < 3; i++) {
            start(
                    i + 1,
                    PaxosHost.builder().cluster("sums", addresses(), addresses().get(i)));
        }
        Cluster.await(() -> ids.stream().allMatch(i -> host(i).status().health().isReady()));
        List<Integer> all = host(1).status().hosts();
        create(1, "a", all.toArray(Integer[]::new)).join().propose(5L).join();
        int lost = host(3).status().host();
        stop(3);
        Directories.delete(root(3));

        start(3, PaxosHost.builder().cluster("sums", addresses(), address));
        Cluster.await(() -> host(3).status().health().isReady());
        assertThat(group(1, "a").hosts().join())
                .hasSize(3)
                .contains(host(3).status().host())
                .doesNotContain(lost);
        assertThat(sum(3, "a")).isEqualTo(5);
    }

    @Test
    void a_restore_onto_other_ids_needs_a_mapping_and_keeps_the_groups_placed() throws IOException {
        startAll();
        create(3, "a", 3, 4).join().propose(5L).join();
        Path backup = directory.resolve("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.backUp(addresses(), backup, BackupOptions.defaults());
            stopAll();
            cluster = "new";
            ids = List.of(7, 8, 9);
            try (Restoration restoration = Restoration.ofBackup(backup)) {
                assertThatThrownBy(() -> restoration.restore(7, membership(), "new", storage(7)))
                        .hasMessageContainingAll("placed on the old hosts [3, 4]", "--map-hosts");
                assertThat(restoration.withHostMapping(Map.of(3, 9, 4, 9)).warnings())
                        .singleElement()
                        .asString()
                        .contains("group \"a\" has fewer replicas");
                assertThat(restoration.withHostMapping(Map.of(3, 9, 4, 7)).warnings())
                        .isEmpty();
                for (int id : ids) {
                    restoration.restore(id, membership(), "new", storage(id));
                }
            }
            startAll();

            assertThat(operator.listGroups(addresses()).groups())
                    .singleElement()
                    .returns(List.of(7, 9), GroupInfo::hosts)
                    .returns(true, GroupInfo::placed);
        }
        assertThat(sum(9, "a")).isEqualTo(5);
    }

    @Test
    void a_busy_group_frees_the_journal_without_making_an_idle_one_save_again_and_again() throws IOException {
        ids = List.of(1);
        startAll();
        create(1, "idle", 1).join().propose(5L).join();
        var busy = host(1).create(BUSY, "busy").join();
        for (int i = 0; i < 600; i++) {
            busy.propose(1L).join();
        }

        Cluster.await(() -> segments() < 30);
        assertThat(requireNonNull(machines.get(live(1, "idle"))).saves).isZero();
        stopAll();
        startAll();
        assertThat(sum(1, "idle")).isEqualTo(5);
    }

    private int segments() {
        return requireNonNull(root(1).resolve("journal").toFile().list()).length;
    }
}
