package dev.multipaxos.rocksdb;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.Filter;
import org.rocksdb.MemTableConfig;
import org.rocksdb.TableFormatConfig;

/**
 * Lists the values in one of RocksDB's option objects, each as a call of its setter, such as {@code setNumLevels(7)}.
 * The Java API cannot print or compare options. Calling all getters also covers the options of later RocksDB versions.
 */
final class OptionValues {
    private static final Set<Class<?>> OBJECT_TYPES =
            Set.of(Cache.class, Env.class, Filter.class, MemTableConfig.class, TableFormatConfig.class);
    private static final Set<String> NOT_OPTIONS = Set.of("tableFactoryName", "memTableFactoryName");

    private static final ClassValue<List<Method>> GETTERS = new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
            return new CopyOnWriteArrayList<>(Arrays.stream(type.getMethods())
                    .filter(OptionValues::isGetter)
                    .toList());
        }
    };

    private OptionValues() {}

    private static boolean isGetter(Method method) {
        Class<?> result = method.getReturnType();
        String owner = method.getDeclaringClass().getName();
        return method.getParameterCount() == 0
                && !Modifier.isStatic(method.getModifiers())
                && owner.matches("org\\.rocksdb\\.\\w+(Options|Config)")
                && ((result.isPrimitive() && result != void.class)
                        || result.isEnum()
                        || result == String.class
                        || OBJECT_TYPES.contains(result))
                && !NOT_OPTIONS.contains(method.getName());
    }

    static Set<String> of(Object options) {
        Set<String> values = new TreeSet<>();
        List<Method> getters = GETTERS.get(options.getClass());
        for (Method getter : List.copyOf(getters)) {
            Object value;
            try {
                value = getter.invoke(options);
            } catch (ReflectiveOperationException e) {
                if (!(e.getCause() instanceof UnsatisfiedLinkError)) {
                    throw new IllegalStateException("rocksdbjni cannot read an option with " + getter, e);
                }
                getters.remove(getter); // The Java API still declares options that RocksDB has removed.
                continue;
            }
            String name = getter.getName().substring(getter.getName().startsWith("get") ? "get".length() : 0);
            values.add("set" + Character.toUpperCase(name.charAt(0)) + name.substring(1) + "("
                    + (value != null && OBJECT_TYPES.contains(getter.getReturnType())
                            ? value.getClass().getSimpleName()
                            : value)
                    + ")");
            if (value instanceof TableFormatConfig || value instanceof MemTableConfig) {
                values.addAll(of(value));
            }
        }
        return values;
    }
}
