package dev.multipaxos.driver;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a large step without inlining, so that the JIT compiler compiles the step only once. Otherwise the compiler
 * inlines the entire path from the protocol to the socket into each method that may send a message. It then recompiles
 * all of those methods whenever a branch on that path is taken for the first time ({@code docs/decisions/0037}). A call
 * costs a few nanoseconds and a small object. Use this class for a step that takes microseconds, such as a turn or a
 * message, and for periodic work inside a hot method. Do not use it once per command of the log.
 */
public final class OutOfLine {

    /** Deliberately not final: the compiler inlines through a method handle only if the handle is a constant. */
    @SuppressWarnings({"FieldMayBeFinal", "NonFinalStaticField"})
    private static MethodHandle run = find(Runnable.class, "run", void.class);

    @SuppressWarnings({"FieldMayBeFinal", "NonFinalStaticField"})
    private static MethodHandle get = find(Supplier.class, "get", Object.class);

    private OutOfLine() {}

    private static MethodHandle find(Class<?> type, String method, Class<?> result) {
        try {
            return MethodHandles.publicLookup().findVirtual(type, method, MethodType.methodType(result));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(type + " has no method " + method, e);
        }
    }

    /** Runs a step on the calling thread and propagates any exception. */
    public static void run(Runnable step) {
        try {
            run.invokeExact(step);
        } catch (Throwable thrown) {
            throw OutOfLine.<RuntimeException>rethrow(thrown);
        }
    }

    /** Like {@link #run}, for a step that has a result. */
    @SuppressWarnings("unchecked")
    public static <T extends @Nullable Object> T get(Supplier<T> step) {
        try {
            return (T) (Object) get.invokeExact(step);
        } catch (Throwable thrown) {
            throw OutOfLine.<RuntimeException>rethrow(thrown);
        }
    }

    /** Rethrows an exception unchanged, even a checked exception that the step did not declare. */
    @SuppressWarnings("unchecked")
    private static <T extends Throwable> RuntimeException rethrow(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
