package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members and remote clients share one sender, so the simulator finds a bug in it with either kind of caller. */
@Tag("extended")
class CallerKindsTest {

    private static final long EVENTS = 3_000;
    private static final int SEEDS_MAX = 200;

    /** Runs seeds with one kind of caller, in the copy of the library that has loaded this class. */
    public static final class Run implements LongFunction<@Nullable String> {
        private final boolean isRemote;

        public Run(boolean isRemote) {
            this.isRemote = isRemote;
        }

        @Override
        public @Nullable String apply(long seed) {
            Simulation simulation = new Simulation(seed, SimulationConfig.DEFAULT);
            Clients clients = ((NodeSimulation) simulation.cluster()).clients();
            if (isRemote) {
                clients.keepOnlyRemote();
            } else {
                clients.keepOnlyEmbedded();
            }
            return SeedRun.found(simulation, EVENTS);
        }
    }

    @ParameterizedTest(name = "remote: {0}")
    @ValueSource(booleans = {false, true})
    @SuppressWarnings("unchecked") // LongFunction is the same class in every loader.
    void a_wrong_report_of_not_executed_is_caught_with_only_one_kind_of_caller(boolean isRemote)
            throws ReflectiveOperationException {
        LongFunction<@Nullable String> planted = (LongFunction<@Nullable String>)
                new MutantLoader(RuntimeMutants.SUBMITTED_ONCE_IS_NOT_APPLIED.compiled())
                        .loadClass(Run.class.getName())
                        .getConstructor(boolean.class)
                        .newInstance(isRemote);

        long seed = LongStream.rangeClosed(1, SEEDS_MAX)
                .filter(each -> planted.apply(each) != null)
                .findFirst()
                .orElseThrow(() -> new AssertionError("no seed catches the bug"));

        assertThat(planted.apply(seed)).contains("not executed");
        assertThat(new Run(isRemote).apply(seed)).as("the run without the bug").isNull();
    }
}
