package peerbench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The JVM's ahead-of-time cache, which is created by a training run of a system. The cache holds the linked classes and
 * the profiles of the methods that are worth compiling. With the option {@code aot=true}, the system's processes start
 * from this cache. These processes must run on Java 25 or later; {@code WORKER_JAVA} selects their JVM.
 *
 * <p>With {@code cds=true}, the cache is a class data sharing archive instead. It holds only classes, and works with
 * Java 17. This option also turns off Netty's Flight Recorder events, as the operations guide recommends.
 */
final class AotCache {
    private static final double TRAINING_SECONDS = 15;

    private final Path target;
    private final Path file;
    private final boolean holdsOnlyClasses;

    /**
     * Locates the cache of a module that has already been built.
     *
     * @param module the module's directory
     */
    AotCache(Path module, Env env) {
        this.target = module.resolve("target");
        this.holdsOnlyClasses = env.flag("cds", false);
        this.file = target.resolve(holdsOnlyClasses ? "worker.jsa" : "worker.aot");
    }

    /** {@return whether a variant with these options starts from a cache} */
    static boolean isUsed(Map<String, String> options) {
        return Boolean.parseBoolean(options.get("aot")) || Boolean.parseBoolean(options.get("cds"));
    }

    /** {@return the JVM flags that use the cache, or that create it if it does not exist} */
    List<String> flags() {
        if (holdsOnlyClasses) {
            String flag = Files.exists(file) ? "-XX:SharedArchiveFile=" : "-XX:ArchiveClassesAtExit=";
            // Turn off the JVM's log, because the benchmark uses standard output for its own messages.
            return List.of(flag + file, "-Xlog:disable", "-Dio.netty.jfr.enabled=false");
        }
        return List.of((Files.exists(file) ? "-XX:AOTCache=" : "-XX:AOTCacheOutput=") + file);
    }

    /** Returns a class path of JARs only, because classes in directories cannot be cached. */
    String classPath() throws IOException {
        try (Stream<Path> own = Files.list(target);
                Stream<Path> libraries = Files.list(target.resolve("lib"))) {
            return Stream.concat(own, libraries)
                    .map(Path::toString)
                    .filter(name -> name.endsWith(".jar"))
                    .sorted()
                    .collect(Collectors.joining(File.pathSeparator));
        }
    }

    /** Recreates the variant's cache, if it uses one, by running the system under load in a single process. */
    static void train(Settings settings, Variant variant) throws Exception {
        if (!isUsed(Env.parseOptions(variant.options()))) {
            return;
        }
        Variant alone = new Variant(variant.text(), variant.peer(), variant.options(), "allinone");
        try (Cluster cluster = settings.cluster(alone)) {
            AotCache cache = cluster.aotCache();
            Files.deleteIfExists(cache.file);
            cluster.start(60);
            cluster.loader.ask("load w512 0 " + TRAINING_SECONDS + " -", TRAINING_SECONDS + 60);
            cluster.loader.tell("quit");
            cluster.loader.process.waitFor(60, TimeUnit.SECONDS);
            if (!Files.exists(cache.file)) {
                throw new IOException(
                        "the JVM did not create " + cache.file + " (aot=true needs Java 25); see " + cluster.log);
            }
        }
    }
}
