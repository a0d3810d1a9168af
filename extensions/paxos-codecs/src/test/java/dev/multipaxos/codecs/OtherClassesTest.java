package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Proposes values in fields that do not declare their class, so that they are decoded in another class. */
@SuppressWarnings({"NullAway", "UnusedVariable"}) // The commands contain nulls, and Jackson reads their fields.
class OtherClassesTest {
    private static final Codec<Update> UPDATES = Json.codec(Update.class);
    private static final Codec<Document> DOCUMENTS = Json.codec(Document.class);
    private static final BigDecimal MANY_DIGITS = new BigDecimal("12345678901234567.89");

    record Update(Map<String, Object> fields) {}

    record Document(JsonNode tree) {}

    record Delete(Collection<Long> ids) {}

    record Line(long count, BigDecimal price, Object note) {}

    /** Has no constructor that Jackson can call. */
    static final class Price {
        final BigDecimal amount;
        final String currency;

        Price(BigDecimal amount, String currency) {
            this.amount = amount;
            this.currency = currency;
        }
    }

    static class Booking {
        long cents;
    }

    static final class Refund extends Booking {}

    record Book(Booking booking) {}

    sealed interface Movement {}

    record Deposit(long cents) implements Movement {}

    record Withdrawal(long cents) implements Movement {}

    static final class Note {
        Optional<String> text;

        void setText(Optional<String> text) {
            this.text = text.isPresent() ? text : null;
        }
    }

    static Stream<Object> preserved() {
        return Stream.of(
                42L,
                (short) 42,
                0.1f,
                Double.NaN,
                'c',
                BigInteger.TEN,
                new BigDecimal("19.99"),
                new BigDecimal("0.00001"),
                new BigDecimal("1E+3"),
                new UUID(1, 2),
                Instant.ofEpochSecond(1, 1),
                new Timestamp(1_001),
                ZoneId.of("Europe/Paris"),
                DayOfWeek.MONDAY,
                Bytes.utf8("abc"),
                Optional.of(42L),
                Optional.empty(),
                List.of(new byte[] {1, 2}, new long[] {1, 2}, new UUID[] {new UUID(1, 2)}),
                Set.of(2L, 10L, "a"),
                Set.of(new BigDecimal("1E+3"), new BigDecimal("12")),
                Set.of(object().put("z", 1).put("a", 2L), object().put("z", 2).put("a", 1L)),
                Map.of(2L, 1L, 10L, 2L),
                Map.entry("a", 42L),
                Map.of(LocalDateTime.of(2020, 1, 1, 10, 0), true),
                new Line(1, new BigDecimal("0.00001"), 42L),
                new Price(new BigDecimal("19.99"), "EUR"),
                object().put("id", 42L).putNull("none"));
    }

    static Stream<Object> changed() {
        Timestamp nanos = Timestamp.from(Instant.ofEpochSecond(1, 1));
        return Stream.of(
                MANY_DIGITS,
                new BigDecimal("19.90"),
                new BigDecimal("1E+400"),
                nanos,
                Optional.of(nanos),
                Set.of(MANY_DIGITS),
                Map.of(nanos, 1),
                List.of(new BigDecimal[] {MANY_DIGITS}, 1),
                new Line(1, MANY_DIGITS, null),
                new Line(1, BigDecimal.ONE, nanos),
                new Price(MANY_DIGITS, "EUR"),
                new Book(new Refund()),
                List.of(new Deposit(5), new Withdrawal(5)),
                BitSet.valueOf(new long[] {5}),
                object().put("balance", MANY_DIGITS),
                new TreeSet<String>(Comparator.reverseOrder()));
    }

    private static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    private static <T> void assertAccepted(Codec<T> codec, T command) {
        assertThat(codec.encodeExactly(command)).isEqualTo(codec.encode(command));
    }

    private static <T> void assertRefused(Codec<T> codec, T command, String message) {
        assertThatThrownBy(() -> codec.encodeExactly(command))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @MethodSource("preserved")
    void aValueWhoseContentSurvivesIsAccepted(Object value) {
        assertAccepted(UPDATES, new Update(Map.of("a", value)));
        assertAccepted(DOCUMENTS, new Document(object().putPOJO("a", value)));
    }

    @ParameterizedTest
    @MethodSource("changed")
    void aValueThatLosesContentIsRefused(Object value) {
        assertRefused(UPDATES, new Update(Map.of("a", value)), "Update.fields[a]");
        assertRefused(DOCUMENTS, new Document(object().putPOJO("a", value)), "Document.tree[a]");
    }

    @Test
    void anIteratorIsRefusedAndNotProposedEmpty() {
        assertRefused(UPDATES, new Update(Map.of("ids", List.of(1, 2).iterator())), "can be read only once");
    }

    @Test
    void aTreeMayHaveOtherKindsOfNodes() {
        ObjectNode tree = object().put("id", 42L).put("ratio", 0.1f).put("bytes", new byte[] {1});
        assertAccepted(DOCUMENTS, new Document(tree));
        assertRefused(
                DOCUMENTS,
                new Document(tree.put("balance", MANY_DIGITS)),
                "Document.tree[balance] is BigDecimal 12345678901234567.89, but would be decoded as Double");
    }

    @Test
    void aSetInACollectionBecomesASortedList() {
        Codec<Delete> codec = Json.codec(Delete.class);
        Delete command = new Delete(Map.of(3L, "c", 1L, "a", 2L, "b").keySet());
        assertThat(codec.decode(codec.encodeExactly(command)).ids()).containsExactly(1L, 2L, 3L);
    }

    @Test
    void aSubclassThatWouldBecomeItsParentIsRefused() {
        assertRefused(Json.codec(Book.class), new Book(new Refund()), "Book.booking is a value of type Refund");
    }

    @Test
    void aNullIsNotExchangedWithAnEmptyValueOfTheDeclaredType() {
        assertThatThrownBy(() -> Json.codec(JsonNode[].class).encodeExactly(new JsonNode[] {null}))
                .hasMessageContaining("[0] is null");
        Note note = new Note();
        note.text = Optional.empty();
        assertRefused(Json.codec(Note.class), note, "Note.text");
        assertAccepted(UPDATES, new Update(Map.of("a", Arrays.asList(1L, null))));
    }
}
