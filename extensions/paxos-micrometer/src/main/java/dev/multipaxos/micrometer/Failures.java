package dev.multipaxos.micrometer;

import dev.multipaxos.PaxosException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts failed requests by exception type. */
final class Failures {

    /** The exceptions that an application's request can fail with; {@code docs/guide/errors.md} explains each. */
    private static final List<Class<? extends PaxosException>> KINDS = List.of(
            PaxosException.Overloaded.class,
            PaxosException.DiskFull.class,
            PaxosException.Unavailable.class,
            PaxosException.OutcomeUnknown.class,
            PaxosException.NotExecuted.class,
            PaxosException.SessionExpired.class,
            PaxosException.SnapshotFailed.class,
            PaxosException.NodeStopped.class);

    private final Map<Class<?>, Counter> counters = new HashMap<>(); // not modified after construction
    private final Counter others; // for example, exceptions thrown by a query

    Failures(MeterSet meterSet, String name, Tags tags) {
        KINDS.forEach(kind -> counters.put(kind, counter(meterSet, name, tags.and("reason", kind.getSimpleName()))));
        others = counter(meterSet, name, tags.and("reason", "other"));
    }

    private static Counter counter(MeterSet meterSet, String name, Tags tags) {
        return meterSet.counter(name, "Number of requests that failed or were rejected", tags);
    }

    void count(Throwable cause) {
        counters.getOrDefault(cause.getClass(), others).increment();
    }
}
