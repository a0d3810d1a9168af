package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import org.junit.jupiter.api.Test;

class CommandTextTest {

    private static String text(Bytes payload, int charsMax) {
        return CommandText.of(new Command(Command.Kind.APPLY, 7, 3, 1, payload), charsMax);
    }

    @Test
    void json_is_shown_as_it_is() {
        assertThat(text(Bytes.utf8("..{\"guest\":\"Zoë\"}").slice(2, 16), 100))
                .isEqualTo("session 7, command 3 (16 bytes '{\"guest\":\"Zoë\"}')");
    }

    @Test
    void text_cannot_end_its_quotes_start_a_line_or_control_a_terminal() {
        String controls = Character.toString(0x9b) + Character.toString(0x202e);
        assertThat(text(Bytes.utf8("a'\\\n" + controls), 100)).endsWith(" 'a\\'\\\\\\u000a\\u009b\\u202e')");
    }

    @Test
    void numbers_and_invalid_utf8_are_shown_in_hexadecimal() {
        assertThat(text(Codec.int64().encode(65L), 100)).endsWith("(8 bytes [0000000000000041])");
        assertThat(text(Bytes.wrap(new byte[] {'a', (byte) 0xc3}), 100)).endsWith("(2 bytes [61c3])");
    }

    @Test
    void a_long_payload_is_cut_off_between_characters() {
        assertThat(text(Bytes.utf8("a😀b"), 2)).endsWith("(6 bytes 'a😀'…)");
        assertThat(text(Bytes.utf8("a😀"), 2)).endsWith("(5 bytes 'a😀')");
        assertThat(text(Bytes.wrap(new byte[] {1, 2, 3}), 4)).endsWith("(3 bytes [0102…])");
    }
}
