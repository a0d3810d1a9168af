package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the commands choose between a secret, a token and plaintext. */
@Timeout(120)
class CredentialsTest {
    private static final String SECRET = "Vn2xq0e6c8mJ1tYw5uHb7rKd9sAz3fGp4LiNoEQ=";
    private static final String TOKEN = Tls.secret(SECRET).clientToken("billing");

    @TempDir
    private Path files;

    private String file(String name, String text) throws IOException {
        return Files.writeString(files.resolve(name), text).toString();
    }

    private static void isRefused(CommandOutput output, String... texts) {
        assertThat(output.code()).as(output.err()).isEqualTo(2);
        assertThat(output.err()).contains(texts).doesNotContain(SECRET, TOKEN, "hunter2");
    }

    @Test
    void bad_credentials_are_refused_with_their_place_and_without_their_text() throws IOException {
        String at = "--at=localhost:1";
        isRefused(paxos("status", at, "--secret-file", file("short", "hunter2")), "--secret-file", "too short");
        isRefused(paxos("status", at, "--secret-file", file("empty", "\n")), "--secret-file", "is empty");
        isRefused(paxos("status", at, "--secret-file", file("token", TOKEN)), "is a token");
        isRefused(paxos("status", at, "--token-file", file("secret", SECRET)), "--token-file", "paxos token NAME");
        isRefused(paxos("status", at, "--token-file", file("token", TOKEN), "--insecure"), "exclude each other");
        isRefused(paxos("status", at, "--secret-file", SECRET), "--secret-file", "PAXOS_SECRET");
        isRefused(paxos("status", at, "--token-file", TOKEN + "," + TOKEN + "," + TOKEN), "PAXOS_TOKEN");
        isRefused(paxos("status", at, "--plain-too"), "--plain-too needs TLS");
        isRefused(paxos("token", "Billing", "--secret-file", file("secret", SECRET)), "lower-case");
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "it connects to 0.0.0.0, which is not loopback as written")
    void plaintext_leaves_loopback_only_by_choice() throws IOException {
        try (Cluster cluster = new Cluster(1).overTcp().startAll()) {
            String at = "--at=" + cluster.address(1).replace("127.0.0.1", "0.0.0.0");
            assertThat(paxos("members", at, "--insecure", "--timeout=60").code())
                    .isZero();
            isRefused(paxos("members", at), "PAXOS_TOKEN", "--insecure");
            isRefused(paxos("members", at, "--config", file("off", "insecure = false")), "--insecure");
            isRefused(paxos("members", at, "--config", file("empty", "insecure =\ntoken-file =")), "--insecure");
        }
    }

    @Test
    void a_command_with_a_secret_reaches_a_member_without_tls_only_during_a_migration() throws IOException {
        try (Cluster cluster = new Cluster(1).overTcp().startAll()) {
            String at = "--at=" + cluster.address(1);
            String secret = "--secret-file=" + file("secret", SECRET);
            assertThat(paxos("members", at, secret, "--timeout=60").err()).contains("does not use TLS", "--plain-too");
            assertThat(paxos("members", at, secret, "--timeout=60", "--plain-too")
                            .code())
                    .isZero();
        }
    }

    @Test
    void the_command_line_replaces_the_choice_of_the_settings_file() throws IOException {
        try (Cluster cluster = new Cluster(1).overTcp()) {
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tls(Tls.secret(SECRET)));
            String at = "at = " + cluster.startAll().address(1) + "\ntimeout = 60\n";
            String token = file("token", TOKEN);
            assertThat(paxos("members", "--config", file("a", at + "token-file = token"))
                            .code())
                    .isZero();
            assertThat(paxos("members", "--config", file("b", at + "insecure = true"), "--token-file", token)
                            .code())
                    .isZero();
        }
    }

    @Test
    @Tag("slow")
    void the_environment_supplies_the_secret_or_a_token_and_an_empty_variable_is_an_error() {
        try (Cluster cluster = new Cluster(1).overTcp()) {
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tls(Tls.secret(SECRET)));
            String at = "--at=" + cluster.startAll().address(1);
            assertThat(run(Map.of("PAXOS_SECRET", SECRET), "token", "billing").assertCode(0))
                    .contains(TOKEN);
            run(Map.of("PAXOS_SECRET", SECRET), "snapshot", "1", at, "--timeout=60")
                    .assertCode(0);
            assertThat(run(Map.of("PAXOS_SECRET", SECRET, "PAXOS_TOKEN", TOKEN), "snapshot", "1", at, "--timeout=60")
                            .assertCode(1))
                    .contains("client billing may not operate");
            assertThat(run(Map.of("PAXOS_SECRET", ""), "status", at).assertCode(2))
                    .contains("PAXOS_SECRET: the secret is empty");
        }
    }

    private static Launcher.Result run(Map<String, String> variables, String... arguments) {
        return Launcher.java(Paxos.class)
                .options(Launcher.SHORT_RUN)
                .arguments(arguments)
                .environment(environment -> environment.putAll(variables))
                .run();
    }
}
