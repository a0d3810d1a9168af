package peerbench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The JVM's ahead-of-time cache, which is created by a training run of a system. The cache holds the linked classes and
 * the profiles of the methods that are worth compiling. The processes of a variant with {@code aot=true} start from
 * this cache. These processes must run on Java 25 or later; {@code WORKER_JAVA} selects their JVM.
 */
final class AotCache {
    private static final double TRAINING_SECONDS = 15;

    private final Path target;
    private final Path file;

    /**
     * Locates the cache of a module that has already been built.
     *
     * @param module the module's directory
     */
    AotCache(Path module) {
        this.target = module.resolve("target");
        this.file = target.resolve("worker.aot");
    }

    /** {@return the JVM flags that use the cache, or that create it if it does not exist} */
    List<String> flags() throws IOException {
        return List.of((Files.exists(file) ? "-XX:AOTCache=" : "-XX:AOTCacheOutput=") + file, "-cp", jars());
    }

    /** Returns a class path of JARs only, because classes in directories cannot be cached. */
    private String jars() throws IOException {
        try (Stream<Path> own = Files.list(target);
                Stream<Path> libraries = Files.list(target.resolve("lib"))) {
            return Stream.concat(own, libraries)
                    .map(Path::toString)
                    .filter(name -> name.endsWith(".jar"))
                    .sorted()
                    .collect(Collectors.joining(File.pathSeparator));
        }
    }

    /** Recreates the cache by running the system under load in a single process. */
    static void train(Settings settings, Variant variant) throws Exception {
        Variant alone = new Variant(variant.text(), variant.peer(), variant.options(), "allinone");
        try (Cluster cluster = settings.cluster(alone)) {
            AotCache cache = cluster.aotCache();
            Files.deleteIfExists(cache.file);
            cluster.start(60);
            cluster.loader.ask("load w512 0 " + TRAINING_SECONDS + " -", TRAINING_SECONDS + 60);
            cluster.loader.tell("quit");
            cluster.loader.process.waitFor(60, TimeUnit.SECONDS);
            if (!Files.exists(cache.file)) {
                throw new IOException("the JVM did not create " + cache.file + " (Java 25 or later is required); see " + cluster.log);
            }
        }
    }
}
