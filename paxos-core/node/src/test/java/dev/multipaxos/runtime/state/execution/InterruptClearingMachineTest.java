package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.wire.HistoryDigest;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class InterruptClearingMachineTest {
    private final List<Method> called = new ArrayList<>();
    private final RuntimeException failure = new IllegalStateException("interrupted");
    private final StateMachine<?, ?> machine = (StateMachine<?, ?>) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {StateMachine.class}, (proxy, method, arguments) -> {
                called.add(method);
                Thread.currentThread().interrupt();
                throw failure;
            });

    static Stream<Method> methods() {
        return Stream.of(StateMachine.class.getMethods()).filter(method -> !Modifier.isStatic(method.getModifiers()));
    }

    @ParameterizedTest
    @MethodSource("methods")
    void every_method_is_forwarded_and_clears_the_interrupt_flag_even_if_it_throws(Method method) {
        Object[] arguments = Stream.of(method.getParameterTypes())
                .map(type -> type == long.class ? (Object) 0L : null)
                .toArray();
        assertThatThrownBy(() -> method.invoke(new InterruptClearingMachine<>(machine), arguments))
                .cause()
                .isSameAs(failure);
        assertThat(Thread.interrupted()).isFalse();
        assertThat(called).containsExactly(method);
    }

    @Test
    void the_interrupt_flag_is_cleared_after_the_digest_at_the_end_of_an_interval() {
        new DigestAccumulator(machine, 100, TimeSource.SYSTEM, interval -> {})
                .end(new ApplyContext(1, Instant.EPOCH, 0), HistoryDigest.NONE);
        assertThat(Thread.interrupted()).isFalse();
        assertThat(called).extracting(Method::getName).containsExactly("digest");
    }
}
