package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs one test method in place of a simulation, and therefore ignores the simulation's seed. The only supported JUnit
 * features are {@code BeforeEach}, {@code AfterEach} and fields with {@code TempDir}.
 */
final class TestRun implements LongFunction<@Nullable String> {

    private final Class<?> tests;
    private final String method;

    TestRun(Class<?> tests, String method) {
        this.tests = tests;
        this.method = method;
    }

    @Override
    public @Nullable String apply(long seed) {
        try {
            Constructor<?> constructor = tests.getDeclaredConstructor();
            constructor.setAccessible(true);
            Object instance = constructor.newInstance();
            List<Path> directories = createDirectories(instance);
            try {
                before(tests, instance);
                invoke(tests.getDeclaredMethod(method), instance);
            } finally {
                after(tests, instance);
                delete(directories);
            }
            return null;
        } catch (InvocationTargetException e) {
            return tests.getSimpleName() + "." + method + ": " + e.getCause();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("no test " + method + " without parameters in " + tests, e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<Path> createDirectories(Object instance) throws IOException, IllegalAccessException {
        List<Path> directories = new ArrayList<>();
        for (Field field : tests.getDeclaredFields()) {
            if (field.isAnnotationPresent(TempDir.class)) {
                Path directory = Files.createTempDirectory("planted-bug");
                directories.add(directory);
                field.setAccessible(true);
                field.set(instance, directory);
            }
        }
        return directories;
    }

    private static void delete(List<Path> directories) throws IOException {
        for (Path directory : directories) {
            try (Stream<Path> paths = Files.walk(directory)) {
                for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }

    /** Runs the {@code BeforeEach} methods. The methods of superclasses run first. */
    private static void before(Class<?> type, Object instance) throws ReflectiveOperationException {
        if (type != Object.class) {
            before(type.getSuperclass(), instance);
            all(BeforeEach.class, type, instance);
        }
    }

    /** Runs the {@code AfterEach} methods. The methods of superclasses run last. */
    private static void after(Class<?> type, Object instance) throws ReflectiveOperationException {
        if (type != Object.class) {
            all(AfterEach.class, type, instance);
            after(type.getSuperclass(), instance);
        }
    }

    private static void all(Class<? extends Annotation> kind, Class<?> type, Object instance)
            throws ReflectiveOperationException {
        for (Method each : type.getDeclaredMethods()) {
            if (each.isAnnotationPresent(kind)) {
                invoke(each, instance);
            }
        }
    }

    private static void invoke(Method each, Object instance) throws ReflectiveOperationException {
        each.setAccessible(true);
        each.invoke(instance);
    }
}
