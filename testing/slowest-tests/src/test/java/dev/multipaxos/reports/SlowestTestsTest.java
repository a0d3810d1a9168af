package dev.multipaxos.reports;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowestTestsTest {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void methods_of_all_modules_are_ranked_by_their_total_time(@TempDir Path project) throws IOException {
        report(project.resolve("a"), START, "<testcase classname='p.ATest' name='plain' time='2.5'/>");
        report(project.resolve("group/b"), START, """
                <testcase classname='p.BTest' name='seeds(long)[1]' time='1.0'/>
                <testcase classname='p.BTest' name='seeds(long)[2]' time='2.0'/>""");

        assertThat(SlowestTests.list(project, START))
                .containsExactly("    3.0 s  BTest#seeds", "    2.5 s  ATest#plain");
    }

    @Test
    void reports_of_earlier_builds_and_incomplete_reports_are_left_out(@TempDir Path project) throws IOException {
        report(project.resolve("a"), START.minusSeconds(10), "<testcase classname='p.ATest' name='old' time='9'/>");
        report(project.resolve("b"), START, "<testcase classname='p.BTest' na");

        assertThat(SlowestTests.list(project, START)).isEmpty();
    }

    private static void report(Path module, Instant written, String cases) throws IOException {
        Path file = Files.createDirectories(module.resolve("target/surefire-reports"))
                .resolve("TEST-p.xml");
        Files.writeString(file, "<testsuite>" + cases + "</testsuite>");
        Files.setLastModifiedTime(file, FileTime.from(written));
    }
}
