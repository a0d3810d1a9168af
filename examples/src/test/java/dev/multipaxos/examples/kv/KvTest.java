package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KvTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... args) {
        return Kv.commandLine(new PrintWriter(out, true), new PrintWriter(err, true))
                .execute(args);
    }

    @Test
    void help_lists_every_command() {
        assertThat(run("--help")).isEqualTo(Kv.OK);
        assertThat(out.toString())
                .contains(
                        "server", "put", "get", "delete", "cas", "append", "list", "watch", "status", "members", "demo",
                        "soak");
    }

    @Test
    void the_soak_command_names_the_script_that_runs_it() {
        assertThat(run("soak", "--seconds", "10")).isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("bin/kv soak");
    }

    @Test
    void an_unknown_command_is_a_usage_error() {
        assertThat(run("fetch", "a")).isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("fetch");
    }

    @Test
    void compare_and_set_reports_which_arguments_it_needs() {
        assertThat(run("cas", "key", "new")).isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("KEY EXPECTED NEW");
        assertThat(run("cas", "key", "old", "new", "--if-absent")).isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("needs only KEY NEW");
        assertThat(run("cas", "key", "new", "--if-absent", "--revision", "3")).isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("are mutually exclusive");
    }

    @Test
    void options_that_are_out_of_range_are_reported() {
        assertThat(run("list", "--limit", "0")).isEqualTo(Kv.USAGE);
        assertThat(run("watch", "a", "--interval", "1")).isEqualTo(Kv.USAGE);
        assertThat(run("get", "a", "--timeout", "0")).isEqualTo(Kv.USAGE);
        assertThat(run("demo", "--writes", "0", "--clients", "0", "--outstanding", "0"))
                .isEqualTo(Kv.USAGE);
        assertThat(err.toString())
                .contains("--limit 0", "--interval 1", "--timeout 0")
                .contains("--writes 0", "--clients 0", "--outstanding 0");
    }

    @Test
    void a_server_needs_either_members_or_join(@TempDir Path directory) {
        String data = directory.toString();
        assertThat(run("server", "--data", data)).isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("--members is missing; use --join");
        assertThat(run("server", "--data", data, "--members", "1=127.0.0.1:7001", "--join", "127.0.0.1:7001"))
                .isEqualTo(Kv.USAGE);
        assertThat(err.toString())
                .contains("are mutually exclusive")
                .contains("--join and --address must be used together");
    }

    @Test
    void a_cluster_needs_an_address_and_no_id(@TempDir Path directory) {
        String data = directory.toString();
        String own = "127.0.0.1:7001";
        assertThat(run("server", "--data", data, "--cluster", own)).isEqualTo(Kv.USAGE);
        assertThat(run("server", "--data", data, "--cluster", own, "--address", own, "--id", "1"))
                .isEqualTo(Kv.USAGE);
        assertThat(err.toString()).contains("--cluster needs --address, and excludes --id");
    }

    @Test
    void a_missing_or_malformed_token_file_is_reported_without_its_content(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("token");
        assertThat(run("get", "a", "--token-file", file.toString())).isEqualTo(Kv.USAGE);
        Files.writeString(file, "hunter2");
        assertThat(run("get", "a", "--token-file", file.toString())).isEqualTo(Kv.USAGE);
        assertThat(err.toString())
                .contains("--token-file " + file + " cannot be read", "--token-file " + file + ": ")
                .doesNotContain("hunter2");
    }

    @Test
    void a_server_reports_all_invalid_options_together(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "no directory");
        int exit = run(
                "server",
                "--id",
                "9",
                "--members",
                "1=127.0.0.1:7001,2=127.0.0.1,1=127.0.0.1:7003,four",
                "--data",
                file.toString(),
                "--bind",
                "nowhere");
        assertThat(exit).isEqualTo(Kv.USAGE);
        assertThat(err.toString())
                .contains("server 9 has an invalid configuration")
                .contains("'four' must look like 1=host:port")
                .contains("'127.0.0.1' must look like host:port")
                .contains("node id 1 is assigned to two members")
                .contains("--id 9 is not among the members")
                .contains("is not a directory")
                .contains("--bind 'nowhere' must look like host:port");
    }
}
