package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileNames;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts from the trimmed journal and the snapshots that preview 6 has written under a Persian locale. */
@Tag("extended")
class LocalDigitsUpgradeTest {
    private static final Path PROGRAMS = Version.location(TrimmingMember.class);

    private final String address = Ports.freeAddresses(1).get(0);

    @TempDir
    Path directory;

    /** The locale {@code C} limits the JVM's file names to ASCII. */
    @ParameterizedTest
    @CsvSource({"node, fa, C.UTF-8", "host, en, C"})
    void all_commands_survive_the_upgrade(String kind, String language, String system) throws Exception {
        Version preview = Version.earlier("805ee1679", PROGRAMS);
        run(preview, "fa", "C.UTF-8", kind, "once"); // The next run overlooks this snapshot, and leaves it behind.
        long commands = run(preview, "fa", "C.UTF-8", kind, "trim");
        assertThat(snapshots()).hasSizeGreaterThan(1).noneMatch(FileNames::isAscii);

        assertThat(run(Version.today(PROGRAMS), language, system, kind, "once")).isEqualTo(commands + 1);
        assertThat(snapshots()).filteredOn(FileNames::isAscii).isNotEmpty();
    }

    private List<String> snapshots() throws IOException {
        return Directories.list(directory).stream()
                .map(FileNames::of)
                .filter(name -> name.startsWith("snapshot-") && !name.endsWith(".new"))
                .toList();
    }

    private long run(Version version, String language, String system, String kind, String work) {
        String output = Launcher.java(TrimmingMember.class)
                .classPath(version.classPathText())
                .options(Launcher.SHORT_RUN)
                .options("-Duser.language=" + language, "-Duser.country=IR")
                .environment(all -> all.put("LC_ALL", system))
                .arguments(directory.toString(), address, kind, work)
                .timeout(Duration.ofMinutes(1))
                .run()
                .assertCode(0);
        return Long.parseLong(output.replaceFirst("(?s).*commands: (\\d+).*", "$1"));
    }
}
