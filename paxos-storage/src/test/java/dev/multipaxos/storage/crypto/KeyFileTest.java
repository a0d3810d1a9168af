package dev.multipaxos.storage.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a hand-written key file is parsed leniently, and that errors report the line number but never reveal a
 * key.
 */
class KeyFileTest {
    private static final byte[] OLD = bytes(0xFB);
    private static final byte[] NEW = bytes(0x31);
    private static final String OLD_TEXT = Base64.getEncoder().encodeToString(OLD); // contains + and /
    private static final String NEW_TEXT = Base64.getEncoder().encodeToString(NEW);

    private Path file = Path.of("");
    private StorageKeys keys = StorageKeys.file(file);

    private static byte[] bytes(int first) {
        byte[] bytes = new byte[32];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) (first + 11 * i);
        }
        return bytes;
    }

    @BeforeEach
    void choose(@TempDir Path temp) {
        file = temp.resolve("storage keys.txt");
        keys = StorageKeys.file(file);
    }

    private void write(String... lines) throws IOException {
        Files.writeString(file, String.join("\n", lines));
    }

    private byte[] key(String id) throws IOException {
        return Objects.requireNonNull(keys.key(id)).getEncoded();
    }

    @Test
    void the_last_line_specifies_the_key_for_new_files() throws Exception {
        write("2025 " + OLD_TEXT, "2026 " + NEW_TEXT);
        assertThat(keys.current()).isEqualTo("2026");
        assertThat(key("2026")).isEqualTo(NEW);
        assertThat(key("2025")).isEqualTo(OLD);
        assertThat(keys.key("2024")).isNull();
    }

    @Test
    void an_added_key_is_found_without_a_restart() throws Exception {
        write("2025 " + OLD_TEXT);
        assertThat(keys.current()).isEqualTo("2025");
        write("2025 " + OLD_TEXT, "2026 " + NEW_TEXT);
        assertThat(keys.current()).isEqualTo("2026");
    }

    @Test
    void a_byte_order_mark_crlf_comments_and_extra_whitespace_are_accepted() throws Exception {
        write(
                "\uFEFF# keys of the storage\r",
                "\r",
                "  2025 = " + OLD_TEXT + "  \r",
                "\t2026:\u00A0" + HexFormat.of().withUpperCase().formatHex(NEW) + " # since January\r",
                "");
        assertThat(keys.current()).isEqualTo("2026");
        assertThat(key("2025")).isEqualTo(OLD);
        assertThat(key("2026")).isEqualTo(NEW);
    }

    @Test
    void a_key_file_with_quotes_or_concatenated_parts_is_read() throws Exception {
        write(
                "\uFEFF2025=\"" + OLD_TEXT + "\" # old\r",
                "\uFEFF2026: '" + HexFormat.of().formatHex(NEW) + "'\r");
        assertThat(keys.current()).isEqualTo("2026");
        assertThat(key("2025")).isEqualTo(OLD);
        assertThat(key("2026")).isEqualTo(NEW);
    }

    @Test
    void url_safe_base64_without_padding_is_accepted() throws Exception {
        write("a " + Base64.getUrlEncoder().withoutPadding().encodeToString(OLD));
        assertThat(key("a")).isEqualTo(OLD);
    }

    @Test
    void the_word_plain_on_the_last_line_disables_encryption_for_new_files() throws Exception {
        write("2025 " + OLD_TEXT, "Plain");
        assertThat(keys.current()).isNull();
        assertThat(key("2025")).isEqualTo(OLD);
    }

    @Test
    void an_invalid_line_is_reported_by_its_number_without_its_content() throws Exception {
        for (String wrong : Arrays.asList(
                "2026",
                "2026 secret-word",
                "2026 " + NEW_TEXT.substring(8),
                NEW_TEXT,
                "= " + NEW_TEXT,
                "a b*" + NEW_TEXT)) {
            write("2025 " + OLD_TEXT, "", wrong);
            assertThatThrownBy(keys::current)
                    .hasMessageContaining(file + ": line 3 is not a key")
                    .hasMessageContaining("openssl rand -base64 32")
                    .hasMessageNotContainingAny("secret-word", NEW_TEXT.substring(8), OLD_TEXT)
                    .hasNoCause();
        }
    }

    @Test
    void two_keys_with_one_id_are_refused() throws Exception {
        write("2025 " + OLD_TEXT, "2025 " + OLD_TEXT);
        assertThat(key("2025")).isEqualTo(OLD);
        write("2025 " + OLD_TEXT, "2025 " + NEW_TEXT);
        assertThatThrownBy(() -> keys.key("2025"))
                .hasMessageContaining("line 2: an earlier line has a different key with the id '2025'");
    }

    @Test
    void a_missing_empty_unreadable_or_oversized_key_file_is_reported() throws Exception {
        assertThatThrownBy(keys::current).hasMessageContaining(file + ", the key file, does not exist");
        write("# nothing yet");
        assertThatThrownBy(keys::current).hasMessageContaining(file + " has no key");
        Files.write(file, ("2025 " + OLD_TEXT).getBytes(StandardCharsets.UTF_16)); // as PowerShell writes it
        assertThatThrownBy(keys::current).hasMessageContaining("not UTF-8 text");
        StorageKeys directory = StorageKeys.file(Objects.requireNonNull(file.getParent()));
        assertThatThrownBy(directory::current)
                .hasMessageContaining(file.getParent() + ", the key file, cannot be read");
        Files.write(file, new byte[2 * 1024 * 1024]);
        assertThatThrownBy(keys::current).hasMessageContaining("too large");
    }
}
