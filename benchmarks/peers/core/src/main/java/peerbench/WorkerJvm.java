package peerbench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The JDK, the flags and the class path of a variant's {@link Worker}s.
 *
 * @param module the directory of the system's module, which has been built
 */
record WorkerJvm(Path module, Env env) {
    /** Returns the launcher of this process's JDK, or that of the JDK in the directory {@code jdk}. */
    String java() throws IOException {
        String home = env.option("jdk", System.getProperty("java.home"));
        Path launcher = Path.of(home, "bin", "java");
        if (!Files.isExecutable(launcher)) {
            throw new IOException("jdk=" + home + " has no bin/java: name the directory of a JDK");
        }
        return launcher.toString();
    }

    List<String> flags() {
        List<String> flags = new ArrayList<>(
                List.of(System.getProperty("worker.jvm", "-Xms512m -Xmx2g").split(" ")));
        // A variant's flags override those that precede them.
        String heap = env.option("heap", "");
        if (!heap.isEmpty()) {
            flags.addAll(List.of("-Xms" + heap + "m", "-Xmx" + heap + "m", "-XX:+UseSerialGC"));
        }
        String inline = env.option("inline", "");
        if (!inline.isEmpty()) {
            flags.add("-XX:FreqInlineSize=" + inline);
        }
        String tier = env.option("tier", "");
        if (!tier.isEmpty()) {
            flags.add("-XX:TieredStopAtLevel=" + tier);
        }
        flags.add(JvmFlags.NATIVE_ACCESS);
        flags.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=" + System.getProperty("worker.log", "warn"));
        return flags;
    }

    /** Returns the class path of the system's own JARs, without those of the benchmark. */
    String libraries() throws IOException {
        return join(replaced(jars().filter(jar -> !isApplication(jar)).toList()));
    }

    /** Returns a class path of JARs only, because an {@link AotCache} cannot hold classes from directories. */
    String classPath() throws IOException {
        return libraries()
                + File.pathSeparator
                + join(jars().filter(WorkerJvm::isApplication).toList());
    }

    private Stream<Path> jars() throws IOException {
        try (Stream<Path> own = Files.list(module.resolve("target"));
                Stream<Path> libraries = Files.list(module.resolve("target/lib"))) {
            return Stream.concat(own.sorted(), libraries.sorted())
                    .filter(file -> file.toString().endsWith(".jar"))
                    .toList()
                    .stream();
        }
    }

    private static boolean isApplication(Path jar) {
        return jar.getFileName().toString().startsWith("peerbench-");
    }

    private static String join(List<Path> jars) {
        return jars.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** Applies the option {@code jars=DIRECTORY}, which names a directory of JARs or a built checkout. */
    private List<Path> replaced(List<Path> jars) throws IOException {
        String directory = env.option("jars", "");
        if (directory.isEmpty()) {
            return jars;
        }
        List<Path> replaced =
                jars.stream().map(jar -> replacement(jar, Path.of(directory))).toList();
        if (replaced.equals(jars)) {
            throw new IOException("jars=" + directory + " has none of the JARs of " + module.getFileName());
        }
        // The other build comes first, because it may keep a class in another JAR than this build does.
        return replaced.stream().sorted(Comparator.comparing(jars::contains)).toList();
    }

    private static Path replacement(Path jar, Path directory) {
        String file = jar.getFileName().toString();
        String artifact = file.replaceFirst("-\\d.*", "");
        String built = artifact + "/target/" + file;
        return Stream.of(
                        file,
                        artifact + ".jar",
                        built,
                        "extensions/" + built,
                        "paxos-core/node/target/" + file,
                        "paxos-core/protocol/target/" + file)
                .map(directory::resolve)
                .filter(Files::exists)
                .findFirst()
                .orElse(jar);
    }
}
