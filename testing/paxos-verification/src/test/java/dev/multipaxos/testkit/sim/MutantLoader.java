package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Loads the library and the simulator again, with some classes replaced. The parent class loader loads every class
 * outside {@code dev.multipaxos}.
 */
final class MutantLoader extends ClassLoader {

    private static final String OURS = "dev.multipaxos.";
    private static final List<String> MODULES = List.of(
            "paxos-core/protocol",
            "paxos-core/node",
            "paxos-storage",
            "paxos-transport-netty",
            "extensions/paxos-ranges");

    // Hundreds of loaders define the same classes, so each class file is located and read only once.
    private static final Map<String, byte[]> ORIGINALS = new ConcurrentHashMap<>();

    private final Map<String, byte[]> changed;

    MutantLoader(Map<String, byte[]> changed) {
        super(MutantLoader.class.getClassLoader());
        this.changed = changed;
    }

    /** {@return a function that runs one seed of the simulator in this loader} */
    @SuppressWarnings("unchecked") // LongFunction is the same class in every loader.
    LongFunction<@Nullable String> seeds(long events) {
        try {
            return (LongFunction<@Nullable String>) loadClass(SeedRun.class.getName())
                    .getConstructor(long.class)
                    .newInstance(events);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * {@return a function that runs one test, which may belong to another module}
     *
     * @param test the name of the test's class (relative to {@code dev.multipaxos}), followed by the name of the test
     *     method
     */
    LongFunction<@Nullable String> test(String test) {
        int dot = test.lastIndexOf('.');
        try {
            return new TestRun(loadClass(OURS + test.substring(0, dot)), test.substring(dot + 1));
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("no class of the test " + test + ": build the modules with their tests", e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        // All loaders share the protobuf classes, which have no planted bugs and use no other class of the library.
        if (!name.startsWith(OURS) || name.contains(".proto.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded == null) {
                byte[] bytes = bytes(name);
                // Each class needs a CodeSource, from which a node computes a fingerprint of its build.
                loaded = defineClass(name, bytes, 0, bytes.length, MutantLoader.class.getProtectionDomain());
            }
            return loaded;
        }
    }

    private byte[] bytes(String name) throws ClassNotFoundException {
        byte[] mutated = changed.get(name);
        if (mutated != null) {
            return mutated;
        }
        byte[] original = ORIGINALS.get(name);
        if (original == null) {
            original = read(name);
            ORIGINALS.put(name, original);
        }
        return original;
    }

    private byte[] read(String name) throws ClassNotFoundException {
        String file = name.replace('.', '/') + ".class";
        try (InputStream original = getParent().getResourceAsStream(file)) {
            return original == null ? ofTests(name, file) : original.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads a test class of another module. Such classes are not on the class path. */
    private static byte[] ofTests(String name, String file) throws ClassNotFoundException, IOException {
        for (String module : MODULES) {
            Path path =
                    Mutant.sources().resolve(module + "/target/test-classes").resolve(file);
            if (Files.exists(path)) {
                return Files.readAllBytes(path);
            }
        }
        throw new ClassNotFoundException(name);
    }
}
