package dev.multipaxos.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one node in one registry, which come and go together. Each takes the place of one with the same name
 * and tags: a registry would go on with that, which may be the one of a node that was closed. Thread-safe.
 */
final class Series {

    /** The buckets of all durations: what a quick disk takes, and what a caller waits for at most. */
    private static final Duration[] DURATIONS = {
        Duration.ofNanos(100_000),
        Duration.ofNanos(250_000),
        Duration.ofNanos(500_000),
        Duration.ofMillis(1),
        Duration.ofNanos(2_500_000),
        Duration.ofMillis(5),
        Duration.ofMillis(10),
        Duration.ofMillis(25),
        Duration.ofMillis(50),
        Duration.ofMillis(100),
        Duration.ofMillis(250),
        Duration.ofMillis(500),
        Duration.ofSeconds(1),
        Duration.ofMillis(2_500),
        Duration.ofSeconds(5),
        Duration.ofSeconds(10)
    };

    private final MeterRegistry registry;
    private final Tags tags;
    private final Set<Meter> ours = Collections.newSetFromMap(new IdentityHashMap<>()); // guarded by this
    private boolean ended; // guarded by this

    Series(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.tags = tags;
    }

    /** {@return a value as a tag has it} */
    static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    Meter gauge(String name, @Nullable String unit, String says, Tags own, Supplier<Number> value) {
        return register(
                name,
                own,
                all -> Gauge.builder(name, value)
                        .tags(all)
                        .baseUnit(unit)
                        .description(says)
                        .register(registry));
    }

    Meter total(String name, @Nullable String unit, String says, Supplier<Number> value) {
        // A registry forgets the object that it is given, if nobody else has it. This one is in the hands of every
        // gauge.
        return register(
                name,
                Tags.empty(),
                all -> FunctionCounter.builder(name, this, series -> value.get().doubleValue())
                        .tags(all)
                        .baseUnit(unit)
                        .description(says)
                        .register(registry));
    }

    Counter counter(String name, String says, Tags own) {
        return register(
                name,
                own,
                all -> Counter.builder(name).tags(all).description(says).register(registry));
    }

    Timer timer(String name, String says, Tags own) {
        return register(
                name,
                own,
                all -> Timer.builder(name)
                        .tags(all)
                        .description(says)
                        .serviceLevelObjectives(DURATIONS)
                        .register(registry));
    }

    DistributionSummary sizes(String name, @Nullable String unit, String says) {
        return register(
                name,
                Tags.empty(),
                all -> DistributionSummary.builder(name)
                        .tags(all)
                        .baseUnit(unit)
                        .description(says)
                        .register(registry));
    }

    /** Makes a meter of all its tags. */
    private interface Maker<M extends Meter> {
        M make(Tags all);
    }

    /** Takes away what the registry has under such a name and tags, whoever put it there; null if nothing. */
    @Nullable
    Meter take(String name, Tags own) {
        return registry.removeByPreFilterId(
                new Meter.Id(name, tags.and(own), null, null, Meter.Type.OTHER)); // name and tags are compared
    }

    /** Does {@link #take} for each value that a tag has among the meters of this name. */
    void takeAll(String name, String tag) {
        for (Meter meter : registry.find(name).tagKeys(tag).meters()) {
            take(name, Tags.of(tag, Objects.requireNonNull(meter.getId().getTag(tag))));
        }
    }

    private synchronized <M extends Meter> M register(String name, Tags own, Maker<M> maker) {
        Tags all = tags.and(own);
        take(name, own);
        M meter = maker.make(all);
        ours.add(meter);
        if (ended) { // by another thread meanwhile
            remove(meter);
        }
        return meter;
    }

    /** Takes one of them away, unless another node's has taken its place. */
    synchronized void remove(Meter meter) {
        if (ours.remove(meter) && registry.getMeters().stream().anyMatch(there -> there == meter)) {
            registry.remove(meter);
        }
    }

    /** Takes all of them away. */
    synchronized void end() {
        ended = true;
        for (Meter there : registry.getMeters()) {
            if (ours.contains(there)) {
                registry.remove(there);
            }
        }
        ours.clear();
    }
}
