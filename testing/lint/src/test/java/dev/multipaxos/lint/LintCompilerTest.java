package dev.multipaxos.lint;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.codehaus.plexus.compiler.CompilerConfiguration;
import org.codehaus.plexus.compiler.CompilerException;
import org.codehaus.plexus.compiler.CompilerResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LintCompilerTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NullAway       | String name() { return null; }
            DeadException  | void fail() { new IllegalStateException(); }
            DefaultCharset | byte[] encode(String text) { return text.getBytes(); }
            """)
    void errors_and_warnings_fail_the_compilation(String check, String method, @TempDir Path directory)
            throws Exception {
        Files.writeString(
                directory.resolve("Sample.java"),
                "package sample; @org.jspecify.annotations.NullMarked class Sample { " + method + " }");

        CompilerResult result = compile(directory, directory);

        assertThat(result.isSuccess()).isFalse();
        assertThat(result.getCompilerMessages().toString()).contains("[" + check + "]");
    }

    @Test
    void the_sources_of_this_module_pass(@TempDir Path output) throws CompilerException {
        CompilerResult result = compile(Path.of("src"), output);

        assertThat(result.getCompilerMessages()).isEmpty();
        assertThat(output.resolve("dev/multipaxos/lint/LintCompiler.class")).isRegularFile();
    }

    private static CompilerResult compile(Path sources, Path output) throws CompilerException {
        var configuration = new CompilerConfiguration();
        configuration.addSourceLocation(sources.toString());
        configuration.setOutputLocation(output.toString());
        configuration.setClasspathEntries(
                List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1)));
        configuration.setReleaseVersion("17");
        configuration.setProc("none");
        return new LintCompiler().performCompile(configuration);
    }
}
