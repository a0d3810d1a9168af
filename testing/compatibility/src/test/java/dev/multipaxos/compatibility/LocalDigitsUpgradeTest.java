package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Starts from the trimmed journal and the snapshots that 805ee1679 has written under a Persian locale. That commit
 * overlooked such snapshots at a restart, so each directory also has one that an earlier run has left behind.
 */
@Tag("slow")
class LocalDigitsUpgradeTest {

    @TempDir
    Path directory;

    /** The locale {@code C} limits the JVM's file names to ASCII. */
    @ParameterizedTest
    @CsvSource({"node, fa, C.UTF-8", "host, en, C"})
    void all_commands_survive_the_upgrade(String kind, String language, String system) throws IOException {
        new StoredData("805ee1679-digits", kind).extractTo(directory);
        long commands = commands(Files.readString(directory.resolve("output.txt")));
        assertThat(snapshots()).hasSizeGreaterThan(1).noneMatch(FileNames::isAscii);

        String output = Launcher.java(TrimmingMember.class)
                .options(Launcher.SHORT_RUN)
                .options("-Duser.language=" + language, "-Duser.country=IR")
                .environment(all -> all.put("LC_ALL", system))
                .arguments(
                        directory.resolve("log").toString(),
                        Ports.freeAddresses(1).getFirst(),
                        kind,
                        "once")
                .timeout(Duration.ofMinutes(1))
                .run()
                .assertCode(0);

        assertThat(commands(output)).isEqualTo(commands + 1);
        assertThat(snapshots()).filteredOn(FileNames::isAscii).isNotEmpty();
    }

    private List<String> snapshots() throws IOException {
        return Directories.list(directory.resolve("log")).stream()
                .map(FileNames::of)
                .filter(name -> name.startsWith("snapshot-") && !name.endsWith(".new"))
                .toList();
    }

    private static long commands(String output) {
        return Long.parseLong(output.replaceFirst("(?s).*commands: (\\d+).*", "$1"));
    }
}
