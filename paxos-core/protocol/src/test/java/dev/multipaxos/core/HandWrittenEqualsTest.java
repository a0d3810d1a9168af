package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the records whose {@code equals} is written by hand compare every component. */
class HandWrittenEqualsTest {
    private static final Ballot LOW = new Ballot(1, 1);
    private static final Ballot HIGH = new Ballot(2, 2);

    @Test
    void records_that_differ_in_any_one_component_are_not_equal() throws ReflectiveOperationException {
        check(new Message.Prepare(LOW, 1, 5, LOW), new Message.Prepare(HIGH, 2, 6, HIGH));
        check(new Message.Holds(1), new Message.Holds(2));
        check(new Value.Batch(1, Bytes.utf8("a")), new Value.Batch(2, Bytes.utf8("b")));
        check(new Quorums(5, 4, 4), new Quorums(6, 5, 5));
        check(new VoterSet(1, Quorums.majority(1)), new VoterSet(7, Quorums.majority(3), List.of(1L)));
    }

    /** The arguments must differ in every component. */
    private static void check(Object one, Object other) throws ReflectiveOperationException {
        RecordComponent[] components = one.getClass().getRecordComponents();
        Constructor<?> constructor = one.getClass()
                .getDeclaredConstructor(
                        Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
        Object[] values = new Object[components.length];
        for (int i = 0; i < values.length; i++) {
            values[i] = components[i].getAccessor().invoke(one);
        }
        assertThat(constructor.newInstance(values)).isEqualTo(one).hasSameHashCodeAs(one);
        for (int i = 0; i < values.length; i++) {
            Object[] changed = values.clone();
            changed[i] = components[i].getAccessor().invoke(other);
            assertThat(constructor.newInstance(changed)).isNotEqualTo(one);
        }
    }
}
