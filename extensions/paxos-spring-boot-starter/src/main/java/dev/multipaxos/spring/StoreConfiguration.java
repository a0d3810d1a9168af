package dev.multipaxos.spring;

import dev.multipaxos.PaxosException.InvalidConfiguration;
import dev.multipaxos.rocksdb.RocksMemory;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.settings.PaxosSettings;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.unit.DataSize;

/**
 * Describes a RocksDB store from the {@code multipaxos.store.*} properties. The bean also exists if the starter is
 * disabled, so that a state machine that injects it can be created. Only a member opens the store.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(RocksStore.class)
final class StoreConfiguration {
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    RocksStore paxosStore(ConfigurableEnvironment environment, ObjectProvider<PaxosSettings> settings) {
        EnvironmentSettings values = new EnvironmentSettings(environment);
        RocksStore plain = RocksStore.at(
                location(values, settings.stream().map(PaxosSettings::directory).findFirst()));
        RocksStore store = parse(values, "store.families", text -> plain.withFamilies(families(text)))
                .orElse(plain);
        return parse(values, "store.memory-bytes", text -> store.withMemory(RocksMemory.of(bytes(text))))
                .orElse(store);
    }

    private static Path location(EnvironmentSettings values, Optional<Path> data) {
        Path standard = data.orElse(Path.of("")).resolve("store");
        Path store = parse(values, "store.directory", text -> checked("store.directory", text))
                .orElse(standard);
        if (data.isEmpty()) {
            return store;
        }
        if (store.toAbsolutePath()
                .normalize()
                .equals(data.get().toAbsolutePath().normalize())) {
            throw EnvironmentSettings.invalid(
                    "store.directory",
                    "is the same as multipaxos.directory, but the store needs its own directory, such as " + standard);
        }
        return PortZero.isTemporary(values) ? standard : store;
    }

    /** A column family is never dropped, so a mistyped name would remain in the store. */
    private static String[] families(String text) {
        String[] names = text.split("\\s*,\\s*");
        Stream.of(names).filter(name -> !name.isEmpty()).forEach(name -> checked("store.families", name));
        return names;
    }

    private static <T> Optional<T> parse(EnvironmentSettings values, String key, Function<String, T> parser) {
        return values.get(key).map(text -> {
            try {
                return parser.apply(text);
            } catch (IllegalArgumentException e) {
                throw EnvironmentSettings.invalid(key, "has the invalid value \"" + text + "\": " + e.getMessage());
            }
        });
    }

    /** Applies the checks of the data directory, which refuse quotes and {@code ~}, for example. */
    private static Path checked(String key, String text) {
        try {
            return PaxosSettings.from(Map.of("multipaxos.directory", text)).directory();
        } catch (InvalidConfiguration e) {
            throw new InvalidConfiguration(e.problems().stream()
                    .map(problem -> problem.replace("multipaxos.directory", EnvironmentSettings.PREFIX + key))
                    .toList());
        }
    }

    /** Spring writes 64MB for the size that the other settings also accept as 64MiB and 64Mi. */
    private static long bytes(String text) {
        return DataSize.parse(text.toUpperCase(Locale.ROOT).replaceFirst("IB?$", "B"))
                .toBytes();
    }
}
