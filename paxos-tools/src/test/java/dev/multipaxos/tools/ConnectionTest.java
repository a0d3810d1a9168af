package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how connection options and settings files are parsed, and how errors in them are reported. */
class ConnectionTest {

    private static final Set<String> NAMES = Set.of("at", "key-store");

    @TempDir
    private Path directory;

    private Path file(String text) throws IOException {
        return Files.writeString(directory.resolve("settings"), text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"~", "~ann/data", "${HOME}/data", "$HOME/data", "%DATA%", "\"/var/data\"", "'data'"})
    void shell_syntax_in_a_path_is_refused_unless_the_path_holds_data(String typed) throws IOException {
        assumeFalse(OS.WINDOWS.isCurrentOs() && typed.contains("\""), "Windows has no such file names");
        Setting setting = new Setting(typed, "--to", directory);
        assertThatThrownBy(setting::path).hasMessageStartingWith("--to: '" + typed + "' is not a usable path");

        Path literal = Files.createDirectories(directory.resolve(typed));
        Files.createFile(literal.resolve("first.backup"));
        assertThat(setting.path()).isEqualTo(literal);
        assertThat(new Setting(typed + "/.next", "--to", directory).path().getFileName())
                .hasToString(".next");
    }

    @Test
    void a_settings_file_may_have_a_bom_comments_and_varied_spelling() throws IOException {
        Path file = file(
                "\uFEFF\r\n# at = nobody\r\n! this neither\r\n  --AT  =  'db1:7001, db2:7001' \r\nKey_Store: C:\\certs\\a.p12\r\n");
        Map<String, Setting> read = SettingsFile.read(file, NAMES);
        assertThat(read)
                .containsOnly(
                        Map.entry("at", new Setting("db1:7001, db2:7001", file + ", line 4, at", directory)),
                        Map.entry(
                                "key-store", new Setting("C:\\certs\\a.p12", file + ", line 5, key-store", directory)));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "att = a:1 | line 1: unknown setting 'att'; the valid settings are at, key-store",
                "at a:1 | line 1: 'at a:1' is not a setting: write name = value",
                "%nat = \"a:1 # open | line 2: the value \"a:1 has no closing quote",
                "at = a:1%n%nat = b:1 | line 3, at was already set in",
            })
    void an_error_in_a_settings_file_is_reported_with_its_line(String text, String message) throws IOException {
        Path file = file(String.format(text));
        assertThatThrownBy(() -> SettingsFile.read(file, NAMES)).hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "a.p12  # it's ours | a.p12",
                "a.p12\t# | a.p12",
                "a#1.p12 | a#1.p12",
                "\"a #1.p12\" # \"ours\" | a #1.p12",
                "'a b.p12'# ours | a b.p12",
                "\u00A0“a.p12” | a.p12",
            })
    void a_value_excludes_its_surrounding_quotes_and_a_trailing_comment(String written, String value)
            throws IOException {
        Path file = Files.writeString(
                directory.resolve("settings"), "\uFEFFat = # none\r\nkey-store = " + written + "\r\n");
        assertThat(SettingsFile.read(file, NAMES).values()).map(Setting::value).containsExactly(value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"at = db1 ; ours", "key-store = a.p12 ; ours\nat = db1:1\npassword-file = settings"})
    void an_invalid_value_is_reported_with_its_line(String text) throws IOException {
        CommandOutput result = paxos("members", "--config", file(text).toString());
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("settings, line 1");
    }

    /** Each command has a timeout of one hour, so the test times out if a command waits instead of failing. */
    @ParameterizedTest
    @Timeout(120)
    @ValueSource(
            strings = {
                "status",
                "safe-to-stop",
                "members",
                "members add 4",
                "transfer",
                "snapshot 1",
                "backup",
                "backup --follow"
            })
    void a_command_fails_immediately_when_every_connection_is_refused(String command) throws IOException {
        List<String> dead = Ports.freeAddresses(2);
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.addAll(List.of("--at", String.join(",", dead), "--timeout", "1h"));
        if (command.startsWith("backup")) {
            words.addAll(List.of("--to", directory.resolve("backup").toString()));
        }
        CommandOutput result = paxos(words.toArray(String[]::new));
        assertThat(result.code()).isEqualTo(3);
        assertThat(result.err()).contains(dead);
    }

    @Test
    void a_settings_file_that_is_missing_or_not_utf8_is_reported() throws IOException {
        Path file = Files.write(directory.resolve("latin"), "# für uns".getBytes(ISO_8859_1));
        assertThatThrownBy(() -> SettingsFile.read(file, NAMES)).hasMessageContaining("is not UTF-8 text");
        CommandOutput result =
                paxos("members", "--config", directory.resolve("nowhere").toString());
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("cannot be read: no such file or directory: ", "nowhere");
    }

    @Test
    void paths_are_resolved_against_the_settings_file_or_the_home_directory() {
        assertThat(new Setting("tls/a.pem", "", directory).path()).isEqualTo(directory.resolve("tls/a.pem"));
        assertThat(new Setting("~/a.pem", "", directory).path())
                .isEqualTo(Path.of(System.getProperty("user.home"), "a.pem"));
        Path absolute = Path.of("/etc/a.pem").toAbsolutePath();
        assertThat(new Setting(absolute.toString(), "", directory).path()).isEqualTo(absolute);
    }

    @ParameterizedTest
    @CsvSource({"10, 10000", "10s, 10000", "' 1.5 S ', 1500", "250ms, 250", "2 min, 120000", "24h, 86400000"})
    void a_duration_has_a_unit_or_is_in_seconds(String text, long millis) {
        assertThat(Setting.ofOption("--timeout", text).duration()).isEqualTo(Duration.ofMillis(millis));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0", "-1", "ten", "10x", "25h", "1e9", "0.0001"})
    void an_invalid_duration_is_rejected_with_examples(String text) {
        assertThatThrownBy(() -> Setting.ofOption("--timeout", text).duration())
                .hasMessageStartingWith("--timeout: '" + text + "' is not a duration")
                .hasMessageContaining("500ms");
    }

    @Test
    void a_missing_connection_setting_is_named_in_the_error() {
        assertThat(paxos("members").err()).contains("--at HOST:PORT");
        assertThat(paxos("members", "--at", "db1").err()).contains("'db1' has no port");
        assertThat(paxos("members", "--at", "db1:7001", "--key", "a.key").err())
                .contains("--key is given, but certificate is not");
        assertThat(paxos("members", "--at", "db1:7001", "--key-store", "a.p12").err())
                .contains("--key-store is given, but password-file is not");
        String nowhere = directory.resolve("a.pem").toString();
        CommandOutput result =
                paxos("members", "--at", "db1:7001", "--certificate", nowhere, "--key", nowhere, "--trust", nowhere);
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains(nowhere, "cannot be read");
    }

    @Test
    void an_unknown_command_or_option_gets_a_suggestion() {
        CommandOutput result = paxos("membres", "--at", "db1:7001");
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("'membres'", "do you mean members? See 'paxos --help'");
        assertThat(paxos("members", "--jsn").err()).contains("do you mean --json?");
        assertThat(paxos().err()).contains("specify a command: ", "members", "verify");
    }
}
