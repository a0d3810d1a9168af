package dev.multipaxos.sql.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Scripts are split into statements at the same positions as in SQLite. */
class SqlTextTest {

    @Test
    void a_script_is_split_only_at_semicolons_that_end_statements() {
        assertThat(
                        SqlText.statements(
                                "\uFEFF CREATE TABLE \"a;b\"(c TEXT DEFAULT ';''' /* ; */); -- one; two\r\n;;DROP TABLE [x;y] ;"))
                .extracting(SqlText::text)
                .containsExactly("CREATE TABLE \"a;b\"(c TEXT DEFAULT ';''' /* ; */)", "DROP TABLE [x;y]");
        assertThat(SqlText.statements(" ; -- nothing\n/* at all")).isEmpty();
    }

    @Test
    void case_comments_and_whitespace_do_not_affect_how_a_statement_is_recognized() {
        assertThat(SqlText.statements("Select  1 -- why\n + 'a''b'").get(0).normal())
                .isEqualTo(SqlText.statements("Select 1+'a''b';").get(0).normal());
        assertThat(SqlText.statements("/**/ sElEcT 1").get(0).verb()).isEqualTo("SELECT");
        assertThat(SqlText.statements("größe äöü").get(0).tokens()).hasSize(2);
    }

    @Test
    void a_statement_without_its_values_has_no_literal_comment_or_line_break() {
        assertThat(
                        SqlText.withoutValues(
                                "UPDATE \"card\" /* of Ada */ SET pin = 4711,\n[a\u0085b] = x'00ff', c = \"Ada\" WHERE d IN ('a''b', .5)"))
                .isEqualTo("UPDATE \"card\" SET pin = ?, \"a b\" = x?, c = ? WHERE d IN (?, .?)");
        assertThat(SqlText.withoutValues("SELECT '" + "secret".repeat(1_000) + "'"))
                .isEqualTo("SELECT ?");
    }

    @Test
    void an_unterminated_quote_extends_to_the_end_of_the_script() {
        assertThat(SqlText.statements("SELECT 'a; b").get(0).tokens()).hasSize(2);
        assertThat(SqlText.statements("SELECT [a; b").get(0).tokens()).hasSize(2);
        assertThat(SqlText.statements("SELECT \"").get(0).tokens()).hasSize(2);
    }
}
