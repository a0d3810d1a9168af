package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A deliberate bug that is planted by replacing text in one of the library's source files. The modified file is
 * compiled in memory, and the whole library is loaded again with the modified classes. The library therefore needs no
 * test hooks.
 *
 * @param name the name of the bug, in capitals
 * @param breaks a sentence that describes the bug's effect
 * @param file the source file, relative to the project's root
 * @param original the text to replace, which must occur exactly once in the file
 * @param replacement the text to insert instead
 * @param test the test that must catch the bug; empty if the simulator must catch it
 * @param pending the reason why the bug cannot be caught yet; empty if it must be caught
 */
record Mutant(String name, String breaks, String file, String original, String replacement, String test, String pending)
        implements Plant {

    private static final String CORE = "paxos-core/protocol/src/main/java/dev/multipaxos/core/";

    /** Creates a bug in {@code dev.multipaxos}. */
    static Mutant api(String type, String name, String breaks, String original, String replacement) {
        return in("paxos-core/node/src/main/java/dev/multipaxos/", type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.core}. */
    static Mutant core(String type, String name, String breaks, String original, String replacement) {
        return in(CORE, type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.driver}. */
    static Mutant driver(String type, String name, String breaks, String original, String replacement) {
        return in(
                "paxos-core/protocol/src/main/java/dev/multipaxos/driver/", type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.runtime}. */
    static Mutant runtime(String type, String name, String breaks, String original, String replacement) {
        return in("paxos-core/node/src/main/java/dev/multipaxos/runtime/", type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.sender}. */
    static Mutant sender(String type, String name, String breaks, String original, String replacement) {
        return in("paxos-core/node/src/main/java/dev/multipaxos/sender/", type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.wire}. */
    static Mutant wire(String type, String name, String breaks, String original, String replacement) {
        return in("paxos-core/node/src/main/java/dev/multipaxos/wire/", type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.storage}. */
    static Mutant storage(String type, String name, String breaks, String original, String replacement) {
        return in("paxos-storage/src/main/java/dev/multipaxos/storage/", type, name, breaks, original, replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.transport.netty}. */
    static Mutant netty(String type, String name, String breaks, String original, String replacement) {
        return in(
                "paxos-transport-netty/src/main/java/dev/multipaxos/transport/netty/",
                type,
                name,
                breaks,
                original,
                replacement);
    }

    /** Creates a bug in {@code dev.multipaxos.ranges}. */
    static Mutant ranges(String type, String name, String breaks, String original, String replacement) {
        return in(
                "extensions/paxos-ranges/src/main/java/dev/multipaxos/ranges/",
                type,
                name,
                breaks,
                original,
                replacement);
    }

    private static Mutant in(
            String directory, String type, String name, String breaks, String original, String replacement) {
        return new Mutant(name, breaks, directory + type + ".java", original, replacement, "", "");
    }

    /**
     * {@return a copy of this bug that must be caught by a test rather than by the simulator}
     *
     * @param method the name of the test's class (relative to {@code dev.multipaxos}), followed by the name of the test
     *     method
     */
    Mutant foundBy(String method) {
        return new Mutant(name, breaks, file, original, replacement, method, pending);
    }

    /**
     * {@return a copy of this bug that need not be caught yet}
     *
     * @param why the missing check or fault without which the bug cannot be caught
     */
    Mutant pendingAs(String why) {
        return new Mutant(name, breaks, file, original, replacement, test, why);
    }

    @Override
    public boolean isInCore() {
        return file.startsWith(CORE);
    }

    @Override
    public boolean hasOwnTest() {
        return !test.isEmpty();
    }

    @Override
    public LongFunction<@Nullable String> plant(long events) {
        MutantLoader loader = new MutantLoader(compiled());
        return test.isEmpty() ? loader.seeds(events) : loader.test(test);
    }

    /** {@return the classes that contain the bug, by name} */
    Map<String, byte[]> compiled() {
        return MutantCompiler.compile(Path.of(file).getFileName().toString(), source());
    }

    /** {@return the source text with the bug planted} */
    String source() {
        Path path = sources().resolve(file);
        try {
            String text = Files.readString(path).replace("\r\n", "\n");
            int at = text.indexOf(original);
            if (at < 0 || text.indexOf(original, at + 1) >= 0) {
                throw new AssertionError("mutant " + name + " no longer fits: " + file
                        + (at < 0 ? " lacks " : " repeats ") + "the text that it replaces:\n" + original);
            }
            return text.substring(0, at) + replacement + text.substring(at + original.length());
        } catch (IOException e) {
            throw new UncheckedIOException("mutant " + name + " no longer fits: no source file " + path, e);
        }
    }

    /** Returns the project's root, which is two levels above the directory that Maven passes as {@code basedir}. */
    static Path sources() {
        String module = System.getProperty("basedir");
        if (module == null || !Files.isDirectory(Path.of(module, "src", "test", "java"))) {
            throw new IllegalStateException(
                    "bugs are planted in the source tree: run this by Maven or bin/planted-bugs, or"
                            + " with -Dbasedir=<directory of paxos-verification>, which is " + module);
        }
        return Path.of(module, "../..").toAbsolutePath().normalize();
    }

    @Override
    public String toString() {
        return name;
    }
}
