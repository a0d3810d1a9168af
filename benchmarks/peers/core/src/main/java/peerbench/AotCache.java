package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A file from which a JVM starts faster, made as {@code docs/performance.md} describes: one member of a test
 * cluster records a training run.
 *
 * <p>With {@code cds=true}, the file is a class archive of the system's JARs, without the benchmark's. With {@code
 * aot=true}, it is an ahead-of-time cache, which holds all classes and also the profiles of hot methods.
 */
final class AotCache {
    /** The option of the cluster that trains. */
    private static final String TRAINING = "training";

    private static final double TRAINING_SECONDS = 5;

    private final WorkerJvm jvm;
    private final Path file;
    private final Path classList;

    AotCache(WorkerJvm jvm, Path file) {
        this.jvm = jvm;
        this.file = file;
        this.classList = Path.of(file + ".classes");
    }

    private boolean has(String option) {
        return jvm.env().flag(option, false);
    }

    /** {@return the JVM flags of a worker} With a cache that does not fit, the JVM fails instead of ignoring it. */
    List<String> flags(boolean isFirstReplica) {
        if (has(TRAINING)) {
            return isFirstReplica
                    ? List.of(has("aot") ? "-XX:AOTCacheOutput=" + file : "-XX:DumpLoadedClassList=" + classList)
                    : List.of();
        } else if (has("aot")) {
            return List.of("-XX:AOTCache=" + file, "-XX:AOTMode=on");
        }
        return has("cds") ? List.of("-XX:SharedArchiveFile=" + file, "-Xshare:on") : List.of();
    }

    /** Recreates the variant's cache, if it uses one. */
    static void train(Settings settings, Variant variant) throws Exception {
        var options = Env.parseOptions(variant.options());
        if (Boolean.parseBoolean(options.get("aot")) || Boolean.parseBoolean(options.get("cds"))) {
            try (Cluster cluster = settings.cluster(variant.with(TRAINING))) {
                cluster.aotCache.train(cluster);
            }
        }
    }

    private void train(Cluster cluster) throws Exception {
        Files.deleteIfExists(file);
        cluster.start(60);
        for (String step : List.of("w1", "w64")) {
            cluster.loader.ask("load " + step + " 0 " + TRAINING_SECONDS, TRAINING_SECONDS + 60);
        }
        Proc trained = cluster.replicas.get(0);
        trained.tell("quit");
        trained.process.waitFor(120, TimeUnit.SECONDS);
        if (!has("aot")) {
            List<String> dump = List.of(
                    jvm.java(),
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + classList,
                    "-XX:SharedArchiveFile=" + file,
                    "-cp",
                    jvm.libraries());
            new Proc(dump, cluster.log, false).process.waitFor();
        }
        if (!Files.exists(file)) {
            throw new IOException("the JVM did not create " + file + "; see " + cluster.log);
        }
    }
}
