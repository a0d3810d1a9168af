package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Launcher.Result;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Runs commands of the guide in a shell that has the packaged {@code paxos} command on its path. */
final class GuideShell {
    private final Path directory;
    private final Map<String, String> environment;

    /** Unpacks the archive into {@code directory}. Java resolves host names only from the file {@code hosts}. */
    GuideShell(Path directory, Path hosts) throws IOException {
        this.directory = directory;
        Path archive = Directories.list(Path.of("target").toAbsolutePath()).stream()
                .filter(file -> file.toString().endsWith(".tar.gz"))
                .findAny()
                .orElseThrow();
        Launcher.of("tar", "xzf", archive.toString(), "--strip-components=1")
                .directory(directory)
                .run()
                .assertCode(0);
        // On a busy machine, new processes need more than the default time to found a cluster.
        Path settings = Files.writeString(directory.resolve("paxos.conf"), "timeout = 2m\n");
        environment = Map.of(
                "PAXOS_CONFIG",
                settings.toString(),
                "PATH",
                directory.resolve("bin") + ":" + System.getenv("PATH"),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "JDK_JAVA_OPTIONS",
                String.join(" ", Launcher.SHORT_RUN) + " '-Djdk.net.hosts.file=" + hosts + "'",
                "XDG_CACHE_HOME",
                "/dev/null"); // There is no place for a class archive.
    }

    /** Gives a program the shell's environment and the given variables, and nothing else. */
    Launcher with(Map<String, String> variables, Launcher program) {
        return program.directory(directory).environment(all -> {
            all.clear();
            all.putAll(environment);
            all.putAll(variables);
        });
    }

    Result run(Map<String, String> variables, String script) {
        return with(variables, Launcher.of("sh", "-ec", script)).run();
    }

    /** Runs a script, and returns the value that it has given to a variable. */
    String valueOf(String name, Map<String, String> variables, String script) throws IOException {
        String output =
                run(variables, script + "\nprintf %s \"$" + name + "\" > value").assertCode(0);
        String value = Files.readString(directory.resolve("value"));
        assertThat(value).as("%s after this output:%n%s", name, output).isNotBlank();
        return value;
    }
}
