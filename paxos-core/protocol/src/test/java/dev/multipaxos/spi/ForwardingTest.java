package dev.multipaxos.spi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The compiler does not notice a default method that a wrapper fails to forward. */
class ForwardingTest {

    private record Call(Method method, List<Object> arguments) {}

    @Test
    void the_storage_forwards_every_method() throws ReflectiveOperationException {
        assertForwardsEveryMethod(DurableStorage.class, ForwardingStorage::new);
    }

    @Test
    void the_transport_forwards_every_method() throws ReflectiveOperationException {
        assertForwardsEveryMethod(Transport.class, ForwardingTransport::new);
    }

    private static <T> void assertForwardsEveryMethod(Class<T> type, UnaryOperator<T> wrap)
            throws ReflectiveOperationException {
        List<Call> received = new ArrayList<>();
        T wrapper = wrap.apply(type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    received.add(new Call(method, arguments == null ? List.of() : Arrays.asList(arguments)));
                    return sample(method.getReturnType(), 7);
                })));
        for (Method method : type.getMethods()) {
            Object[] arguments = new Object[method.getParameterCount()];
            Arrays.setAll(arguments, index -> sample(method.getParameterTypes()[index], index + 1));
            received.clear();

            Object result = method.invoke(wrapper, arguments);

            assertThat(received).containsExactly(new Call(method, Arrays.asList(arguments)));
            assertThat(result).as("the result of %s", method).isEqualTo(sample(method.getReturnType(), 7));
        }
    }

    /** The value depends on the number, so that swapped arguments are detected. */
    private static @Nullable Object sample(Class<?> type, int number) {
        return Map.<Class<?>, Object>of(
                        boolean.class,
                        true,
                        int.class,
                        number,
                        long.class,
                        (long) number,
                        String.class,
                        "text " + number,
                        Bytes.class,
                        Bytes.wrap(new byte[number]))
                .get(type);
    }
}
