package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Corruption.flipBit;
import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.GrownCluster.copy;
import static dev.multipaxos.rocksdb.GrownCluster.files;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE_WITH_STORE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.Env;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/** Executes the remedies for a store that is lost, corrupt, full or wrongly configured. */
class StoreRemediesTest extends RemedyTestBase {

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void a_corrupt_store_is_moved_away(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(1, 2, 3);
        for (int id : List.of(1, 2)) {
            Machine machine = cluster.machine(id);
            machine.stop();
            for (Path manifest : files(machine.store, "MANIFEST-")) {
                flipBit(manifest, 20);
            }
            assertThat(cluster.failedStart(id)).contains("is corrupt", "move that directory away");

            Files.move(machine.store, cluster.path("corrupt-" + id));
            cluster.start(id);
            cluster.assertWhole(1, 2, 3);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void a_lost_store_is_rebuilt_while_no_leader_can_be_elected_without_its_member(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        first.founders = Membership.of("1=" + first.address); // Without seeds, only its journal names the others.
        Directories.delete(first.store);
        cluster.start(1, 2);
        cluster.assertWhole(1, 2);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void a_lost_store_is_rebuilt_after_the_members_have_changed_again(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        cluster.add(4);
        Directories.delete(cluster.machine(1).store);
        cluster.start(1);
        cluster.assertWhole(1, 2, 3, 4);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void the_store_of_another_member_is_moved_away(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        Directories.delete(first.store);
        copy(cluster.machine(2).store, first.store);
        cluster.start(2, 3);
        assertThat(cluster.failedStart(1)).contains("another data directory").containsPattern("move .+ away");

        Files.move(first.store, cluster.path("foreign"));
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void a_store_that_was_imported_is_rebuilt_once_the_import_is_removed() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        Path source = Files.move(cluster.machine(1).store, cluster.path("source"));
        for (int id = 1; id <= 3; id++) {
            Directories.delete(cluster.path("machine-" + id));
        }
        Machine first = cluster.machine(1);
        first.storeOptions = store -> store.importFrom(source);
        first.founders = Membership.of("1=" + first.address);
        cluster.start(1);
        cluster.assertWhole(1);
        first.stop();
        first.founders = null;
        cluster.grow();
        first.stop();

        Directories.delete(first.store);
        assertThat(cluster.failedStart(1)).contains("move the store away", "without RocksStore.importFrom");
        Directories.delete(first.store);
        first.storeOptions = store -> store;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void the_last_member_of_a_shrunken_cluster_is_told_to_put_its_store_back() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        cluster.start(1, 2, 3);
        Machine last = cluster.machine(2);
        last.node().members().change(Set.of(1, 3), Set.of()).future().join();
        cluster.machine(1).stop();
        cluster.machine(3).stop();
        last.stop();
        Path away = Files.move(last.store, cluster.path("away"));
        assertThat(cluster.failedStart(2)).contains("no other member has its data", "put the store back");

        Directories.delete(last.store);
        Files.move(away, last.store);
        cluster.start(2);
        cluster.assertWhole(2);
    }

    /** RocksDB's own quota stands in for the size of the volume. */
    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void the_full_disk_of_a_store_is_enlarged(Kind kind) throws IOException, RocksDBException {
        GrownCluster cluster = grown(kind);
        Machine first = cluster.machine(1);
        try (SstFileManager volume = new SstFileManager(Env.getDefault())) {
            first.storeOptions = store -> store.withOptions(options -> options.setSstFileManager(volume));
            cluster.start(1, 2, 3);
            cluster.assertWhole(1, 2, 3);
            volume.setMaxAllowedSpaceUsage(1);
            Cluster.await(LONG, () -> {
                GrownCluster.pad(cluster.machine(2));
                return first.failure() != null;
            });
            assertThat(cluster.awaitFailure(1)).contains("Free space or enlarge the volume, and restart this member");
            first.stop();
            cluster.assertWhole(2, 3);

            volume.setMaxAllowedSpaceUsage(0);
            cluster.start(1);
            cluster.assertWhole(1, 2, 3);
            first.stop();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void another_comparator_or_merge_operator_is_changed_back(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        UnaryOperator<RocksStore> original = familyOptions(options -> options.setMergeOperatorName("uint64add"));
        List.of(1, 2, 3).forEach(id -> cluster.machine(id).storeOptions = original);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        Machine first = cluster.machine(1);
        first.stop();
        first.storeOptions = familyOptions(options -> options.setMergeOperatorName("stringappend"));
        assertThat(cluster.failedStart(1)).contains("Set the recorded operator");
        first.storeOptions = familyOptions(options ->
                options.setMergeOperatorName("uint64add").setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR));
        assertThat(cluster.failedStart(1)).contains("must be those with which the data was written");

        first.storeOptions = original;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @Test
    void a_comparator_that_throws_is_corrected() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        Machine first = cluster.machine(1);
        try (AbstractComparator correct = TextComparator.of("numeric", TextComparator.NUMERIC);
                AbstractComparator broken = TextComparator.of("numeric", (one, other) -> {
                    if (!one.equals(other)) {
                        throw new IllegalArgumentException("a bug in the comparator");
                    }
                    return 0;
                })) {
            try {
                List.of(2, 3).forEach(id -> cluster.machine(id).storeOptions = numbersSortedBy(correct));
                first.storeOptions = numbersSortedBy(broken);
                cluster.start(1, 2, 3);
                cluster.assertWhole(1, 2, 3);
                List.of(10, 9)
                        .forEach(key -> cluster.machine(2)
                                .node()
                                .propose("put numbers " + key)
                                .join());
                assertThat(cluster.awaitFailure(1)).contains("Correct the comparator, and restart this member");

                first.stop();
                first.storeOptions = numbersSortedBy(correct);
                cluster.start(1);
                cluster.assertWhole(1, 2, 3);
                List<String> keys = new ArrayList<>();
                first.node()
                        .reader(Table.class)
                        .readView(Consistency.LINEARIZABLE, Table::view, view -> {
                            view.scan("numbers", KeyRange.all())
                                    .forEach(row -> keys.add(new String(row.key(), StandardCharsets.UTF_8)));
                            return true;
                        })
                        .join();
                assertThat(keys).containsExactly("9", "10");
            } finally {
                cluster.stopAll(); // The stores must close before their comparators.
            }
        }
    }

    private static UnaryOperator<RocksStore> numbersSortedBy(AbstractComparator comparator) {
        return store -> store.withFamilies("numbers").withFamilyOptions((family, options) -> {
            if (family.equals("numbers")) {
                options.setComparator(comparator);
            }
        });
    }

    private static UnaryOperator<RocksStore> familyOptions(Consumer<ColumnFamilyOptions> change) {
        return store -> store.withFamilyOptions((family, options) -> change.accept(options));
    }
}
