package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Duration;
import com.google.protobuf.Int64Value;
import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import dev.multipaxos.testkit.sim.Workload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates upgrades of a counter whose second release adds a field to its command. */
@Tag("scaled")
class RollingUpgradeTest {
    private static final int SEEDS = Integer.getInteger("upgrade.seeds", Boolean.getBoolean("test.quick") ? 3 : 8);
    private static final int SEEDS_MAX = 100;

    record Add(long amount) {}

    record AddTimes(long amount, @Since(2) Optional<Long> times) {}

    record Undeclared(long amount, Optional<Long> times) {}

    /** A release of the counter. The function {@code increment} receives the cluster version and a command. */
    private record Release<C>(
            Codec<C> commands, Function<SplittableRandom, C> generator, ToLongBiFunction<Integer, C> increment)
            implements Workload<C, Long> {

        @Override
        public StateMachine<C, Long> stateMachine() {
            return new StateMachine<>() {
                private long sum;

                @Override
                public Long apply(Context at, C command) {
                    sum += increment.applyAsLong(at.version(), command);
                    return sum;
                }

                @Override
                public Long query(Context at, C query) {
                    return sum;
                }

                @Override
                public Snapshot snapshot() {
                    long captured = sum;
                    return out -> new DataOutputStream(out).writeLong(captured);
                }

                @Override
                public void restore(InputStream in) throws IOException {
                    sum = new DataInputStream(in).readLong();
                }
            };
        }

        @Override
        public Codec<Long> answers() {
            return Codec.int64();
        }

        @Override
        public C command(SplittableRandom random) {
            return generator.apply(random);
        }

        @Override
        public C query(SplittableRandom random) {
            return generator.apply(random);
        }

        @Override
        public boolean snapshotsAreCanonical() {
            return true;
        }
    }

    private static final Release<Add> FIRST =
            new Release<>(Json.codec(Add.class), random -> new Add(random.nextInt(1, 9)), (at, add) -> add.amount());

    private static Optional<Long> times(SplittableRandom random) {
        return random.nextBoolean() ? Optional.of(3L) : Optional.empty();
    }

    /** Runs the usual seeds, and then more until the condition holds. A violation ends the search. */
    private static void upgradeTo(Workload<?, ?> second, BooleanSupplier isDone) {
        upgrade(FIRST, second, isDone);
    }

    private static void upgrade(Workload<?, ?> first, Workload<?, ?> second, BooleanSupplier isDone) {
        for (long seed = 1; seed <= SEEDS || (!isDone.getAsBoolean() && seed <= SEEDS_MAX); seed++) {
            new Simulation(seed, SimulationConfig.DEFAULT, Workload.rollingUpgrade(first, 1, second, 2)).run(5_000);
        }
    }

    @Test
    void aDeclaredFieldIsExecutedOnlyAfterEveryMemberIsUpgraded() {
        Set<Integer> versionsWithField = new TreeSet<>();
        Release<AddTimes> second =
                new Release<>(Json.codec(AddTimes.class), random -> new AddTimes(1, times(random)), (at, add) -> {
                    add.times().ifPresent(times -> versionsWithField.add(at));
                    return add.amount() * add.times().orElse(1L);
                });
        upgradeTo(second, () -> !versionsWithField.isEmpty());
        assertThat(versionsWithField).containsExactly(2);
    }

    @Test
    @Tag("extended")
    void theSimulationFindsAFieldWithoutSince() {
        Release<Undeclared> second = new Release<>(
                Json.codec(Undeclared.class), random -> new Undeclared(1, times(random)), (at, add) -> add.amount());
        assertThatThrownBy(() -> upgradeTo(second, () -> false))
                .isInstanceOf(Violation.class)
                .hasMessageContainingAll("\"times\"", "in the earlier release, version 1");
    }

    @Test
    @Tag("extended")
    void theSimulationFindsABehaviourThatChangesBeforeTheVersionRises() {
        upgradeTo(
                new Release<>(FIRST.commands(), FIRST.generator(), (at, add) -> at >= 2 ? 1 : add.amount()),
                () -> true);
        Release<Add> impatient = new Release<>(FIRST.commands(), FIRST.generator(), (at, add) -> 1);
        assertThatThrownBy(() -> upgradeTo(impatient, () -> false))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("determinism");
    }

    /** Two well-known types stand for the releases of a message. The second adds field 2, and never reads it. */
    @Test
    void aNewProtobufFieldPassesTheSimulationOnlyWithItsVersion() {
        Release<Int64Value> first =
                new Release<>(Protobuf.codec(Int64Value.parser()), random -> Int64Value.of(1), (at, add) -> 1);
        Function<SplittableRandom, Duration> generator = random ->
                Duration.newBuilder().setSeconds(1).setNanos(random.nextInt(2)).build();
        Codec<Duration> declared = Protobuf.codec(Duration.parser(), options -> options.since(2, "Duration.nanos"));
        upgrade(first, new Release<>(declared, generator, (at, add) -> 1), () -> true);

        Release<Duration> undeclared = new Release<>(Protobuf.codec(Duration.parser()), generator, (at, add) -> 1);
        assertThatThrownBy(() -> upgrade(first, undeclared, () -> false))
                .isInstanceOf(Violation.class)
                .hasMessageContainingAll("a field with the number 2", "in the earlier release, version 1");
    }
}
