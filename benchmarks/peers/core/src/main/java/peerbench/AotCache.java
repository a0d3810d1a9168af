package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The JVM's ahead-of-time cache, which is created by a training run of a system. The cache holds the linked classes and
 * the profiles of the methods that are worth compiling. With the option {@code aot=true}, the system's processes start
 * from this cache. These processes must run on Java 25 or later; {@code WORKER_JAVA} selects their JVM.
 *
 * <p>With {@code cds=true}, the cache is a static class data sharing archive instead, as the launchers create it. It
 * holds only classes, and works with Java 17. The processes differ from the default ones only in the archive.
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

    /** {@return whether the JVM refuses the cache if it is started with {@code --add-opens}} */
    static boolean forbidsOpens(Env env) {
        return env.flag("aot", false) && !env.flag("cds", false);
    }

    /** {@return the JVM flags that use the cache, or that record a training run if it does not exist} */
    List<String> flags() {
        if (holdsOnlyClasses) {
            return Files.exists(file)
                    ? List.of("-XX:SharedArchiveFile=" + file, "-Xshare:on") // Fail instead of ignoring the archive.
                    : List.of("-XX:DumpLoadedClassList=" + classList());
        }
        return List.of((Files.exists(file) ? "-XX:AOTCache=" : "-XX:AOTCacheOutput=") + file);
    }

    private Path classList() {
        return target.resolve("worker.classlist");
    }

    /** Creates the class archive from the list that the training run has written. */
    private void dump(Cluster cluster) throws Exception {
        List<String> command = List.of(
                System.getProperty("worker.java", System.getProperty("java.home") + "/bin/java"),
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + classList(),
                "-XX:SharedArchiveFile=" + file,
                "-cp",
                cluster.classPath());
        new Proc(command, cluster.log, false).process.waitFor();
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
            cluster.loader.ask("load w512 0 " + TRAINING_SECONDS, TRAINING_SECONDS + 60);
            cluster.loader.tell("quit");
            cluster.loader.process.waitFor(60, TimeUnit.SECONDS);
            if (cache.holdsOnlyClasses) {
                cache.dump(cluster);
            }
            if (!Files.exists(cache.file)) {
                throw new IOException(
                        "the JVM did not create " + cache.file + " (aot=true needs Java 25); see " + cluster.log);
            }
        }
    }
}
