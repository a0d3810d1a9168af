package dev.multipaxos.runtime.copies;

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

class ProgramTest {

    @TempDir
    private Path place;

    /** Stands for an application's. */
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

    /** A state machine out of a jar, as a server for applications loads it. */
    private static Program of(Path jar) throws Exception {
        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null)) {
            return Program.of(loader.loadClass(Deployed.class.getName()), 0);
        }
    }

    @Test
    void another_class_makes_another_program_and_another_place_does_not() throws Exception {
        Path first = jar("first release.jar", "one");
        Program program = of(first);
        assertThat(program.isKnown()).isTrue();
        assertThat(of(Files.copy(first, place.resolve("copy.jar")))).isEqualTo(program);
        assertThat(of(jar("second.jar", "two")).id()).isNotEqualTo(program.id());
    }

    @Test
    void another_version_of_the_application_makes_another_program() {
        assertThat(Program.of(ProgramTest.class, 1)).isEqualTo(Program.of(ProgramTest.class, 1));
        assertThat(Program.of(ProgramTest.class, 2)).isNotEqualTo(Program.of(ProgramTest.class, 1));
    }

    @Test
    void a_class_from_nowhere_is_of_a_program_that_is_not_known() {
        assertThat(Program.of(String.class, 1).isKnown()).isFalse();
    }

    /** {@return the program of a state machine whose loader looks at another place, too} */
    private static Program of(Path jar, Path library) throws Exception {
        URL[] places = {jar.toUri().toURL(), library.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(places, null)) {
            return Program.of(loader.loadClass(Deployed.class.getName()), 0);
        }
    }

    private Path directory(String name, String file, String content) throws IOException {
        Path directory = Files.createDirectory(place.resolve(name));
        Files.writeString(directory.resolve(file), content);
        return directory;
    }

    @Test
    void the_classes_in_a_directory_of_the_loader_count_by_name_and_content_and_nothing_else_does() throws Exception {
        Path jar = jar("application.jar", "one");
        Program program = of(jar, directory("first", "A.class", "one"));
        assertThat(program.isKnown()).isTrue();
        assertThat(of(jar, directory("copy", "A.class", "one"))).isEqualTo(program);
        assertThat(of(jar, directory("changed", "A.class", "two"))).isNotEqualTo(program);
        assertThat(of(jar, directory("renamed", "B.class", "one"))).isNotEqualTo(program);
        assertThat(of(jar, directory("no classes", "notes.txt", "one"))).isEqualTo(of(jar));
        assertThat(of(jar, place.resolve("missing.jar"))).isEqualTo(of(jar));
    }

    @Test
    void a_class_counts_though_it_is_the_last_of_a_long_list_in_a_large_jar() throws Exception {
        Path jar = jar("application.jar", "one");
        Program program = of(jar, library("first.jar", "one"));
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
