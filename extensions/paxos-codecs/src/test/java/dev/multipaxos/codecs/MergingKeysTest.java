package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import java.math.BigDecimal;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.annotation.JsonDeserialize;

/** Checks that the JSON codec refuses a map or set that would lose an entry. */
class MergingKeysTest {
    private static final BigDecimal ONE_DIGIT = new BigDecimal("1.0");
    private static final BigDecimal TWO_DIGITS = new BigDecimal("1.00");
    private static final Map<BigDecimal, Integer> MERGING = Map.of(ONE_DIGIT, 1, TWO_DIGITS, 1);
    private static final Map<BigDecimal, Integer> DISTINCT = Map.of(ONE_DIGIT, 1, BigDecimal.TEN, 2);

    record Box<T>(T content) {}

    record Sorting(@JsonDeserialize(as = TreeSet.class) Set<BigDecimal> content) {}

    record Rates(Map<BigDecimal, Integer> rates) {}

    /** Jackson can write this class, but cannot create it. */
    static final class WriteOnly {
        final Map<BigDecimal, Integer> rates;

        WriteOnly(Map<BigDecimal, Integer> rates) {
            this.rates = rates;
        }
    }

    private static final Codec<Box<Object>> OBJECTS = Json.codec(new TypeReference<>() {});

    private static <T> void assertRefused(Codec<T> codec, T command) {
        assertThatThrownBy(() -> codec.encodeExactly(command))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll("of size 2, but would be decoded as one of size 1", "stripTrailingZeros");
    }

    @Test
    void keysThatSortAsEqualAreRefused() {
        assertRefused(Json.codec(Rates.class), new Rates(MERGING));
        assertRefused(OBJECTS, new Box<>(MERGING));
        assertRefused(OBJECTS, new Box<>(new Rates(MERGING)));
    }

    @Test
    void suchKeysAreRefusedInAClassThatIsOnlyWritten() {
        assertRefused(OBJECTS, new Box<>(new WriteOnly(MERGING)));
    }

    @Test
    void elementsThatWouldMergeAreRefused() {
        assertRefused(Json.codec(Sorting.class), new Sorting(MERGING.keySet()));
        assertRefused(Json.codec(new TypeReference<Box<Set<Number>>>() {}), new Box<>(Set.of(1, 1L)));
    }

    @Test
    void keysAndElementsThatStayApartAreAccepted() {
        Codec<Rates> rates = Json.codec(Rates.class);
        assertThat(rates.decode(rates.encodeExactly(new Rates(DISTINCT))).rates())
                .isEqualTo(DISTINCT);
        Codec<Set<BigDecimal>> sets = Json.codec(new TypeReference<>() {});
        assertThat(sets.decode(sets.encodeExactly(MERGING.keySet()))).isEqualTo(MERGING.keySet());
        Codec<SortedSet<BigDecimal>> sorted = Json.codec(new TypeReference<>() {});
        assertThat(sorted.decode(sorted.encodeExactly(new TreeSet<>(DISTINCT.keySet()))))
                .hasSize(2);
        assertThat(OBJECTS.encodeExactly(new Box<>(new WriteOnly(DISTINCT))).toUtf8())
                .isEqualTo("{\"content\":{\"rates\":{\"1.0\":1,\"10\":2}}}");
    }
}
