package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the object inside a Spring proxy, without depending on Spring. A class proxy is an instance of the state
 * machine's class whose fields are never set, so a read of the proxy would return a wrong result. The starter cannot
 * prevent that by itself, because applications also pass their beans to builders and group types. Thread-safe.
 */
public final class SpringProxies {
    private static final ClassValue<Optional<Class<?>>> ADVISED = new ClassValue<>() {
        @Override
        protected Optional<Class<?>> computeValue(Class<?> type) {
            return Stream.of(type.getInterfaces())
                    .filter(face -> face.getName().equals("org.springframework.aop.framework.Advised"))
                    .findAny();
        }
    };

    private SpringProxies() {}

    /** {@return the target of a proxy; any other object is returned unchanged} */
    @SuppressWarnings("unchecked") // A proxy is used in place of its target, so they have the same type.
    public static <S> S target(S machine) {
        Class<?> advised = ADVISED.get(machine.getClass()).orElse(null);
        if (advised == null) {
            return machine;
        }
        try {
            Method source = advised.getMethod("getTargetSource");
            Object target = source.getReturnType().getMethod("getTarget").invoke(source.invoke(machine));
            return target instanceof StateMachine ? (S) target(target) : machine;
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    "the state machine is a proxy, " + machine.getClass().getName()
                            + ", whose target cannot be read: use a singleton bean without a scoped proxy",
                    e);
        }
    }
}
