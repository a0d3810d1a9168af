package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.history.Specification;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The result of {@link Workload#rollingUpgrade}. It acts as the later release, and {@link Rollout} adds the other. */
record TwoReleases<C, R extends @Nullable Object>(
        Workload<?, ?> from, int fromVersion, Workload<C, R> to, int toVersion) implements Workload<C, R> {

    TwoReleases {
        if (fromVersion < 0 || toVersion < fromVersion) {
            throw new IllegalArgumentException("fromVersion is " + fromVersion + " and toVersion is " + toVersion
                    + ", but a version is at least 0 and never decreases");
        } else if (from instanceof TwoReleases || to instanceof TwoReleases) {
            throw new IllegalArgumentException("a rolling upgrade has two releases: test each upgrade separately");
        }
    }

    /**
     * {@return the configuration without the faults that an upgrade does not support} {@link ObservedLevels} cannot
     * follow membership changes of nodes. A host that is lost with the earlier release blocks each new group that uses
     * events.
     */
    static SimulationConfig restrict(SimulationConfig config) {
        if (config.hasHosts()) {
            return config.withFaults(
                    config.faults().stream().filter(fault -> !fault.isDamage()).toList());
        } else if (config.forced().contains(Fault.NEW_MEMBERS)) {
            throw new IllegalArgumentException("a rolling upgrade of standalone nodes has fixed members: remove"
                    + " the forced fault NEW_MEMBERS from the configuration " + config);
        }
        List<Fault> faults = config.faults().stream()
                .filter(fault -> fault != Fault.NEW_MEMBERS)
                .toList();
        return new SimulationConfig(
                config.sizeMin(),
                config.sizeMax(),
                faults,
                config.forced(),
                config.without(),
                config.skipped(),
                config.commandsMax(),
                config.unboundedEvery(),
                config.newcomers(),
                0,
                0);
    }

    @Override
    public StateMachine<C, R> stateMachine() {
        return to.stateMachine();
    }

    @Override
    public StateMachine<C, R> stateMachine(Place place) {
        return to.stateMachine(place);
    }

    @Override
    public Codec<C> commands() {
        return to.commands();
    }

    @Override
    public Codec<R> answers() {
        return to.answers();
    }

    @Override
    public C command(SplittableRandom random) {
        return to.command(random);
    }

    @Override
    public @Nullable C query(SplittableRandom random) {
        return to.query(random);
    }

    @Override
    public @Nullable Specification<?, C, R> specification() {
        return to.specification();
    }

    @Override
    public @Nullable Specification<?, Timed<C>, R> timedSpecification() {
        return to.timedSpecification();
    }

    @Override
    public boolean snapshotsAreCanonical() {
        return to.snapshotsAreCanonical();
    }

    @Override
    public int responseFormat() {
        return to.responseFormat();
    }

    @Override
    public int commandBytesMax() {
        return Math.max(from.commandBytesMax(), to.commandBytesMax());
    }
}
