package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.NewHosts.COUNTER;
import static dev.multipaxos.testkit.NewHosts.LARGE;
import static dev.multipaxos.testkit.NewHosts.RANGE;
import static dev.multipaxos.testkit.NewHosts.STORED;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.BackupResult;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.RestoredGroup.State;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests full backups of hosts and the recovery of hosts, with real threads, files and sockets. */
class HostBackupTest {
    private static final BackupKeys KEYS = new BackupKeys() {
        @Override
        public String current() {
            return "k1";
        }

        @Override
        public SecretKey key(String id) {
            return new SecretKeySpec(new byte[32], "AES");
        }
    };

    private final TemporaryDirectory directory;
    private final Path file;
    private final NewHosts old;
    private final Operator operator;

    HostBackupTest() throws IOException {
        this.directory = TemporaryDirectory.create();
        this.file = directory.resolve("full.paxos");
        this.old = new NewHosts(directory.resolve("old"), 1, 2, 3).startAll();
        this.operator = Operator.start(NettyTransport.tcp());
    }

    @AfterEach
    void close() throws IOException {
        operator.close();
        old.close();
        directory.close();
    }

    private void create(GroupType<?, Long, Long> type, String name, long sum) {
        old.get(1).create(type, name).thenCompose(group -> group.propose(sum)).join();
    }

    /** Creates a counter with one replica, and moves it to a host. */
    private void createOnlyOn(int host, String name) {
        PaxosGroup<?, Long, Long> group = old.get(1).create(COUNTER, name, 1).join();
        IntPredicate hasIt = id -> old.get(id).group(COUNTER, name).status().isPresent();
        Cluster.await(() -> IntStream.of(1, 2, 3).anyMatch(hasIt));
        int from = IntStream.of(1, 2, 3).filter(hasIt).findFirst().orElseThrow();
        if (from != host) {
            group.move(from, host).join();
        }
    }

    /** Rebuilds a replica. The request is refused while a stall makes another host of the group look unreachable. */
    private void rebuildOn(int host, String name) {
        Cluster.await(() -> {
            Throwable refusal = catchThrowable(old.get(1).group(COUNTER, name).move(host, host)::join);
            if (refusal != null) {
                assertThat(refusal).hasMessageContaining("Bring the others back first");
            }
            return refusal == null;
        });
    }

    /** The backup is encrypted, and is taken while one host is down. */
    @Test
    @Tag("extended")
    void every_kind_of_group_is_restored_on_other_hosts() throws IOException {
        create(COUNTER, "plain", 1);
        create(STORED, "stored", 2);
        create(LARGE, "large", 3);
        create(COUNTER, "again", 100);
        old.get(1).remove("again").join();
        create(COUNTER, "again", 4);
        create(COUNTER, "removed", 100);
        old.get(1).remove("removed").join();
        create(COUNTER, "rebuilt", 5);
        rebuildOn(2, "rebuilt");
        old.get(1).create(COUNTER, "empty").join();
        old.stop(3);

        BackupResult result =
                operator.backUp(old.addresses(), file, BackupOptions.defaults().withKeys(KEYS));

        assertThat(result.groups()).hasSize(6);
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).doesNotContain("rebuilt");
        assertThat(BackupReport.verify(file, KEYS).problems()).isEmpty();
        assertThat(BackupReport.verify(file, null).problems()).isEmpty();
        assertThatThrownBy(() -> Restoration.ofBackup(file)).hasMessageContaining("encrypted with key 'k1'");
        Map<String, Long> sums =
                Map.of("plain", 1L, "stored", 2L, "large", 3L, "again", 4L, "rebuilt", 5L, "empty", 0L);
        try (NewHosts fresh = new NewHosts(directory.resolve("new"), 11, 12, 13, 14);
                HostClient client = fresh.client()) {
            fresh.restore(Restoration.ofEncryptedBackup(file, KEYS).withoutSessions());
            assertThat(fresh.sums()).isEqualTo(sums);
            for (String name : sums.keySet()) {
                assertThat(client.group(name, Codec.int64(), Codec.int64())
                                .propose(10L)
                                .join())
                        .isEqualTo(requireNonNull(sums.get(name)) + 10);
            }
        }

        for (String name : List.of("large", "stored", "empty")) {
            try (Restoration one = Restoration.ofEncryptedBackup(file, KEYS).onlyGroup(name, name + " copy")) {
                if (name.equals("large")) {
                    assertThatThrownBy(() -> one.restoreInto(operator, old.addresses()))
                            .hasMessageContaining("hosts [3] did not receive its data");
                    old.start(3);
                }
                one.restoreInto(operator, old.addresses());
            }
            assertThat(old.sums()).containsEntry(name + " copy", sums.get(name));
        }

        Path single = directory.resolve("single.paxos");
        operator.group("stored").backUp(old.addresses(), single, BackupOptions.defaults());
        assertThat(Files.readString(single, StandardCharsets.ISO_8859_1)).doesNotContain("rebuilt");
        try (NewHosts fresh = new NewHosts(directory.resolve("one"), 7)) {
            fresh.restore(Restoration.ofBackup(single).onlyGroup("stored", "copy"));
            assertThat(fresh.sums()).isEqualTo(Map.of("copy", 2L));
        }
        assertThatThrownBy(() -> operator.group("removed")
                        .backUp(old.addresses(), new ByteArrayOutputStream(), BackupOptions.defaults()))
                .hasMessageContaining("there is no group \"removed\"");
    }

    @Test
    @Tag("slow")
    void a_backup_fails_with_an_error_that_names_the_group_without_a_running_replica() throws IOException {
        create(COUNTER, "healthy", 1);
        createOnlyOn(3, "lonely");
        old.stop(3);
        Operator impatient = operator.withTimeouts(Duration.ofSeconds(2), Duration.ofSeconds(30));

        // After a stall, the short timeout can end an attempt before it has reached that group.
        Await.until("a failure that names the group", () -> {
            Throwable failure = catchThrowable(() -> impatient.backUp(
                    old.addresses(), file, BackupOptions.defaults().withStaleAllowed(true)));
            assertThat(failure).isInstanceOf(PaxosException.Unavailable.class);
            assertThat(file).doesNotExist();
            return String.valueOf(failure.getMessage()).contains("group \"lonely\": ");
        });
    }

    /**
     * Each group holds a counter, and one client increments the counters in a fixed order, round after round. At any
     * moment, the counters therefore differ by at most one, and none exceeds a counter that precedes it in that order.
     */
    @Test
    @Tag("slow")
    void a_backup_of_ranges_under_load_has_the_state_of_one_moment() throws Exception {
        int count = 8;
        List<PaxosGroup<?, Long, Long>> groups = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            groups.add(old.get(1).create(RANGE, "r" + i).join());
        }
        AtomicBoolean stops = new AtomicBoolean();
        AtomicLong rounds = new AtomicLong();
        FutureTask<Boolean> load = new FutureTask<>(() -> {
            while (!stops.get()) {
                groups.forEach(group -> group.propose(1L).join());
                rounds.incrementAndGet();
            }
            return true;
        });
        new Thread(load).start();
        long before;
        try {
            Cluster.await(() -> rounds.get() > 2);
            before = rounds.get();
            assertThat(operator.backUp(old.addresses(), file, BackupOptions.defaults())
                            .isConsistent())
                    .isTrue();
        } finally {
            stops.set(true);
            load.get();
        }

        try (NewHosts fresh = new NewHosts(directory.resolve("new"), 1)) {
            List<Long> sums =
                    List.copyOf(fresh.restore(Restoration.ofBackup(file)).sums().values());
            assertThat(sums).hasSize(count).isSortedAccordingTo(Comparator.reverseOrder());
            assertThat(sums.get(count - 1)).isGreaterThanOrEqualTo(before).isGreaterThanOrEqualTo(sums.get(0) - 1);
        }
        try (Restoration one = Restoration.ofBackup(file).onlyGroup("r1").allowDifferentMoments();
                NewHosts fresh = new NewHosts(directory.resolve("part"), 1)) {
            assertThatThrownBy(() -> one.restore(1, fresh.membership(), "part", fresh.storage(1)))
                    .hasMessageContaining("Transactions may be applied in part");
        }
    }

    @Test
    @Tag("slow")
    void a_backup_has_one_moment_by_default_and_different_moments_are_restored_only_on_request() throws IOException {
        create(COUNTER, "a", 1);
        create(COUNTER, "b", 2);
        Path unpaused = directory.resolve("unpaused.paxos");
        BackupOptions options = BackupOptions.defaults();
        assertThat(operator.backUp(old.addresses(), file, options).isConsistent())
                .isTrue();
        assertThat(operator.backUp(old.addresses(), unpaused, options.withConsistentGroups(false))
                        .isConsistent())
                .isFalse();

        NewHosts fresh = new NewHosts(directory.resolve("new"), 1, 2, 3);
        try (Restoration whole = Restoration.ofBackup(file);
                Restoration mixed = Restoration.ofBackup(unpaused);
                Restoration one = Restoration.ofBackup(unpaused).onlyGroup("a")) {
            whole.restore(1, fresh.membership(), "whole", fresh.storage(1));
            one.restore(2, fresh.membership(), "one", fresh.storage(2));
            assertThatThrownBy(() -> mixed.restore(3, fresh.membership(), "mixed", fresh.storage(3)))
                    .hasMessageContaining("--allow-different-moments");
            mixed.allowDifferentMoments().restore(3, fresh.membership(), "mixed", fresh.storage(3));
        }
    }

    /** The listener writes in every round of the backup, as a host would that the pause does not reach. */
    @Test
    @Tag("slow")
    void a_backup_that_finds_no_moment_keeps_its_file_marks_it_and_fails() throws IOException {
        create(COUNTER, "a", 1);
        create(COUNTER, "b", 2);
        // Each request outlasts a pause and finds a new slot, so no two rounds agree.
        Transport slow = new ForwardingTransport(NettyTransport.tcp()) {
            @Override
            public void ask(String address, Bytes hello, Bytes request, Answer answer) {
                old.get(1).group(COUNTER, "a").propose(0L).join();
                super.ask(address, hello, request, answer);
            }

            @Override
            public @Nullable Link openLink(String address, Bytes hello, LinkListener listener) {
                return null; // The operator then sends each request with ask.
            }
        };

        try (Operator busy = Operator.start(slow)) {
            assertThatThrownBy(() -> busy.backUp(old.addresses(), file, BackupOptions.defaults()))
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining(file + " was written, but its groups are from different moments");
        }

        try (NewHosts fresh = new NewHosts(directory.resolve("new"), 1)) {
            Restoration kept = Restoration.ofBackup(file);
            assertThat(kept.isConsistent()).isFalse();
            assertThat(fresh.restore(kept.allowDifferentMoments()).sums()).isEqualTo(Map.of("a", 1L, "b", 2L));
        }
    }

    @Test
    @Tag("slow")
    void a_continuous_backup_seeks_one_moment_only_on_request() throws Exception {
        create(COUNTER, "a", 1);
        create(COUNTER, "b", 2);
        for (boolean isRequested : List.of(false, true)) {
            Path place = directory.resolve("follow-" + isRequested);
            Path full = place.resolve("backup-0000000000000000001.paxos");
            BackupOptions options =
                    isRequested ? BackupOptions.defaults().withConsistentGroups(true) : BackupOptions.defaults();
            FutureTask<Boolean> follow = new FutureTask<>(() -> {
                operator.follow(place, old.addresses(), Duration.ofDays(1), options, news -> {});
                return true;
            });
            Thread thread = new Thread(follow);
            thread.start();
            try {
                Cluster.await(() -> follow.isDone() || Files.exists(full));
            } finally {
                thread.interrupt();
                follow.get();
            }
            try (Restoration restoration = Restoration.ofBackup(full)) {
                assertThat(restoration.isConsistent()).isEqualTo(isRequested);
            }
        }
    }

    @Test
    @Tag("slow")
    void a_recovery_takes_each_group_from_its_best_replica_and_names_the_lost_groups() throws IOException {
        create(COUNTER, "shared", 1);
        createOnlyOn(3, "lost");
        createOnlyOn(1, "own");
        old.get(1).group(COUNTER, "own").propose(7L).join();
        old.stop(1);
        old.get(2)
                .create(COUNTER, "late")
                .thenCompose(group -> group.propose(5L))
                .join();
        old.get(2).group(COUNTER, "shared").propose(1L).join();
        old.close();

        try (Restoration recovery = Restoration.ofSurvivingHosts(List.of(old.storage(1), old.storage(2)));
                NewHosts fresh = new NewHosts(directory.resolve("new"), 1, 2)) {
            assertThat(recovery.groups())
                    .filteredOn(group -> group.state() == State.LOST)
                    .extracting(RestoredGroup::name, RestoredGroup::remark)
                    .containsExactly(tuple("lost", "no replica survived; it was on hosts [3]"));
            assertThatThrownBy(() -> recovery.restore(1, fresh.membership(), "test", fresh.storage(1)))
                    .hasMessageContaining("group \"lost\"");

            assertThat(fresh.restore(recovery.allowIncomplete().allowDifferentMoments())
                            .sums())
                    .isEqualTo(Map.of("shared", 2L, "own", 7L, "late", 5L));
        }
        try (Restoration stale = Restoration.ofSurvivor(old.storage(1))) {
            assertThat(stale.groups())
                    .filteredOn(group -> group.name().equals("shared"))
                    .extracting(RestoredGroup::state)
                    .containsExactly(State.UNCONFIRMED);
        }
    }

    @Test
    @Tag("slow")
    void the_zones_of_hosts_survive_a_restore_and_a_recovery() throws IOException {
        String[] zones = {"east=1,2", "west=3"};
        old.stopAll();
        old.zones = zones;
        old.startAll();
        create(COUNTER, "a", 1);
        Cluster.await(() -> backedUpZones().equals(List.of("east", "east", "west")));
        old.stopAll();
        try (Restoration recovery =
                Restoration.ofSurvivingHosts(List.of(old.storage(1), old.storage(2), old.storage(3)))) {
            assertThat(recovery.oldMembership().zones()).containsExactly("east", "west");
        }

        try (NewHosts fresh = new NewHosts(directory.resolve("new"), 1, 2, 3)) {
            fresh.zones = zones;
            assertThat(fresh.restore(Restoration.ofBackup(file)).sums()).isEqualTo(Map.of("a", 1L));
            fresh.stop(3); // The catalog's quorums count hosts, not zones.
            assertThat(fresh.get(1).remove("a")).succeedsWithin(Cluster.LONG);
        }
    }

    private List<String> backedUpZones() {
        try {
            Files.deleteIfExists(file);
            operator.backUp(old.addresses(), file, BackupOptions.defaults());
            try (Restoration restoration = Restoration.ofBackup(file)) {
                return restoration.oldMembership().members().stream()
                        .map(Member::zone)
                        .toList();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
