package dev.multipaxos.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SqlShellIT {
    @Test
    void the_shell_still_starts_from_the_jar_of_the_examples() {
        Launcher.Result help = Launcher.java("dev.multipaxos.sql.shell.SqlCommand")
                .options(Launcher.SHORT_RUN)
                .classPath("target/examples.jar")
                .arguments("--help")
                .run();

        assertThat(help.assertCode(0)).contains("Usage: sql ", "serve", "export-backup");
    }
}
