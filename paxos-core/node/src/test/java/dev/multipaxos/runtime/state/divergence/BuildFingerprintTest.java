package dev.multipaxos.runtime.state.divergence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuildFingerprintTest {

    @TempDir
    private Path place;

    /** Represents an application's state machine class. */
    static final class Deployed {}

    private static void entry(ZipOutputStream out, String name, byte[] content) throws IOException {
        out.putNextEntry(new ZipEntry(name));
        out.write(content);
        out.closeEntry();
    }

    private Path jar(String file, String other) throws IOException {
        String path = Deployed.class.getName().replace('.', '/') + ".class";
        Path jar = place.resolve(file);
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar));
                InputStream in = requireNonNull(Deployed.class.getClassLoader().getResourceAsStream(path))) {
            entry(out, path, in.readAllBytes());
            entry(out, "Other.class", other.getBytes(UTF_8));
            out.setComment("a jar may end with a comment");
        }
        return jar;
    }

    /** Returns the fingerprint of a state machine that is loaded from a jar, as in an application server. */
    private static BuildFingerprint of(Path jar) throws Exception {
        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null)) {
            return BuildFingerprint.of(loader.loadClass(Deployed.class.getName()), 0);
        }
    }

    @Test
    void the_fingerprint_depends_on_the_classes_of_a_jar_but_not_on_the_location_of_the_jar() throws Exception {
        Path first = jar("first release.jar", "one");
        BuildFingerprint program = of(first);
        assertThat(program.isKnown()).isTrue();
        assertThat(of(Files.copy(first, place.resolve("copy.jar")))).isEqualTo(program);
        assertThat(of(jar("second.jar", "two")).id()).isNotEqualTo(program.id());
    }

    @Test
    void the_fingerprint_depends_on_the_application_version() {
        assertThat(BuildFingerprint.of(BuildFingerprintTest.class, 1))
                .isEqualTo(BuildFingerprint.of(BuildFingerprintTest.class, 1));
        assertThat(BuildFingerprint.of(BuildFingerprintTest.class, 2))
                .isNotEqualTo(BuildFingerprint.of(BuildFingerprintTest.class, 1));
    }

    @Test
    void a_class_without_a_code_source_has_an_unknown_fingerprint() {
        assertThat(BuildFingerprint.of(String.class, 1).isKnown()).isFalse();
    }

    /** {@return the fingerprint of a state machine whose class loader has a second class path entry} */
    private static BuildFingerprint of(Path jar, Path library) throws Exception {
        URL[] places = {jar.toUri().toURL(), library.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(places, null)) {
            return BuildFingerprint.of(loader.loadClass(Deployed.class.getName()), 0);
        }
    }

    private Path directory(String name, String file, String content) throws IOException {
        Path directory = Files.createDirectory(place.resolve(name));
        Files.writeString(directory.resolve(file), content);
        return directory;
    }

    @Test
    void only_the_names_and_contents_of_class_files_in_a_directory_affect_the_fingerprint() throws Exception {
        Path jar = jar("application.jar", "one");
        BuildFingerprint program = of(jar, directory("first", "A.class", "one"));
        assertThat(program.isKnown()).isTrue();
        assertThat(of(jar, directory("copy", "A.class", "one"))).isEqualTo(program);
        assertThat(of(jar, directory("changed", "A.class", "two"))).isNotEqualTo(program);
        assertThat(of(jar, directory("renamed", "B.class", "one"))).isNotEqualTo(program);
        assertThat(of(jar, directory("no classes", "notes.txt", "one"))).isEqualTo(of(jar));
        assertThat(of(jar, place.resolve("missing.jar"))).isEqualTo(of(jar));
    }

    @Test
    void the_last_class_of_a_jar_with_a_large_directory_affects_the_fingerprint() throws Exception {
        Path jar = jar("application.jar", "one");
        BuildFingerprint program = of(jar, library("first.jar", "one"));
        assertThat(program.isKnown()).isTrue();
        assertThat(of(jar, library("second.jar", "two"))).isNotEqualTo(program);
    }

    private Path library(String file, String last) throws IOException {
        Path jar = place.resolve(file);
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            entry(out, "a".repeat(40_000), new byte[0]);
            entry(out, "b".repeat(40_000), new byte[0]);
            entry(out, "Last.class", last.getBytes(UTF_8));
        }
        return jar;
    }
}
