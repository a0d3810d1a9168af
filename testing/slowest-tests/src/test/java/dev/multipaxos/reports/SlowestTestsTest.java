package dev.multipaxos.reports;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowestTestsTest {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void the_ten_slowest_methods_and_all_modules_are_ranked_by_their_time(@TempDir Path project) throws IOException {
        String quick = IntStream.range(0, 9)
                .mapToObj(i -> "<testcase classname='p.ATest' name='quick" + i + "' time='0.5'/>")
                .collect(Collectors.joining());
        write(project.resolve("a"), START, "<testsuite name='p.ATest' time='4.5'>" + quick + "</testsuite>");
        write(project.resolve("group/b"), START, """
                <testsuite name='p.BTest' time='3.1'>
                <testcase classname='p.BTest' name='seeds(long)[1]' time='1.0'/>
                <testcase classname='p.BTest' name='seeds(long)[2]' time='2.0'/>
                </testsuite>""");

        assertThat(SlowestTests.report(project, START))
                .hasSize(14)
                .startsWith("The ten slowest tests:", "    3.0 s  BTest#seeds", "    0.5 s  ATest#quick0")
                .endsWith("The time of all tests in each module:", "    4.5 s  a", "    3.1 s  group/b");
    }

    @Test
    void a_slow_setup_is_listed_although_its_methods_are_quick(@TempDir Path project) throws IOException {
        write(project.resolve("a"), START, """
                <testsuite name='p.ATest' time='9.5'>
                <testcase classname='p.ATest' name='quick' time='0.5'/>
                </testsuite>""");

        assertThat(SlowestTests.report(project, START)).contains("    9.0 s  ATest (setup)", "    9.5 s  a");
    }

    @Test
    void reports_of_earlier_builds_and_incomplete_reports_are_left_out(@TempDir Path project) throws IOException {
        write(project.resolve("a"), START.minusSeconds(10), "<testsuite name='p.ATest' time='9'/>");
        write(project.resolve("b"), START, "<testsuite name='p.BTest' ti");

        assertThat(SlowestTests.report(project, START))
                .containsExactly("The ten slowest tests:", "The time of all tests in each module:");
    }

    private static void write(Path module, Instant written, String report) throws IOException {
        Path file = Files.createDirectories(module.resolve("target/surefire-reports"))
                .resolve("TEST-p.xml");
        Files.writeString(file, report);
        Files.setLastModifiedTime(file, FileTime.from(written));
    }
}
