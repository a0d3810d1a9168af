package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.peer.ControlMessage;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the records whose {@code equals} is written by hand compare every component. */
class HandWrittenEqualsTest {

    @Test
    void records_that_differ_in_any_one_component_are_not_equal() throws ReflectiveOperationException {
        BootstrapConfig.InitialMember member = new BootstrapConfig.InitialMember(1, "a:1", "x");
        BootstrapConfig.Origin origin = new BootstrapConfig.Origin(1, 1, 1, 1, false, 0);
        check(member, new BootstrapConfig.InitialMember(2, "b:1", "y"));
        check(
                new BootstrapConfig(1, 1, 1, 1, "a", 1, 1, List.of(), null, "a"),
                new BootstrapConfig(2, 2, 2, 2, "b", 2, 2, List.of(member), origin, "b"));
        check(new Contact(1, "a:1", 1), new Contact(2, "b:1", 2, 1, Contact.Kind.STATE, "x"));
        check(new ControlMessage.DiskFull("a"), new ControlMessage.DiskFull("b", 1, true));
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
