package dev.multipaxos.testkit.stored;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Specification.Step;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Workload;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * A workload that counts the occurrences of a few numbers. Each node keeps the counts in a store that survives a
 * restart.
 */
record TallyWorkload(Function<Place, Tally> machines, boolean snapshotsAreCanonical)
        implements Workload<Integer, Long> {

    private static final int NUMBERS = 4;

    @Override
    public StateMachine<Integer, Long> stateMachine() {
        throw new UnsupportedOperationException("this state machine needs a store location");
    }

    @Override
    public StateMachine<Integer, Long> stateMachine(Place place) {
        return machines.apply(place);
    }

    @Override
    public Codec<Integer> commands() {
        return Codec.of(number -> new byte[] {number.byteValue()}, bytes -> (int) bytes[0]);
    }

    @Override
    public Codec<Long> answers() {
        return Codec.int64();
    }

    @Override
    public Integer command(SplittableRandom random) {
        return random.nextInt(NUMBERS);
    }

    @Override
    public Integer query(SplittableRandom random) {
        return -1 - random.nextInt(NUMBERS);
    }

    @Override
    public Specification<Long, Integer, Long> specification() {
        return Specification.<Long, Integer, Long>of(
                        0L, (count, number) -> number < 0 ? new Step<>(count, count) : new Step<>(count + 1, count + 1))
                .partitionedBy(number -> number < 0 ? -1 - number : number);
    }
}
