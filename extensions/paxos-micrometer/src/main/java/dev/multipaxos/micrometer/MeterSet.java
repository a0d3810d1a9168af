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
 * The meters of one node in one registry. These meters are registered and removed together. Each meter replaces any
 * existing meter with the same name and tags. Otherwise the registry would keep using the existing meter, which may
 * belong to a closed node. Thread-safe.
 */
final class MeterSet {

    /**
     * The histogram buckets of all timers. They range from the latency of a fast disk to the default request timeout.
     */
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

    MeterSet(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.tags = tags;
    }

    /** {@return the tag value for an enum constant} */
    static String tagValue(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    Meter gauge(String name, @Nullable String unit, String helpText, Tags own, Supplier<Number> value) {
        return register(
                name,
                own,
                all -> Gauge.builder(name, value)
                        .tags(all)
                        .baseUnit(unit)
                        .description(helpText)
                        .register(registry));
    }

    Meter total(String name, @Nullable String unit, String helpText, Supplier<Number> value) {
        // A registry holds only a weak reference to the object that a function counter reads. Here that object is this
        // MeterSet, which stays reachable because every gauge refers to it.
        return register(
                name,
                Tags.empty(),
                all -> FunctionCounter.builder(
                                name, this, meterSet -> value.get().doubleValue())
                        .tags(all)
                        .baseUnit(unit)
                        .description(helpText)
                        .register(registry));
    }

    Counter counter(String name, String helpText, Tags own) {
        return register(
                name,
                own,
                all -> Counter.builder(name).tags(all).description(helpText).register(registry));
    }

    Timer timer(String name, String helpText, Tags own) {
        return register(
                name,
                own,
                all -> Timer.builder(name)
                        .tags(all)
                        .description(helpText)
                        .serviceLevelObjectives(DURATIONS)
                        .register(registry));
    }

    DistributionSummary sizes(String name, @Nullable String unit, String helpText) {
        return register(
                name,
                Tags.empty(),
                all -> DistributionSummary.builder(name)
                        .tags(all)
                        .baseUnit(unit)
                        .description(helpText)
                        .register(registry));
    }

    /** Creates a meter from its complete set of tags. */
    private interface Maker<M extends Meter> {
        M make(Tags all);
    }

    /**
     * Removes and returns the meter with this name and these tags, even if other code registered it. Returns null if
     * there is no such meter.
     */
    @Nullable
    Meter evict(String name, Tags own) {
        return registry.removeByPreFilterId(
                // Ids are compared by name and tags only.
                new Meter.Id(name, tags.and(own), null, null, Meter.Type.OTHER));
    }

    /**
     * Calls {@link #evict} for the given name with every registered value of the given tag. For example, with the tag
     * {@code peer}, it evicts the meter of every peer.
     */
    void evictAll(String name, String... keys) {
        for (Meter meter : registry.find(name).tagKeys(keys).meters()) {
            Tags own = Tags.empty();
            for (String key : keys) {
                own = own.and(key, Objects.requireNonNull(meter.getId().getTag(key)));
            }
            evict(name, own);
        }
    }

    private synchronized <M extends Meter> M register(String name, Tags own, Maker<M> maker) {
        Tags all = tags.and(own);
        evict(name, own);
        M meter = maker.make(all);
        ours.add(meter);
        if (ended) { // Another thread has called end() in the meantime.
            remove(meter);
        }
        return meter;
    }

    /** Removes one meter of this set from the registry, unless another node's meter has replaced it. */
    @SuppressWarnings("ReferenceEquality")
    synchronized void remove(Meter meter) {
        if (ours.remove(meter) && registry.getMeters().stream().anyMatch(there -> there == meter)) {
            registry.remove(meter);
        }
    }

    /** Removes all meters of this set from the registry. */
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
