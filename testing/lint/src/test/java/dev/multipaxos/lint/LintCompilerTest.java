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
    void only_tests_may_use_the_default_locale_or_time_zone(@TempDir Path directory) throws Exception {
        List<String> uses = List.of(
                "String.format(\"%d\", 1)",
                "\"%d\".formatted(1)",
                "java.time.format.DateTimeFormatter.ofPattern(\"MMM\")",
                "java.util.Locale.getDefault()",
                "java.time.ZoneId.systemDefault()",
                "java.nio.charset.Charset.defaultCharset()",
                "new java.util.GregorianCalendar(java.util.TimeZone.getTimeZone(\"UTC\"))",
                "new java.io.PrintStream(System.out, true)",
                "java.sql.Timestamp.valueOf(java.time.LocalDateTime.MIN)",
                "java.util.stream.Stream.of(1).map(\"%d\"::formatted)");
        Path sources = Files.createDirectory(directory.resolve("sources"));
        Files.writeString(
                sources.resolve("Sample.java"),
                "package sample; class Sample { Object[] all = {" + String.join(",\n", uses) + "}; }");

        assertThat(compile(sources, directory.resolve("classes")).getCompilerMessages())
                .filteredOn(message -> message.getMessage().matches("(?s)\\[(DefaultLocale|PlatformDefault)].*"))
                .hasSameSizeAs(uses);
        assertThat(compile(sources, directory.resolve("test-classes")).getCompilerMessages())
                .isEmpty();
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
        configuration.setSourceVersion(Integer.toString(Runtime.version().feature()));
        configuration.setTargetVersion(configuration.getSourceVersion());
        configuration.setProc("none");
        for (String part : List.of("code", "tree", "util")) {
            configuration.addCompilerCustomArgument(
                    "--add-exports=jdk.compiler/com.sun.tools.javac." + part + "=ALL-UNNAMED", null);
        }
        return new LintCompiler().performCompile(configuration);
    }
}
