package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.Json;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * A version of the library, as a class path for the test programs. The class path contains the library's jars, the
 * library's dependencies and the test programs. The programs are compiled for an earlier version, but they can run with
 * any version.
 *
 * @param options the JVM options that configure a program
 */
record Version(String name, List<Path> classPath, Path jdk, List<String> options) {

    static final Path THIS_JDK = Path.of(System.getProperty("java.home"));
    static final Path EARLIER = Path.of("src/test/earlier");
    private static final Path SOURCES = Path.of("src/test/java/dev/multipaxos/compatibility");
    private static final List<String> PROGRAMS = List.of(
            "Lanes",
            "LanesMember",
            "LanesClient",
            "Service",
            "ServiceKind",
            "ServiceMember",
            "ServiceClient",
            "StoredLanes",
            "StoreService",
            "HostService",
            "SqlService",
            "EmbeddedWriter",
            "RangesService",
            "DiskRangesService",
            "JsonService",
            "JsonMessage",
            "RocksLanes",
            "HeapLanes",
            "LockChecker",
            "CursorChecker");

    /** {@return the names of the earlier releases, oldest first} */
    static List<String> earlier() throws IOException {
        return Files.readAllLines(EARLIER.resolve("releases.txt"));
    }

    /** {@return the name of the previous release} */
    static String previous() throws IOException {
        return earlier().getLast();
    }

    /** {@return the earlier version with the given name} */
    static Version earlier(String name, Path programs) {
        return with(
                name,
                Stream.of("core", "storage", "transport-netty", "sql", "ranges", "rocksdb", "locks", "codecs")
                        .map(module -> jar(name, module))
                        .toList(),
                programs);
    }

    /** {@return the directory with the jars of an earlier version} Fails the test if the jars are missing. */
    static Path directory(String name) {
        Path directory = EARLIER.resolve(name);
        assertThat(directory.resolve("paxos-core.jar"))
                .withFailMessage("the jars of %s are missing: run bin/earlier-version %s", name, name)
                .isRegularFile();
        return directory;
    }

    private static Path jar(String name, String module) {
        return directory(name).resolve("paxos-" + module + ".jar");
    }

    /** {@return the version that this build has compiled} */
    static Version today(Path programs) {
        return with("today", library(), programs);
    }

    private static Version with(String name, List<Path> library, Path programs) {
        List<Path> all = new ArrayList<>(library);
        all.add(programs);
        List<Path> own = new ArrayList<>(library());
        own.add(location(Version.class));
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .filter(part -> !own.contains(part.toAbsolutePath()))
                .forEach(all::add);
        return new Version(name, all.stream().map(Path::toAbsolutePath).toList(), THIS_JDK, List.of());
    }

    Version withOptions(String... more) {
        return new Version(
                name,
                classPath,
                jdk,
                Stream.concat(options.stream(), Stream.of(more)).toList());
    }

    private static List<Path> library() {
        return Stream.of(
                        Bytes.class,
                        PaxosNode.class,
                        FileStorage.class,
                        NettyTransport.class,
                        SqlDatabase.class,
                        Ranges.class,
                        RocksStore.class,
                        Locks.class,
                        Json.class)
                .map(Version::location)
                .toList();
    }

    /** {@return the jar or directory from which a class was loaded} */
    static Path location(Class<?> type) {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Compiles the programs for this version. */
    void compile(Path programs) {
        // Inline string concatenation saves each process the generation of classes at startup.
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none", "-nowarn", "-XDstringConcat=inline", "-d", programs.toString(), "-cp", classPathText()));
        PROGRAMS.forEach(
                source -> arguments.add(SOURCES.resolve(source + ".java").toString()));
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .as("exit code of the compiler for %s", name)
                .isZero();
    }

    /** {@return a class loader that runs this version in the test's own process} */
    URLClassLoader newLoader() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Path part : classPath) {
            urls.add(part.toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    String classPathText() {
        return String.join(
                File.pathSeparator, classPath.stream().map(Path::toString).toList());
    }
}
