package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.io.NettyVersion.Artifact;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Runs the transport's Netty version check on class paths that each test assembles. */
class NettyVersionTest {

    private static final String OLD = "4.1.130.Final";
    private static final String NEW = "4.2.18.Final";

    @TempDir
    private Path directory;

    private final List<URL> classPath = new ArrayList<>();

    @Test
    void the_tests_run_on_the_netty_version_of_the_build_and_it_is_accepted() throws IOException {
        assertThat(NettyVersion.class.getClassLoader().getResource("io/netty/util/Version.class"))
                .asString()
                .contains(System.getProperty("netty.version", ""));
        NettyVersion.check();
    }

    @Test
    void netty_4_1_and_4_2_are_accepted() throws IOException {
        for (String version : List.of(OLD, NEW)) {
            classPath.clear();
            addAll(version);
            assertThatCode(this::check).doesNotThrowAnyException();
        }
    }

    @Test
    void without_netty_the_error_lists_all_missing_artifacts() {
        assertThatThrownBy(this::check)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("netty-common, netty-buffer, ")
                .hasMessageContaining("are not on the path")
                .hasMessageContaining("do not exclude");
    }

    @Test
    void the_error_names_a_single_missing_artifact() throws IOException {
        addAll(NEW, "netty-codec");
        assertThatThrownBy(this::check).hasMessageContaining("but netty-codec is not on the path");
    }

    @Test
    void the_error_for_an_outdated_artifact_names_the_minimum_version() throws IOException {
        addAll("4.1.9.Final");
        assertThatThrownBy(this::check)
                .hasMessageContaining("netty-common 4.1.9.Final")
                .hasMessageContaining("4.1.85.Final or later")
                .hasMessageContaining("io.netty:netty-bom");
    }

    @Test
    void the_error_for_an_incompatible_mix_of_4_1_and_4_2_names_the_versions() throws IOException {
        add("netty-common", OLD);
        addAll(NEW, "netty-common");
        assertThatThrownBy(this::check)
                .hasMessageContaining("mixed")
                .hasMessageContaining("netty-common " + OLD + ", netty-buffer " + NEW)
                .hasMessageContaining("io.netty:netty-bom");
    }

    @Test
    void a_compatible_mix_of_versions_is_accepted() throws IOException {
        add("netty-common", "4.2.9.Final");
        add("netty-handler", OLD);
        addAll(NEW, "netty-common", "netty-handler");
        assertThatCode(this::check).doesNotThrowAnyException();
    }

    @Test
    void a_fat_jar_without_netty_version_information_is_accepted() throws IOException {
        for (Artifact artifact : NettyVersion.NEEDED) {
            add(artifact, "The application", "1.0");
        }
        assertThatCode(this::check).doesNotThrowAnyException();
    }

    private void addAll(String version, String... but) throws IOException {
        for (Artifact artifact : NettyVersion.NEEDED) {
            if (!List.of(but).contains(artifact.id())) {
                add(artifact, "Netty/" + artifact.id(), version);
            }
        }
    }

    private void add(String id, String version) throws IOException {
        for (Artifact artifact : NettyVersion.NEEDED) {
            if (artifact.id().equals(id)) {
                add(artifact, "Netty/" + id, version);
            }
        }
    }

    /** Creates a jar with one class and a manifest like Netty's. */
    private void add(Artifact artifact, String title, String version) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.IMPLEMENTATION_TITLE, title);
        manifest.getMainAttributes().put(Attributes.Name.IMPLEMENTATION_VERSION, version);
        String name = artifact.example().replace('.', '/') + ".class";
        Path jar = directory.resolve(classPath.size() + "-" + artifact.id() + "-" + version + ".jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                InputStream in = NettyVersion.class.getClassLoader().getResourceAsStream(name)) {
            out.putNextEntry(new JarEntry(name));
            assertThat(in).isNotNull();
            in.transferTo(out);
        }
        classPath.add(jar.toUri().toURL());
    }

    /** Runs the check in a class loader that sees only the test's jars, the library and its other dependencies. */
    private void check() throws Exception {
        List<URL> path = new ArrayList<>(classPath);
        Stream.of(NettyTransport.class, PaxosNode.class, Transport.class, Logger.class)
                .map(its -> its.getProtectionDomain().getCodeSource().getLocation())
                .forEach(path::add);
        // The loader has no parent, because the platform loader would find the classes on this test's module path.
        try (URLClassLoader application = new URLClassLoader(path.toArray(new URL[0]), null)) {
            Class<?> its = application.loadClass(NettyTransport.class.getName());
            Object transport = its.getMethod("tcp").invoke(null);
            its.getMethod("check").invoke(transport);
        } catch (InvocationTargetException e) {
            throw rethrown(e.getCause());
        }
    }

    private static Exception rethrown(@Nullable Throwable cause) {
        if (cause instanceof Exception exception) {
            return exception;
        }
        throw new AssertionError(cause);
    }
}
