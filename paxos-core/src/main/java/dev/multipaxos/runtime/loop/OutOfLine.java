package dev.multipaxos.runtime.loop;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Runs a large step so that the JIT compiler makes code for it once. Left alone, the compiler copies the whole way from
 * the protocol to the socket into each method that may send something, and does all of them again whenever one branch
 * on that way is taken for the first time ({@code docs/decisions/0049}). A call costs a few nanoseconds and a small
 * object: it is for what happens once a turn or message, not once a command.
 */
public final class OutOfLine {

    /** The compiler looks through a handle only if it is a constant, and so this one is not. */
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

    /** Runs a step now, on this thread, and lets through what it throws. */
    public static void run(Runnable step) {
        try {
            run.invokeExact(step);
        } catch (Throwable thrown) {
            OutOfLine.<RuntimeException>rethrow(thrown);
        }
    }

    /** Throws it as it is, even a checked exception that the step has thrown without declaring it. */
    @SuppressWarnings("unchecked")
    private static <T extends Throwable> void rethrow(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
