package dev.multipaxos.runtime;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.function.Predicate;

/** Ports for tests of a single part of the runtime. */
public final class FakePorts {
    private FakePorts() {}

    /** Returns an empty storage with plenty of space, which fails the test if it is read or written. */
    public static DurableStorage emptyStorage() {
        return port(DurableStorage.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "durablePosition" -> 0L;
            case "space" -> DiskSpace.PLENTY;
            default -> throw new AssertionError(method);
        });
    }

    /** Returns a transport that passes the header of each frame to {@code send}, which says whether it was taken. */
    public static Transport transport(Predicate<Object> send) {
        return port(
                Transport.class,
                (proxy, method, arguments) -> method.getName().equals("send") ? send.test(arguments[1]) : null);
    }

    /** Returns a port that fails the test if it is used. */
    public static <T> T unused(Class<T> type) {
        return port(type, (proxy, method, arguments) -> {
            throw new AssertionError(method);
        });
    }

    /** Returns a port that ignores all calls. */
    public static <T> T ignoring(Class<T> type) {
        return port(type, (proxy, method, arguments) -> null);
    }

    private static <T> T port(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
