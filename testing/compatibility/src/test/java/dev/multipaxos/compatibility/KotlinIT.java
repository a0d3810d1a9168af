package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the API with Kotlin, which enforces its nullness annotations. The compiler is in the profile {@code all}. */
@Tag("extended")
class KotlinIT {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @Test
    void a_kotlin_program_returns_null_from_commands_queries_and_reads(@TempDir Path classes) {
        assertThat(compileAndRun("Lockers", classes)).contains("results: null, null, Ada");
    }

    /**
     * The expected lines are the output of the same program with the jars of the release 8685de0a2, Jackson 2.22.4 and
     * JDK 17. For the recording, its imports named {@code com.fasterxml.jackson}, and it enabled {@code
     * SingletonSupport} instead of disabling {@code StrictNullChecks}, because the defaults differ. Never record them
     * with the current code.
     */
    @Test
    void kotlin_commands_are_encoded_and_decoded_as_by_the_release(@TempDir Path classes) throws IOException {
        List<String> recorded = Files.readAllLines(Path.of("src/test/resources/JsonCommands.txt"));

        String output = compileAndRun("JsonCommands", classes);

        assertThat(output.lines().map(KotlinIT::comparable))
                .containsSequence(recorded.stream().map(KotlinIT::comparable).toList());
        assertThat(output).contains("exactly {\"@type\":\"Find\",\"id\":\"a\"} | decode Find(id=Id(text=a))");
    }

    /** The release could encode value classes but not decode them, so it refused them in commands. */
    private static String comparable(String line) {
        return line.replaceFirst("^(encode \\{\"@type\":\"(Pay|Find|FindAll|Annotated)\"\\S*) .*", "$1");
    }

    private static String compileAndRun(String program, Path classes) {
        Launcher.java("org.jetbrains.kotlin.cli.jvm.K2JVMCompiler")
                .options(Launcher.SHORT_RUN)
                .arguments("-no-stdlib", "-no-reflect", "-jvm-target", "25", "-Xjspecify-annotations=strict")
                .arguments("-cp", CLASS_PATH, "-d", classes.toString(), "src/test/resources/" + program + ".kt")
                .timeout(Duration.ofMinutes(5))
                .run()
                .assertCode(0);

        return Launcher.java(program + "Kt")
                .options(Launcher.SHORT_RUN)
                .classPath(classes + File.pathSeparator + CLASS_PATH)
                .run()
                .assertCode(0);
    }
}
