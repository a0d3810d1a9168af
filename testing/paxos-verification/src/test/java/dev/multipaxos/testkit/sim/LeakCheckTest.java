package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the check for resource leaks on the unmodified library. The library is loaded outside its Java module, so that
 * the check can read private fields. {@link LeakMutants} lists leaks that the check must detect.
 */
class LeakCheckTest {

    private static final long FIRST = 7_000;
    private static final int SEEDS = 40;
    private static final long EVENTS = 3_000;

    @Test
    void every_exempt_field_exists() {
        assertThat(LeakCheckExclusions.NAMES).allSatisfy(name -> {
            int dot = name.lastIndexOf('.');
            assertThat(Class.forName("dev.multipaxos." + name.substring(0, dot)).getDeclaredFields())
                    .extracting(Field::getName)
                    .contains(name.substring(dot + 1));
        });
    }

    @Test
    @Tag("slow")
    @Tag("search")
    void an_idle_simulated_node_has_released_all_resources() {
        LongFunction<@Nullable String> library = new MutantLoader(Map.of()).seeds(EVENTS);
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            assertThat(library.apply(seed)).as("seed %d", seed).isNull();
        }
    }

    @Test
    @Tag("slow")
    void the_memory_of_a_refused_frame_is_allowed_only_in_a_run_with_outdated_members() {
        LongFunction<@Nullable String> library = Mutant.runtime(
                        "group/PeerMessageDispatcher",
                        "REFUSAL",
                        "every member remembers that it has refused a frame",
                        "sender = frame.node();",
                        "sender = frame.node(); warned.add(\"a frame with newer values\");")
                .plant(EVENTS);
        assertThat(library.apply(firstSeed(true))).isNull();
        assertThat(library.apply(firstSeed(false))).contains("no leaks", "PeerMessageDispatcher.warned");
    }

    private static long firstSeed(boolean hasUpgrades) {
        return LongStream.iterate(FIRST, seed -> seed + 1)
                .filter(seed -> {
                    Swarm swarm = Swarm.draw(new SplittableRandom(seed), SimulationConfig.DEFAULT, seed, 0);
                    return swarm.drew(Fault.UPGRADES) == hasUpgrades && swarm.nodes() > 1;
                })
                .findFirst()
                .orElseThrow();
    }
}
