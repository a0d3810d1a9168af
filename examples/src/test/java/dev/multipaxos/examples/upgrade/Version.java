package dev.multipaxos.examples.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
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
 */
record Version(String name, List<Path> classPath) {

    private static final Path EARLIER = Path.of("../paxos-testkit/src/test/earlier");
    private static final Path SOURCES = Path.of("src/test/java/dev/multipaxos/examples/upgrade");
    private static final List<String> NODE_PROGRAMS = List.of("Lanes", "LanesMember", "LanesClient");
    private static final List<String> SERVICE_PROGRAMS = List.of(
            "Service",
            "ServiceKind",
            "ServiceMember",
            "ServiceClient",
            "StoredLanes",
            "StoreService",
            "HostService",
            "SqlService",
            "EmbeddedWriter",
            "RangesService");

    /** {@return the names of all earlier versions whose jars are kept} */
    static List<String> earlier() throws IOException {
        try (Stream<Path> places = Files.list(EARLIER)) {
            return places.filter(Files::isDirectory)
                    .map(place -> place.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }

    /** {@return the earlier version with the given name} */
    static Version earlier(String name, Path programs) {
        return with(
                name,
                Stream.of("core", "storage", "transport-netty", "sql", "ranges")
                        .map(module -> jar(name, module))
                        .filter(Files::exists)
                        .toList(),
                programs);
    }

    /** {@return whether an earlier version can run every {@link Service}} */
    static boolean hasServices(String name) {
        return Files.exists(jar(name, "ranges"));
    }

    private static Path jar(String name, String module) {
        return EARLIER.resolve(name).resolve("paxos-" + module + ".jar");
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
        own.add(location(dev.multipaxos.examples.kv.Kv.class));
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .filter(part -> !own.contains(part.toAbsolutePath()))
                .forEach(all::add);
        return new Version(name, all.stream().map(Path::toAbsolutePath).toList());
    }

    private static List<Path> library() {
        return Stream.of(PaxosNode.class, FileStorage.class, NettyTransport.class, SqlDatabase.class, Ranges.class)
                .map(Version::location)
                .toList();
    }

    private static Path location(Class<?> type) {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Compiles the programs for this version. */
    void compile(Path programs) {
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-nowarn", "-d", programs.toString(), "-cp", classPathText()));
        Stream.concat(NODE_PROGRAMS.stream(), hasServices(name) ? SERVICE_PROGRAMS.stream() : Stream.empty())
                .forEach(program ->
                        arguments.add(SOURCES.resolve(program + ".java").toString()));
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .as("exit code of the compiler for %s", name)
                .isZero();
    }

    String classPathText() {
        return String.join(
                File.pathSeparator, classPath.stream().map(Path::toString).toList());
    }
}
