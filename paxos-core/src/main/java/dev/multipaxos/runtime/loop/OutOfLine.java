package dev.multipaxos.runtime.loop;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Runs a large step without inlining, so that the JIT compiler compiles the step only once. Otherwise the compiler
 * inlines the entire path from the protocol to the socket into each method that may send a message. It then recompiles
 * all of those methods whenever a branch on that path is taken for the first time ({@code docs/decisions/0049}). A call
 * costs a few nanoseconds and a small object. Use this class once per iteration of the event loop or once per message,
 * but not once per command.
 */
public final class OutOfLine {

    /** Deliberately not final: the compiler inlines through a method handle only if the handle is a constant. */
    @SuppressWarnings({"FieldMayBeFinal", "NonFinalStaticField"})
    private static MethodHandle run = findRun();

    private OutOfLine() {}

    private static MethodHandle findRun() {
        try {
            return MethodHandles.publicLookup().findVirtual(Runnable.class, "run", MethodType.methodType(void.class));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Runnable has no method run", e);
        }
    }

    /** Runs a step on the calling thread and propagates any exception. */
    public static void run(Runnable step) {
        try {
            run.invokeExact(step);
        } catch (Throwable thrown) {
            OutOfLine.<RuntimeException>rethrow(thrown);
        }
    }

    /** Rethrows an exception unchanged, even a checked exception that the step did not declare. */
    @SuppressWarnings("unchecked")
    private static <T extends Throwable> void rethrow(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
