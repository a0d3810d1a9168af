package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.std.FromStringDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.util.StdConverter;

/** The cases of {@link GoldenValuesTest} for annotations that flatten a value, or add type ids to it. */
@SuppressWarnings({"NullAway", "UnusedVariable", "UnusedMethod", "ArrayRecordComponent"}) // Jackson uses the members.
final class GoldenLayoutValues {
    private GoldenLayoutValues() {}

    static void record(GoldenRecorder golden) {
        anySetters(golden);
        unwrapped(golden);
        arrays(golden);
        typeIds(golden);
        changedFields(golden);
    }

    record Point(int x, int y) {}

    static final class Observer {
        transient List<String> seen = new ArrayList<>();

        @JsonUnwrapped
        Point point = new Point(1, 2);

        int z;

        @JsonAnySetter
        void other(String name, Object value) {
            seen.add(name + "=" + value);
        }
    }

    record Observed(@JsonUnwrapped(prefix = "in_") Observer inner, int a) {}

    static final class Collector {
        final transient Map<String, Object> seen = new TreeMap<>();

        @JsonUnwrapped
        final Point point;

        @JsonCreator
        Collector(@JsonUnwrapped Point point, @JsonProperty("z") int z) {
            this.point = point;
        }

        @JsonAnySetter
        void other(String name, Object value) {
            seen.put(name, value);
        }
    }

    @JsonIgnoreProperties("x")
    static final class Ignoring {
        @JsonUnwrapped
        Point point = new Point(1, 2);
    }

    private static void anySetters(GoldenRecorder golden) {
        golden.of(Observer.class).values(new Observer()).stored("{'q':[1],'x':3}");
        golden.of(Observed.class).values(new Observed(new Observer(), 1));
        golden.of(Collector.class).stored("{'x':1,'z':2,'y':3,'q':4}");
        golden.of(Ignoring.class).values(new Ignoring());
    }

    record Labelled(
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.EXTERNAL_PROPERTY, property = "type")
            @JsonSubTypes(@JsonSubTypes.Type(value = Point.class, name = "point"))
            Object body,

            int a) {}

    record Flat<T>(@JsonUnwrapped T part, int z) {}

    static final class FlatField {
        @JsonUnwrapped
        Labelled part = new Labelled(new Point(1, 2), 3);
    }

    static final class FlatOptional {
        @JsonUnwrapped
        Optional<Point> point = Optional.empty();
    }

    record Nested(@JsonUnwrapped(prefix = "in_") Flat<Point> flat) {}

    record NamedPart(@JsonProperty("p") @JsonUnwrapped Point point) {}

    static final class Mirror extends StdConverter<Point, Point> {
        @Override
        public Point convert(Point point) {
            return new Point(point.y(), point.x());
        }
    }

    static final class Converted {
        @JsonUnwrapped
        @JsonDeserialize(converter = Mirror.class)
        Point point = new Point(1, 2);
    }

    record Text(@JsonValue String value) {}

    record FlatText(@JsonUnwrapped Text text) {}

    static final class FlatMap {
        @JsonUnwrapped
        Map<String, Long> map;
    }

    @JsonDeserialize(as = Square.class)
    interface Figure {}

    record Square(int side) implements Figure {}

    record FlatFigure(@JsonUnwrapped Figure figure) {}

    record Code(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    static final class CodeDeserializer extends FromStringDeserializer<Code> {
        CodeDeserializer() {
            super(Code.class);
        }

        @Override
        protected Code _deserialize(String text, DeserializationContext context) {
            return new Code(text);
        }
    }

    record FlatCode(@JsonUnwrapped Code code, int z) {}

    record Later(@Since(2) @JsonUnwrapped Point point, int z) {}

    record Chain(@JsonUnwrapped Link link) {}

    record Link(int a, Chain next) {}

    private static void unwrapped(GoldenRecorder golden) {
        golden.of(new TypeReference<Flat<Labelled>>() {}).values(new Flat<>(new Labelled(new Point(1, 2), 3), 4));
        golden.of(new TypeReference<Flat<Optional<Point>>>() {})
                .values(new Flat<>(Optional.of(new Point(1, 2)), 3), new Flat<>(Optional.empty(), 3));
        golden.of(FlatOptional.class).values(new FlatOptional());
        golden.of(Nested.class).values(new Nested(new Flat<>(new Point(1, 2), 3)));
        golden.of(Converted.class).values(new Converted());
        golden.of(NamedPart.class).values(new NamedPart(new Point(1, 2)));
        golden.of(FlatField.class).values(new FlatField());
        golden.of(FlatText.class).stored("{'gone':1,'text':'t'}");
        golden.of(FlatMap.class).stored("{'map':{'a':1}}", "{'gone':1}");
        golden.of(FlatFigure.class).values(new FlatFigure(new Square(1)));
        SimpleModule codes = new SimpleModule()
                .addSerializer(Code.class, ToStringSerializer.instance)
                .addDeserializer(Code.class, new CodeDeserializer());
        golden.of("FlatCode", Json.codec(FlatCode.class, mapper -> mapper.addModule(codes)))
                .values(new FlatCode(new Code("c"), 1), new FlatCode(null, 1))
                .stored("{'code':null}");
        golden.of(Later.class).stored("{'x':1,'y':2,'z':3}");
        golden.of(Chain.class).values(new Chain(new Link(1, null)));
    }

    @JsonFormat(shape = JsonFormat.Shape.ARRAY)
    record Derived(int a) {
        @JsonProperty
        int twice() {
            return 2 * a;
        }
    }

    record Tuples(
            @JsonFormat(shape = JsonFormat.Shape.ARRAY) List<Point> points) {}

    @JsonFormat(shape = JsonFormat.Shape.ARRAY)
    static final class Fields {
        int a;
    }

    private static void arrays(GoldenRecorder golden) {
        golden.of(Derived.class).values(new Derived(1));
        golden.of(Tuples.class).stored("{'points':[[1,2,[3]]]}");
        golden.of(Fields.class).stored("[1]", "[1,2]");
    }

    record ByClass<T>(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) T value) {}

    record ByShortName(
            @JsonTypeInfo(use = JsonTypeInfo.Id.MINIMAL_CLASS)
            JsonNode value) {}

    private static void typeIds(GoldenRecorder golden) {
        golden.of(new TypeReference<ByClass<String[][]>>() {}).values(new ByClass<>(new String[][] {{"a", null}, null
        }));
        golden.of(new TypeReference<ByClass<int[][]>>() {}).values(new ByClass<>(new int[][] {{1}}));
        golden.of(new TypeReference<ByClass<Object[][]>>() {}).values(new ByClass<>(new Object[][] {{"a"}}));
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        JsonNode text = nodes.arrayNode().add("t").get(0);
        for (JsonNode tree :
                List.of(nodes.objectNode().put("a", "b"), nodes.arrayNode().add(1), nodes.nullNode(), text)) {
            golden.of(new TypeReference<ByClass<JsonNode>>() {}).values(new ByClass<>(tree));
            golden.of(new TypeReference<ByClass<Object>>() {}).values(new ByClass<>(tree));
            golden.of(ByShortName.class).values(new ByShortName(tree));
        }
        golden.of(new TypeReference<ByClass<Object>>() {}).values(new ByClass<>(new JsonNode[] {nodes.objectNode()}));
        golden.of(ByShortName.class).stored("{'value':['.node.TextNode','t']}");
    }

    record Days(EnumSet<DayOfWeek> days) {}

    /** Reads what an earlier version of a field, with another type, has written. */
    private static void changedFields(GoldenRecorder golden) {
        golden.of(new TypeReference<ByClass<Path>>() {}).stored("{'value':['java.nio.file.Path','']}");
        golden.of(Path.class).stored("''", "' '", "' a '", "1", "true");
        golden.of(Days.class).stored("{'days':['MONDAY',null]}");
        golden.of(new TypeReference<EnumSet<DayOfWeek>>() {}).stored("[null]");
    }
}
