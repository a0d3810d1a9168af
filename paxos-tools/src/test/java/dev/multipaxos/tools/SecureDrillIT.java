package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.io.CleanupMode.ON_SUCCESS;

import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.PersistentDirectory;
import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/guide/tls.md} with real processes and the packaged command. The shell commands and the steps of
 * the rotation are read from that page. A hosts file maps the page's machines to addresses in 127.0.0.0/8. The library
 * judges an address as it is written, so the members are not local. A failed run keeps its directory with the logs.
 */
@Tag("extended")
@Timeout(1200)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several addresses in 127.0.0.0/8, and signals")
class SecureDrillIT {
    private static final Path PAGE = Path.of("..", "docs", "guide", "tls.md");
    private static final List<String> HOSTS = List.of("db1", "db2", "db3");
    private static final List<String> ADDRESSES =
            HOSTS.stream().map(host -> host + ":7001").toList();
    private static final String SECRET = "PAXOS_SECRET";
    private static final String TOKEN = "PAXOS_TOKEN";
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int TERMINATED = 128 + 15; // the exit code after SIGTERM

    private final Map<String, ChildProcess> members = new HashMap<>();
    private final List<ChildProcess> clients = new ArrayList<>(); // the last one is the load
    private final Set<String> credentials = new HashSet<>();

    @TempDir(factory = PersistentDirectory.class, cleanup = ON_SUCCESS)
    private Path directory;

    private GuideShell shell;

    @BeforeEach
    void prepareMachines() throws IOException {
        PersistentDirectory.assumeAvailable();
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is not installed");
        int unique = Ports.free(1)[0]; // The page fixes the port, so concurrent drills need different addresses.
        String network = "127." + unique / 256 + "." + unique % 256 + ".";
        List<String> lines = HOSTS.stream()
                .map(host -> network + (HOSTS.indexOf(host) + 1) + " " + host)
                .toList();
        shell = new GuideShell(directory, Files.write(directory.resolve("hosts"), lines));
    }

    @AfterEach
    void stopProcesses() {
        clients.forEach(ChildProcess::close);
        members.values().forEach(ChildProcess::close);
    }

    @Test
    void the_guide_founds_a_cluster_and_rotates_its_secret_and_members_without_volumes_wait() throws IOException {
        List<String> blocks = matches("Start a cluster with a secret", "(?s)```sh\n(.*?)```").stream()
                .map(block -> block.group(1))
                .toList();
        assertThat(blocks).as("the commands for the secret, init and a token").hasSize(3);
        String createSecret = blocks.get(0);
        String init = blocks.get(1);

        report("three new members wait");
        String oldSecret = credential(SECRET, Map.of(), createSecret);
        Map<String, String> operator = Map.of(SECRET, oldSecret);
        String oldToken = credential(TOKEN, operator, blocks.get(2));
        HOSTS.forEach(host -> startMember(host, oldSecret));
        assertThatMembersWait();

        report("init needs more than a client's token");
        assertThat(shell.run(Map.of(), init).assertCode(2)).contains("needs TLS");
        assertThat(shell.run(Map.of(TOKEN, oldToken), init).assertCode(1)).contains("billing");
        assertThatMembersWait();
        assertThat(shell.run(operator, init).assertCode(0)).contains("created the cluster");
        replaceClient(oldToken);
        assertThat(shell.run(operator, init).assertCode(0)).contains("nothing was changed");

        String newSecret = credential(SECRET, Map.of(), createSecret);
        String newToken = rotate(oldSecret, newSecret);
        stopClient(clients.getLast());

        report("the old token and the old secret are refused");
        try (ChildProcess refused = client(oldToken, Duration.ofSeconds(10)).start()) {
            refused.closeInput();
            assertThat(refused.awaitExit()).isEqualTo(1);
            assertThat(refused.output()).contains("secret").doesNotContain("acknowledged");
        }
        assertThat(shell.run(operator, "paxos status --at db1:7001 --timeout 10s")
                        .assertCode(3))
                .contains("secret");

        report("all members restart without their volumes, and wait");
        members.values().forEach(ChildProcess::kill);
        for (String host : HOSTS) {
            Files.move(directory.resolve(host), directory.resolve(host + "-unmounted"));
            startMember(host, newSecret);
        }
        assertThatMembersWait();

        report("with their volumes, they continue");
        members.values().forEach(ChildProcess::kill);
        for (String host : HOSTS) {
            Files.move(directory.resolve(host), directory.resolve(host + "-empty"));
            Files.move(directory.resolve(host + "-unmounted"), directory.resolve(host));
            startMember(host, newSecret);
        }
        replaceClient(newToken);
        stopClient(clients.getLast());

        List<Long> values = clients.stream()
                .flatMap(client -> acknowledged(client).stream())
                .sorted()
                .toList();
        assertThat(values)
                .as("a lost write repeats a value, and a write that is applied twice skips one")
                .isEqualTo(LongStream.rangeClosed(1, values.size()).boxed().toList());
        assertThatLogsHaveNoCredentials();
        report("OK: " + values.size() + " writes and as many reads, and no failed call");
    }

    /** Performs the steps of the page's table under load, and returns the clients' last token. */
    private String rotate(String oldSecret, String newSecret) throws IOException {
        List<MatchResult> steps = matches("Rotate the secret", "(?m)^\\| (\\d+) \\| (.*) \\| `(.*)` \\|$");
        Map<String, String> variables = Map.of("OLD", oldSecret, "NEW", newSecret);
        String secret = oldSecret;
        String token = "";
        for (MatchResult step : steps) {
            report("step " + step.group(1) + " restarts " + step.group(2) + " with " + step.group(3));
            switch (step.group(2)) {
                case "the members" -> {
                    secret = credential(SECRET, variables, step.group(3));
                    restartMembersInTurn(secret);
                }
                case "the clients" -> {
                    token = credential(TOKEN, variables, step.group(3));
                    replaceClient(token);
                }
                default -> throw new AssertionError("an unknown step: " + step.group());
            }
        }
        assertThat(secret).isEqualTo(newSecret).isNotEqualTo(oldSecret);
        return token;
    }

    private void restartMembersInTurn(String secret) {
        for (String host : HOSTS) {
            awaitSafeToStop(secret);
            assertThat(member(host).terminate()).isEqualTo(TERMINATED);
            startMember(host, secret);
            awaitProgress();
        }
        awaitSafeToStop(secret);
    }

    private void awaitSafeToStop(String secret) {
        String command = "paxos safe-to-stop --at " + String.join(",", ADDRESSES);
        clients.getLast()
                .await(command, () -> shell.run(Map.of(SECRET, secret), command).code() == 0);
    }

    private ChildProcess member(String host) {
        return Objects.requireNonNull(members.get(host));
    }

    private void startMember(String host, String secret) {
        Launcher member = java(SecureMember.class)
                .arguments(host, ADDRESSES.get(HOSTS.indexOf(host)))
                .arguments(ADDRESSES)
                .log(directory.resolve(host + ".log"));
        members.put(host, shell.with(Map.of(SECRET, secret), member).start());
        member(host).awaitOutput("the member has started");
    }

    /** A member asks for {@code init} only after the checks on which a local member would have bootstrapped. */
    private void assertThatMembersWait() {
        members.values().forEach(member -> member.awaitOutput("all listed directories are empty.*paxos init"));
        for (String host : HOSTS) {
            member(host).assertAlive();
            assertThat(directory.resolve(host).toFile().list()).containsExactly("LOCK");
        }
    }

    /** Starts a client before it stops the previous one, so that the load does not pause. */
    private void replaceClient(String token) {
        clients.add(client(token, PATIENCE)
                .log(directory.resolve("client-" + clients.size() + ".log"))
                .start());
        awaitProgress();
        clients.subList(0, clients.size() - 1).forEach(SecureDrillIT::stopClient);
    }

    private Launcher client(String token, Duration deadline) {
        return shell.with(
                Map.of(TOKEN, token),
                java(SecureClient.class).options("-Ddeadline=" + deadline).arguments(ADDRESSES));
    }

    private static void stopClient(ChildProcess client) {
        client.closeInput();
        new Launcher.Result(client.awaitExit(), client.output()).assertCode(0);
    }

    private void awaitProgress() {
        ChildProcess load = clients.getLast();
        int before = acknowledged(load).size();
        load.await("more writes", () -> acknowledged(load).size() > before + 1);
    }

    private static List<Long> acknowledged(ChildProcess client) {
        return Pattern.compile("acknowledged (\\d+)\n")
                .matcher(client.output())
                .results()
                .map(line -> Long.valueOf(line.group(1)))
                .toList();
    }

    private String credential(String name, Map<String, String> variables, String script) throws IOException {
        String value = shell.valueOf(name, variables, script);
        credentials.addAll(List.of(value.split("[,\n]")));
        return value;
    }

    private void assertThatLogsHaveNoCredentials() throws IOException {
        for (String host : HOSTS) {
            assertThat(Files.readString(directory.resolve(host + ".log"))).doesNotContain(credentials);
        }
        clients.forEach(client -> assertThat(client.output()).doesNotContain(credentials));
    }

    private static Launcher java(Class<?> main) {
        return Launcher.java(main)
                .options(
                        "-Xmx256m",
                        "--enable-native-access=ALL-UNNAMED",
                        "-Dlogback.configurationFile=drill-logback.xml")
                .timeout(PATIENCE.multipliedBy(2));
    }

    private static List<MatchResult> matches(String heading, String regex) throws IOException {
        String page = Files.readString(PAGE);
        assertThat(page).contains("\n## " + heading + "\n");
        String section = page.split("\n## " + heading + "\n", 2)[1].split("\n## ", 2)[0];
        return Pattern.compile(regex).matcher(section).results().toList();
    }

    private static void report(String step) {
        IO.println("== " + step);
    }
}
