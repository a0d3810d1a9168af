package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.HostListener;
import dev.multipaxos.NodeListener;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ListenerGroupTest {

    @Test
    void every_event_of_a_node_reaches_all_listeners_although_they_throw() throws Exception {
        assertAllAreCalled(NodeListener.class, ListenerGroup::ofNode);
    }

    @Test
    void every_event_of_a_host_reaches_all_listeners_although_they_throw() throws Exception {
        assertAllAreCalled(HostListener.class, ListenerGroup::ofHost);
    }

    private static <L> void assertAllAreCalled(Class<L> type, Function<List<L>, L> combine) throws Exception {
        List<String> calls = new ArrayList<>();
        L combined = combine.apply(List.of(faulty(type, "first", calls), faulty(type, "second", calls)));
        for (Method event : type.getMethods()) {
            if (!event.isAnnotationPresent(Deprecated.class)) {
                calls.clear();
                Object[] defaults = List.of(event.getParameterTypes()).stream()
                        .map(parameter -> Array.get(Array.newInstance(parameter, 1), 0))
                        .toArray();
                event.invoke(combined, defaults);
                assertThat(calls).containsExactly("first " + event.getName(), "second " + event.getName());
            }
        }
    }

    /** {@return a listener that records each event, and then sets the interrupt flag and throws} */
    private static <L> L faulty(Class<L> type, String name, List<String> calls) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, event, args) -> {
            calls.add(name + (Thread.currentThread().isInterrupted() ? " interrupted " : " ") + event.getName());
            Thread.currentThread().interrupt();
            throw new AssertionError("a bug in the listener");
        }));
    }
}
