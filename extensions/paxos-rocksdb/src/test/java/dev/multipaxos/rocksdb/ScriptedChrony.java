package dev.multipaxos.rocksdb;

import dev.multipaxos.ranges.IntervalClock;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Stands in for an installation of chrony: {@code cat} takes the place of {@code chronyc}, and prints a file. */
final class ScriptedChrony {
    // Reference ids.
    static final String SOURCE = "7F000001";
    static final String LOCAL_MODE = "7F7F0101";

    private final Path output;
    private final AtomicLong passedNanos = new AtomicLong();
    private String program;

    ScriptedChrony(Path directory) {
        program = directory.resolve("missing").toString();
        output = directory.resolve("tracking");
    }

    /** Installs the program, but does not start the daemon. */
    void install() throws IOException {
        program = "cat";
        stop();
    }

    void stop() throws IOException {
        Files.writeString(output, "506 Cannot talk to daemon");
    }

    void report(String referenceId, String leapStatus) throws IOException {
        Files.writeString(output, referenceId + ",,3,0,0.001,0,0,0,0,0,0.001,0.001,64," + leapStatus);
    }

    /** Advances the monotonic clock, so that the last report is older. */
    void pass(Duration time) {
        passedNanos.addAndGet(time.toNanos());
    }

    /** Works like {@link IntervalClock#chrony}, which has no parameter for the command. */
    IntervalClock newClock() throws ReflectiveOperationException {
        Constructor<?> chrony = Class.forName("dev.multipaxos.ranges.Chrony")
                .getDeclaredConstructor(List.class, Supplier.class, LongSupplier.class);
        chrony.setAccessible(true);
        Supplier<Instant> wall = Instant::now;
        LongSupplier monotonic = () -> System.nanoTime() + passedNanos.get();
        try {
            return (IntervalClock) chrony.newInstance(List.of(program, output.toString()), wall, monotonic);
        } catch (InvocationTargetException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        }
    }
}
