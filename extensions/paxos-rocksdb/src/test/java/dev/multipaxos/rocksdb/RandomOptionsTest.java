package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.rocksdb.FamilyModel.Order;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.StringAppendOperator;

/**
 * Runs two replicas with random options, comparators and merge operators. The replicas flush, restart and exchange
 * checkpoints at different times. Either the options are refused by name, or both replicas always equal a model.
 */
@Tag("scaled")
class RandomOptionsTest {
    private static final int STEPS = 12;

    @TempDir
    Path directory;

    private SplittableRandom random = new SplittableRandom(0);
    private final List<FamilyModel> families = new ArrayList<>();
    private final List<Tuning> tunings = new ArrayList<>();
    private final List<Table> replicas = new ArrayList<>();

    static IntStream seeds() {
        return IntStream.range(
                0, Integer.getInteger("options.seeds", Boolean.getBoolean("test.quick") ? 3 : 3 * Tuning.RISKY.size()));
    }

    @AfterEach
    void close() {
        replicas.forEach(Table::close);
        families.forEach(FamilyModel::close);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("extended")
    void options_are_refused_by_name_or_keep_the_replicas_equal_to_a_model(int seed) throws Exception {
        random = new SplittableRandom(seed);
        List<Order> orders = List.of(Order.values());
        families.add(new FamilyModel("default", pick(orders), random));
        families.add(new FamilyModel("later: #2", orders.get(seed % orders.size()), random));
        tunings.add(pick(Tuning.HARMLESS));
        tunings.add(pick(Tuning.HARMLESS));
        try {
            if (seed % 3 != 2 || accepts(Tuning.RISKY.get(seed / 3 % Tuning.RISKY.size()))) {
                run();
            }
        } catch (AssertionError | Exception e) {
            throw new AssertionError("seed " + seed + ", " + families + ", " + tunings + ": " + e.getMessage(), e);
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean accepts(Tuning risky) throws IOException {
        tunings.add(risky);
        try (Table table = new Table(store("tried", families))) {
            table.start();
            return true;
        } catch (IllegalArgumentException refusal) {
            assertThat(refusal).hasMessageContaining(risky.setter());
            return false;
        }
    }

    /** {@return the store of a release of the application that knows only some families} */
    private RocksStore store(String name, List<FamilyModel> known) {
        return RocksStore.at(directory.resolve(name))
                .withFamilies(known.stream().map(family -> family.name).toArray(String[]::new))
                .withOptions(
                        options -> tunings.forEach(tuning -> tuning.general().accept(options)))
                .withFamilyOptions((named, options) -> known.stream()
                        .filter(family -> family.name.equals(named))
                        .forEach(family -> {
                            options.setLevel0FileNumCompactionTrigger(2);
                            tunings.forEach(tuning -> tuning.family().accept(options));
                            family.configure(options);
                        }));
    }

    private RocksStore store(int replica) {
        return store("replica-" + replica, families);
    }

    private void run() throws IOException, RocksDBException {
        if (random.nextBoolean()) {
            Path existing = createPlainDatabase();
            checkOtherOperatorIsRefused(store(0).importFrom(existing));
            start(store(0).importFrom(existing));
        } else {
            start(store(0));
        }
        start(store(1));
        write(replicas.subList(0, 1));
        transfer(replicas.get(0), replicas.get(1));
        for (int step = 0; step < STEPS; step++) {
            write(replicas);
            int replica = random.nextInt(2);
            switch (random.nextInt(8)) {
                case 0 -> restart(replica);
                case 1 -> rollBack(replica);
                case 2 -> transfer(replicas.get(1 - replica), replicas.get(replica));
                case 3, 4, 5 -> replicas.get(replica).requestFlush().join();
                default -> {}
            }
            compare();
        }
    }

    private void start(RocksStore store) throws IOException {
        Table table = new Table(store);
        replicas.add(table);
        table.start();
    }

    private Path createPlainDatabase() throws RocksDBException {
        Path path = directory.resolve("existing");
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        for (FamilyModel family : families) {
            ColumnFamilyOptions options = new ColumnFamilyOptions();
            family.configure(options);
            descriptors.add(new ColumnFamilyDescriptor(bytes(family.name), options));
        }
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (DBOptions options = new DBOptions().setCreateIfMissing(true).setCreateMissingColumnFamilies(true);
                RocksDB db = RocksDB.open(options, path.toString(), descriptors, handles)) {
            for (int i = 0; i < families.size(); i++) {
                String key = families.get(i).key(random);
                families.get(i).put(key, "imported");
                db.put(handles.get(i), bytes(key), bytes("imported"));
            }
        }
        descriptors.forEach(descriptor -> descriptor.getOptions().close());
        return path;
    }

    private void checkOtherOperatorIsRefused(RocksStore store) {
        FamilyModel family = pick(families);
        boolean hasOtherName = random.nextBoolean();
        if (!family.hasMergeOperator()) {
            return;
        }
        try (Table table = new Table(store.withFamilyOptions((name, options) -> {
            if (name.equals(family.name) && hasOtherName) {
                options.setMergeOperatorName("uint64add");
            } else if (name.equals(family.name)) {
                options.setMergeOperator(new StringAppendOperator('+'));
            }
        }))) {
            assertThatThrownBy(table::start, "a start with another merge operator")
                    .hasMessageContainingAll("merge operator", family.name, "OPTIONS-");
        }
    }

    private void write(List<Table> targets) {
        List<Consumer<RocksTransaction>> writes = IntStream.range(0, 10)
                .mapToObj(i -> pick(families).write(random))
                .toList();
        targets.forEach(table -> table.run(transaction -> writes.forEach(write -> write.accept(transaction))));
        check(targets.stream().map(Table::state).toList());
        targets.forEach(Table::endSlot);
    }

    private void check(List<RocksReader> states) {
        long seed = random.nextLong();
        for (FamilyModel family : families) {
            assertThat(states.stream().map(state -> family.check(state, seed)).distinct())
                    .as("the spellings of the keys on each replica")
                    .hasSize(1);
        }
    }

    private void restart(int replica) throws IOException {
        replicas.get(replica).close();
        checkOtherOperatorIsRefused(store(replica));
        replicas.get(replica).start();
    }

    /** Runs an earlier release, which lacks the second family, and lets it send its checkpoint to the other replica. */
    private void rollBack(int replica) throws IOException {
        replicas.get(replica).close();
        try (Table earlier = new Table(store("replica-" + replica, families.subList(0, 1)))) {
            earlier.start();
            families.get(0).check(earlier.state(), random.nextLong());
            transfer(earlier, replicas.get(1 - replica));
        }
        restart(replica);
    }

    private static void transfer(Table source, Table target) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        source.snapshot().writeTo(out);
        target.installAt(source.durableSlot(), new ByteArrayInputStream(out.toByteArray()));
    }

    private void compare() {
        Table.At at = new Table.At(random.nextInt(1, 1_000), Instant.EPOCH);
        assertThat(replicas.get(0).digest(at)).isEqualTo(replicas.get(1).digest(at));
        try (RocksView one = replicas.get(0).view();
                RocksView other = replicas.get(1).view()) {
            check(List.of(one, other));
        }
    }
}
