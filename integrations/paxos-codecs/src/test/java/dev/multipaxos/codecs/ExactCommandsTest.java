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
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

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
    void everyJacksonRefusesWhatTheNewestCannotRead() {
        Codec<Amount> codec = Json.codec(Amount.class);
        assertThat(codec.decodeAtVersion(Bytes.utf8("{\"value\":" + "1".repeat(1_000) + "}"), 0))
                .isNotNull();
        assertThatThrownBy(() -> codec.decodeAtVersion(Bytes.utf8("{\"value\":" + "1".repeat(1_001) + "}"), 0))
                .hasMessageContaining("1001");
    }
}
