package dev.multipaxos.sql.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.transfer.ScriptReader.Item;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScriptReaderTest {
    private static final String SCRIPT = """
            -- It's a comment;
            .headers on
            CREATE TABLE "a;"([b;] /* c; */, `d;`);;
            # another comment
            CREATE TRIGGER t AFTER INSERT ON a BEGIN
              SELECT CASE 1 WHEN 1 THEN 2 END;
            END; SELECT 'é''😀;
            GO
            .x'
            GO
            SELECT 1
            .5 -- no semicolon""";

    private static List<String> items(byte[] script) throws IOException {
        ScriptReader reader = new ScriptReader("test", new ByteArrayInputStream(script), continues -> {});
        List<String> items = new ArrayList<>();
        for (Item item = reader.next(); item != null; item = reader.next()) {
            items.add(item.line()
                    + (item.isCommand() ? " command " : " ")
                    + item.text().strip());
        }
        return items;
    }

    @Test
    void a_script_is_split_into_statements_and_commands_with_their_lines() throws IOException {
        assertThat(items(SCRIPT.getBytes(UTF_8)))
                .containsExactly(
                        "2 command .headers on",
                        "3 CREATE TABLE \"a;\"([b;] /* c; */, `d;`)",
                        "5 CREATE TRIGGER t AFTER INSERT ON a BEGIN\n  SELECT CASE 1 WHEN 1 THEN 2 END;\nEND",
                        "7 SELECT 'é''😀;\nGO\n.x'",
                        "11 SELECT 1\n.5 -- no semicolon");
    }

    @Test
    void byte_order_marks_and_line_ends_do_not_change_the_statements() throws IOException {
        for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
            assertThat(items(("\uFEFF" + SCRIPT.replace("\n", "\r\n")).getBytes(charset)))
                    .as(charset.name())
                    .isEqualTo(items(SCRIPT.getBytes(UTF_8)));
        }
        assertThat(items("-- comment\rSELECT '\r';\rSELECT 2".getBytes(UTF_8)))
                .containsExactly("2 SELECT '\r'", "4 SELECT 2");
    }

    @Test
    void latin_1_is_accepted_in_comments_and_refused_elsewhere() throws IOException {
        assertThat(items("-- café\nSELECT 1; /* é */".getBytes(ISO_8859_1))).containsExactly("2 SELECT 1");
        assertThatThrownBy(() -> items("SELECT 'café';".getBytes(ISO_8859_1))).hasMessageContaining("Latin-1");
    }

    @Test
    void a_file_that_is_not_a_complete_script_is_refused_with_the_cause() {
        assertThatThrownBy(() -> items("SELECT 1;".getBytes(UTF_16LE))).hasMessageContaining("UTF-16 without");
        assertThatThrownBy(() -> items("SQLite format 3\0".getBytes(UTF_8))).hasMessageContaining("import it");
        assertThatThrownBy(() -> items("SELECT 'a;\nSELECT 2;".getBytes(UTF_8))).hasMessageContaining("never closed");
    }

    @Test
    void the_statements_of_an_endless_line_are_returned_as_they_arrive() throws IOException {
        byte[] statement = "SELECT 1;".getBytes(UTF_8);
        int[] read = {0};
        InputStream endless = new InputStream() {
            @Override
            public int read() {
                return statement[read[0]++ % statement.length];
            }

            @Override
            public int read(byte[] into, int offset, int length) {
                into[offset] = (byte) read();
                return 1;
            }
        };
        ScriptReader reader = new ScriptReader("endless", endless, continues -> {});
        for (int i = 0; i < 1_000; i++) {
            assertThat(reader.next()).isEqualTo(new Item("SELECT 1", 1, false));
        }
        assertThat(read[0]).isLessThan(1_010 * statement.length);
    }
}
