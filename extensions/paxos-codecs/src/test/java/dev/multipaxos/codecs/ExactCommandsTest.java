package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

@SuppressWarnings({"NullAway", "NullOptional", "UnusedVariable"}) // The commands contain nulls, and Jackson reads them.
class ExactCommandsTest {
    static final class Put {
        Integer ttlSeconds = 60;
        Optional<String> initiallyEmpty = Optional.empty();
        Optional<String> initiallyNull;
    }

    record Update(Map<String, Object> fields) {}

    record Tagged(String id, Optional<String> tag) {}

    record Required(@JsonProperty(required = true) Optional<String> tag) {}

    record Upload(Bytes content) {}

    record Amount(BigDecimal value) {}

    record Tables(HashSet<DayOfWeek> days, HashMap<DayOfWeek, Long> hours, HashSet<String> names) {}

    static class Parent {
        private int count;

        void count() {
            count++;
        }
    }

    static final class Shadowing extends Parent {
        int count;
    }

    @SuppressWarnings("serial")
    static final class Route extends ArrayList<String> {
        String owner;
    }

    @JsonIgnoreProperties("listed")
    static final class Cached {
        transient int hash;

        @JsonIgnore
        int annotated;

        int listed;
        int byGetter;

        @JsonIgnore
        int getByGetter() {
            return byGetter;
        }
    }

    static final class Order {
        @JsonManagedReference
        List<Line> lines = new ArrayList<>();
    }

    static final class Line {
        @JsonBackReference
        Order order;

        int count;
    }

    static final class Name {
        @JsonValue
        final String text;

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        Name(String text) {
            this.text = text;
        }
    }

    record Document(Set<Name> names, JsonNode tree) {}

    record Box<T>(T content) {}

    @SuppressWarnings("serial")
    static final class Hours extends HashMap<DayOfWeek, Long> {}

    static final class Shift {
        DayOfWeek day;

        Shift() {}

        Shift(DayOfWeek day) {
            this.day = day;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Shift shift && shift.day == day;
        }

        @Override
        public int hashCode() {
            return day.hashCode();
        }
    }

    record Rank(int value) implements Comparable<Rank> {
        @Override
        public int compareTo(Rank other) {
            return Integer.compare(value, other.value);
        }
    }

    static final class RandomDefault {
        @Since(2)
        UUID id = UUID.randomUUID();
    }

    static final class FixedDefaults {
        UUID id = UUID.randomUUID();

        @Since(2)
        int[] limits = {1};

        @Since(2)
        Parent parent = new Parent();
    }

    private static <T> void assertAccepted(TypeReference<Box<T>> type, T content) {
        Codec<Box<T>> codec = Json.codec(type);
        assertThat(codec.decode(codec.encodeExactly(new Box<>(content))).content())
                .isEqualTo(content);
    }

    private static <T> void assertContentRefused(TypeReference<Box<T>> type, T content, String message) {
        assertThatThrownBy(() -> Json.codec(type).encodeExactly(new Box<>(content)))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll("Box.content", message)
                .hasMessageNotContaining("disabl");
    }

    @SuppressWarnings("unchecked")
    private static <T> Codec<T> codecOf(T value) {
        return Json.codec((Class<T>) value.getClass());
    }

    private static <T> String command(T value) {
        return codecOf(value).encodeExactly(value).toUtf8().replace('"', '\'');
    }

    private static void assertRefused(Object value, String message) {
        assertThatThrownBy(() -> command(value))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining(message);
    }

    @Test
    void aRefusalNamesTheFieldAndBothValues() {
        Put put = new Put();
        put.ttlSeconds = null;
        assertRefused(put, "Put.ttlSeconds is null, but would be decoded as Integer 60");
        assertRefused(
                new Update(Map.of("balance", new BigDecimal("0.10"))),
                "Update.fields[balance] is BigDecimal 0.10, but would be decoded as Double 0.1");
        assertRefused(new Tagged("a", null), "Tagged.tag is null");
    }

    @Test
    void fieldsThatJacksonOverlooksAreRefused() {
        Shadowing shadowing = new Shadowing();
        shadowing.count();
        assertRefused(shadowing, "Shadowing.count");
        Route route = new Route();
        route.owner = "me";
        assertRefused(route, "Route.owner");
    }

    @Test
    void fieldsThatTheApplicationExcludesAreNotCompared() {
        Cached cached = new Cached();
        cached.hash = 1;
        cached.annotated = 2;
        cached.listed = 3;
        cached.byGetter = 4;
        assertThat(command(cached)).isEqualTo("{}");
    }

    @Test
    void cyclesTreesAndObjectsWithoutEqualsAreAccepted() {
        Order order = new Order();
        order.lines.add(new Line());
        order.lines.get(0).order = order;
        assertThat(command(order)).isEqualTo("{'lines':[{'count':0}]}");
        JsonNode tree = JsonNodeFactory.instance.objectNode().put("a", 1);
        assertThat(command(new Document(Set.of(new Name("y"), new Name("x")), tree)))
                .isEqualTo("{'names':['x','y'],'tree':{'a':1}}");
    }

    @Test
    void anEmptyOptionalIsOmittedUnlessDecodingNeedsIt() {
        assertThat(command(new Tagged("a", Optional.empty()))).isEqualTo("{'id':'a'}");
        assertThat(command(new Required(Optional.empty()))).isEqualTo("{'tag':null}");
        Put put = new Put();
        put.initiallyNull = Optional.empty();
        assertThat(command(put)).isEqualTo("{'initiallyNull':null,'ttlSeconds':60}");
    }

    /** Members of different library versions compare the bytes of results, and replay the same commands. */
    @Test
    void resultsAndStoredCommandsKeepTheirFormat() {
        Tagged tagged = new Tagged("a", Optional.empty());
        assertThat(codecOf(tagged).encode(tagged).toUtf8()).isEqualTo("{\"id\":\"a\",\"tag\":null}");
        Update rounded = new Update(Map.of("a", new BigDecimal("0.10")));
        Bytes stored = codecOf(rounded).encode(rounded);
        assertThat(stored.toUtf8()).isEqualTo("{\"fields\":{\"a\":0.10}}");
        assertThat(codecOf(rounded).decode(stored)).isEqualTo(new Update(Map.of("a", 0.1)));
        assertThat(Json.codec(Put.class).decode(Bytes.utf8("{}")).ttlSeconds).isEqualTo(60);
        assertThat(codecOf(tagged).decode(Bytes.utf8("{}"))).isEqualTo(new Tagged(null, Optional.empty()));
    }

    @Test
    void bytesAreWrittenAsBase64() {
        assertThat(command(new Upload(Bytes.utf8("-abc-").slice(1, 3)))).isEqualTo("{'content':'YWJj'}");
    }

    @Test
    void onlyHashTablesWithIdentityHashesAreDecodedInTheOrderOfTheirText() {
        Tables tables = Json.codec(Tables.class).decode(Bytes.utf8("{\"days\":[],\"hours\":{},\"names\":[]}"));
        assertThat(tables.days()).isExactlyInstanceOf(LinkedHashSet.class);
        assertThat(tables.hours()).isExactlyInstanceOf(LinkedHashMap.class);
        assertThat(tables.names()).isExactlyInstanceOf(HashSet.class);
    }

    @Test
    @SuppressWarnings({"JdkObsolete", "IdentityHashMapUsage"})
    void aHashTableWhoseOrderDiffersBetweenMembersIsRefused() {
        String order = "order differs between members";
        Hours hours = new Hours();
        hours.putAll(Map.of(DayOfWeek.MONDAY, 1L, DayOfWeek.FRIDAY, 2L));
        assertContentRefused(new TypeReference<Box<Hours>>() {}, hours, order);
        assertContentRefused(
                new TypeReference<Box<ConcurrentMap<DayOfWeek, Long>>>() {}, new ConcurrentHashMap<>(hours), order);
        assertContentRefused(
                new TypeReference<Box<ConcurrentHashMap<DayOfWeek, Long>>>() {}, new ConcurrentHashMap<>(hours), order);
        assertContentRefused(new TypeReference<Box<Hashtable<DayOfWeek, Long>>>() {}, new Hashtable<>(hours), order);
        assertContentRefused(
                new TypeReference<Box<WeakHashMap<DayOfWeek, Long>>>() {}, new WeakHashMap<>(hours), order);
        assertContentRefused(
                new TypeReference<Box<IdentityHashMap<DayOfWeek, Long>>>() {}, new IdentityHashMap<>(hours), order);
        assertContentRefused(new TypeReference<Box<AbstractSet<DayOfWeek>>>() {}, new HashSet<>(hours.keySet()), order);
        assertContentRefused(
                new TypeReference<Box<HashSet<List<DayOfWeek>>>>() {},
                new HashSet<>(Set.of(List.of(DayOfWeek.MONDAY), List.of(DayOfWeek.FRIDAY))),
                order);
        assertContentRefused(
                new TypeReference<Box<HashSet<Box<Optional<DayOfWeek>>>>>() {},
                new HashSet<>(Set.of(new Box<>(Optional.of(DayOfWeek.MONDAY)), new Box<>(Optional.empty()))),
                order);
        assertContentRefused(
                new TypeReference<Box<HashSet<Shift>>>() {},
                new HashSet<>(Set.of(new Shift(DayOfWeek.MONDAY), new Shift(DayOfWeek.FRIDAY))),
                order);
    }

    @Test
    void aHashTableWithTheSameOrderOnEveryMemberIsAccepted() {
        assertAccepted(
                new TypeReference<Box<ConcurrentMap<String, DayOfWeek>>>() {},
                new ConcurrentHashMap<>(Map.of("a", DayOfWeek.MONDAY, "b", DayOfWeek.FRIDAY)));
        assertAccepted(
                new TypeReference<Box<Map<DayOfWeek, Long>>>() {},
                new ConcurrentHashMap<>(Map.of(DayOfWeek.MONDAY, 1L, DayOfWeek.FRIDAY, 2L)));
        assertAccepted(
                new TypeReference<Box<HashSet<Upload>>>() {},
                new HashSet<>(Set.of(new Upload(Bytes.utf8("a")), new Upload(Bytes.utf8("b")))));
    }

    @Test
    void aComparatorIsRefusedInAFieldThatIsNotDeclaredAsSorted() {
        Map<String, Long> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("Accept", 1L);
        assertContentRefused(new TypeReference<Box<Map<String, Long>>>() {}, headers, "comparator");
        assertContentRefused(
                new TypeReference<Box<Set<String>>>() {}, new TreeSet<String>(Comparator.reverseOrder()), "comparator");
        assertAccepted(new TypeReference<Box<Map<String, Long>>>() {}, new TreeMap<>(Map.of("a", 1L)));
    }

    @Test
    void unsupportedMapKeysAreRefusedWithSafeAdvice() {
        String advice = "Use strings, numbers or enums as keys";
        Map<Bytes, Long> byBytes = Map.of(Bytes.utf8("k"), 1L);
        assertContentRefused(new TypeReference<Box<Map<Bytes, Long>>>() {}, byBytes, advice);
        assertContentRefused(new TypeReference<Box<Map<Bytes, Long>>>() {}, Map.of(), advice);
        assertContentRefused(new TypeReference<Box<Set<Map<Bytes, Long>>>>() {}, Set.of(byBytes), advice);
        assertContentRefused(
                new TypeReference<Box<Map<Amount, Long>>>() {}, Map.of(new Amount(BigDecimal.ONE), 1L), advice);
        assertContentRefused(new TypeReference<Box<Map<Rank, Long>>>() {}, Map.of(new Rank(1), 1L), advice);
    }

    @Test
    void aNewFieldIsRefusedIfItsInitialValueVaries() {
        assertRefused(new RandomDefault(), "RandomDefault.id has a different initial value");
        assertThatThrownBy(() -> Json.codec(new TypeReference<Set<RandomDefault>>() {})
                        .encodeExactly(Set.of(new RandomDefault())))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("RandomDefault.id");
        assertThat(command(new FixedDefaults())).contains("'id'");
    }

    @Test
    void aNumberOfMoreThanAThousandDigitsIsRejected() {
        Codec<Amount> codec = Json.codec(Amount.class);
        assertThat(codec.decodeAtVersion(Bytes.utf8("{\"value\":" + "1".repeat(1_000) + "}"), 0))
                .isNotNull();
        assertThatThrownBy(() -> codec.decodeAtVersion(Bytes.utf8("{\"value\":" + "1".repeat(1_001) + "}"), 0))
                .hasMessageContaining("1001");
    }

    @Test
    void raisedLimitsApplyToStoredAndNewCommands() {
        Codec<Object> raised = Json.codec(Object.class, mapper -> {}, limits -> limits.maxNumberLength(2_000));
        Object number = new BigInteger("1".repeat(2_000));
        Bytes stored = raised.encodeExactly(number);
        assertThat(raised.decode(stored)).isEqualTo(number);
        assertThat(raised.decodeAtVersion(stored, 0)).isEqualTo(number);
        assertThatThrownBy(() -> Json.codec(Object.class).decode(stored)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> raised.decode(Bytes.utf8("1".repeat(2_001))))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
