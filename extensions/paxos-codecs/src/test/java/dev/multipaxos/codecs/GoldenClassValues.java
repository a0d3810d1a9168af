package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.JsonView;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import dev.multipaxos.bytes.Bytes;
import java.beans.ConstructorProperties;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.Year;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonPOJOBuilder;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.util.StdConverter;

/** The cases of {@link GoldenValuesTest} for an application's own types, which are compiled with parameter names. */
// The cases include the questionable things that applications do, and Jackson uses their private members.
@SuppressWarnings({
    "NullAway",
    "JavaUtilDate",
    "UnusedVariable",
    "UnusedMethod",
    "NullOptional",
    "InconsistentCapitalization",
    "EnumOrdinal",
    "ArrayRecordComponent"
})
final class GoldenClassValues {
    private GoldenClassValues() {}

    static void record(GoldenRecorder golden) {
        records(golden);
        classes(golden);
        constructors(golden);
        enums(golden);
        subtypes(golden);
        annotations(golden);
        formats(golden);
    }

    record Empty() {}

    record Names(int zeta, int URL, int aB, int Ab, int isOn, boolean isOff, int getX, int _a, int a1) {}

    record Renamed(
            @JsonProperty("z") int a,
            @JsonAlias("old") int b,
            @JsonIgnore int c,
            @JsonProperty(index = 0) int d) {}

    record Accessors(String name, List<String> tags) {
        Accessors {
            tags = tags == null ? List.of("none") : tags;
        }

        Accessors(String name) {
            this(name, List.of("short"));
        }

        @Override
        public String name() {
            return name + "!";
        }

        public int getSize() {
            return 1;
        }

        public boolean isEmpty() {
            return false;
        }
    }

    record Derived(int a) {
        @JsonProperty
        int twice() {
            return 2 * a;
        }
    }

    record Single(String value) {}

    record Wrapped(@JsonValue String value) {}

    record Made(int b, int a) {
        @JsonCreator
        static Made of(@JsonProperty("b") int b, @JsonProperty("a") int a) {
            return new Made(b, Math.abs(a));
        }
    }

    record Grown(
            long amount,
            @Since(2) Optional<Long> times,
            @Since(2) int count,
            @Since(2) String note) {}

    private static void records(GoldenRecorder golden) {
        golden.of(Empty.class).values(new Empty()).stored("[]", "''");
        golden.of(Names.class).values(new Names(1, 2, 3, 4, 5, true, 7, 8, 9));
        golden.of(Renamed.class).values(new Renamed(1, 2, 3, 4)).stored("{'old':1}", "{'a':1}", "{'c':1}");
        golden.of(Accessors.class).values(new Accessors("a")).stored("{}", "'a'", "{'size':1}");
        golden.of(Derived.class).values(new Derived(1));
        golden.of(Single.class).values(new Single("a")).stored("'a'");
        golden.of(Wrapped.class).values(new Wrapped("a")).stored("{'value':'a'}");
        golden.of(Made.class).values(new Made(1, 2), new Made(1, -2));
        golden.of(Grown.class)
                .values(new Grown(1, Optional.empty(), 0, null), new Grown(1, Optional.of(2L), 3, "n"))
                .stored("{'amount':1}", "{'amount':1,'times':null}", "{'amount':1,'count':0}");
    }

    static final class NoFields {}

    static class Base {
        private long id = 1;
        protected String owner = "nobody";
    }

    static final class Fields extends Base {
        static int shared = 1;
        private final List<String> list = new ArrayList<>(List.of("initial"));
        private final Integer boxed = Integer.valueOf(5);
        private Optional<String> optional;
        private Optional<String> present = Optional.of("a");
        private OptionalInt count = OptionalInt.empty();
        transient int cache = 3;

        @Since(2)
        int limit = 10;

        private Fields() {}
    }

    static final class Bean {
        private String URL = "u";
        private int xCoord = 1;
        private boolean isActive = true;
        private String iPhone = "p";
        private String name = "n";

        public String getURL() {
            return URL;
        }

        public void setURL(String url) {
            URL = "set " + url;
        }

        public int getXCoord() {
            return xCoord;
        }

        public void setXCoord(int value) {
            xCoord = value + 100;
        }

        public void setiPhone(String value) {
            iPhone = "set " + value;
        }

        public boolean isActive() {
            return isActive;
        }

        public void setActive(boolean active) {
            isActive = active;
        }

        private void setName(String name) {
            this.name = "set " + name;
        }

        public void setup(String value) {
            name = "up " + value;
        }
    }

    static final class Getters {
        private final transient List<String> hidden = new ArrayList<>();

        @JsonProperty
        public String getURL() {
            return "u";
        }

        @JsonProperty
        public int getXCoord() {
            return 1;
        }

        @JsonProperty
        public int getaValue() {
            return 2;
        }

        @JsonProperty
        public boolean isOK() {
            return true;
        }

        @JsonProperty
        public int get_under() {
            return 3;
        }

        @JsonProperty
        public int getter() {
            return 4;
        }

        @JsonProperty
        public List<String> getItems() {
            return hidden;
        }
    }

    static final class Acronyms {
        private String url = "u";
        private String eTag = "e";
        private String ID = "i";

        @JsonProperty("link")
        public String getURL() {
            return url;
        }

        @JsonIgnore
        public String getETag() {
            return eTag;
        }

        @JsonIgnore
        public String getID() {
            return ID;
        }
    }

    private static void classes(GoldenRecorder golden) {
        golden.of(NoFields.class).values(new NoFields());
        Fields changed = new Fields();
        changed.list.add("more");
        changed.optional = Optional.empty();
        changed.present = Optional.empty();
        changed.limit = 0;
        golden.of(Fields.class)
                .values(new Fields(), changed)
                .stored(
                        "{}",
                        "{'boxed':6,'id':null,'list':null,'optional':null,'owner':null,'count':null}",
                        "{'cache':1}",
                        "{'shared':2}");
        golden.of(Bean.class)
                .values(new Bean())
                .stored("{'url':'a'}", "{'URL':'a'}", "{'xcoord':1}", "{'XCoord':1}", "{'active':false}", "{'up':'a'}");
        golden.of(Getters.class).values(new Getters()).stored("{'items':['a']}");
        golden.of(Acronyms.class).values(new Acronyms()).stored("{'url':'a'}", "{'etag':'a'}", "{'id':'a'}");
    }

    static final class OnlyArguments {
        final int b;
        final String a;

        public OnlyArguments(int b, String a) {
            this.b = b;
            this.a = a;
        }
    }

    static final class BothConstructors {
        private int b;
        private String a = "initial";

        public BothConstructors() {}

        public BothConstructors(int b, String a) {
            this.b = b + 1;
            this.a = a;
        }
    }

    static final class OneArgument {
        final String text;

        public OneArgument(String text) {
            this.text = text;
        }
    }

    static final class HiddenScalars {
        private String text;

        private HiddenScalars() {}

        private HiddenScalars(String text) {
            this.text = text;
        }

        HiddenScalars(long number) {
            this.text = "long " + number;
        }

        static HiddenScalars valueOf(boolean flag) {
            return new HiddenScalars("flag " + flag);
        }
    }

    static final class Identifier {
        @JsonValue
        private final String text;

        private Identifier(String text) {
            this.text = text;
        }
    }

    static final class Factory {
        private final String text;

        private Factory(String text, int unused) {
            this.text = text;
        }

        static Factory valueOf(String text) {
            return new Factory(text, 0);
        }

        @JsonValue
        String text() {
            return text;
        }
    }

    static final class Creator {
        final int z;
        final Optional<String> y;
        String a;

        @JsonCreator
        Creator(@JsonProperty("z") int z, @JsonProperty("y") Optional<String> y) {
            this.z = z;
            this.y = y;
        }
    }

    static final class UnnamedCreator {
        final String text;

        @JsonCreator
        UnnamedCreator(String text) {
            this.text = text;
        }
    }

    static final class NamedParameters {
        final int b;
        final int a;

        NamedParameters(@JsonProperty("b") int b, @JsonProperty(value = "a", required = true) int a) {
            this.b = b;
            this.a = a;
        }
    }

    static final class BeansConstructor {
        final int b;
        final int a;

        @ConstructorProperties({"b", "a"})
        BeansConstructor(int first, int second) {
            this.b = first;
            this.a = second;
        }
    }

    @JsonDeserialize(builder = Built.Builder.class)
    static final class Built {
        final String url;
        final int count;

        Built(String url, int count) {
            this.url = url;
            this.count = count;
        }

        @JsonPOJOBuilder
        static final class Builder {
            private String link = "none";
            private int count = 7;

            Builder withURL(String url) {
                link = url;
                return this;
            }

            Builder withCount(int value) {
                count = value;
                return this;
            }

            Built build() {
                return new Built(link, count);
            }
        }
    }

    private static void constructors(GoldenRecorder golden) {
        golden.of(OnlyArguments.class).values(new OnlyArguments(1, "a"));
        golden.of(BothConstructors.class).values(new BothConstructors(1, "a")).stored("{}");
        golden.of(OneArgument.class).values(new OneArgument("a")).stored("'a'");
        golden.of(HiddenScalars.class).values(new HiddenScalars("a")).stored("'a'", "1", "true");
        golden.of(Identifier.class).values(new Identifier("a"));
        golden.of(new TypeReference<Map<Identifier, Long>>() {}).stored("{'a':1}");
        golden.of(Factory.class).values(Factory.valueOf("a"));
        golden.of(Creator.class).values(new Creator(1, Optional.empty())).stored("{}", "{'a':'a','z':null}");
        golden.of(UnnamedCreator.class).values(new UnnamedCreator("a")).stored("'a'");
        golden.of(NamedParameters.class).values(new NamedParameters(1, 2)).stored("{'a':1}", "{'b':1}");
        golden.of(BeansConstructor.class).values(new BeansConstructor(1, 2));
        golden.of(Built.class).values(new Built("u", 1)).stored("{}");
    }

    enum Size {
        SMALL,
        LARGE {
            @Override
            int weight() {
                return 2;
            }
        },
        @JsonProperty("xl")
        @JsonAlias("huge")
        EXTRA,
        @Since(2)
        TINY;

        int weight() {
            return 1;
        }

        @Override
        public String toString() {
            return "size " + ordinal();
        }
    }

    enum Code {
        A,
        B;

        @JsonValue
        int code() {
            return name().charAt(0);
        }
    }

    enum Parsed {
        ON;

        @JsonCreator
        static Parsed parse(String text) {
            return ON;
        }
    }

    @JsonFormat(shape = JsonFormat.Shape.NUMBER)
    enum Numbered {
        FIRST,
        @JsonProperty("7")
        SECOND,
        @JsonProperty("0")
        THIRD,
        @JsonProperty("last")
        FOURTH
    }

    enum Digits {
        @JsonProperty("1")
        ONE,
        @JsonProperty("0")
        ZERO
    }

    record Ordinals(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Digits number, Digits text) {}

    @JsonFormat(shape = JsonFormat.Shape.OBJECT)
    enum Described {
        ONE;

        final int value = 1;
    }

    private static void enums(GoldenRecorder golden) {
        golden.of(Size.class)
                .values(Size.values())
                .stored("'huge'", "'EXTRA'", "'size 0'", "1", "'1'", "'TINY'", "' SMALL '", "''");
        golden.of(new TypeReference<Map<Size, Code>>() {})
                .values(Map.of(Size.SMALL, Code.A, Size.LARGE, Code.B, Size.EXTRA, Code.A))
                .stored("{'TINY':65}", "{'size 0':65}", "{'0':65}");
        golden.of(new TypeReference<Map<Code, Set<Size>>>() {}).values(Map.of(Code.B, EnumSet.allOf(Size.class)));
        golden.of(Code.class).values(Code.B).stored("0", "'66'");
        golden.of(Parsed.class).values(Parsed.ON).stored("'x'");
        golden.of(Numbered.class).values(Numbered.values()).stored("'FIRST'", "'7'");
        golden.of(Ordinals.class).values(new Ordinals(Digits.ONE, Digits.ONE)).stored("{'number':'1','text':1}");
        golden.of(Described.class).values(Described.ONE);
    }

    sealed interface Command {}

    sealed interface Nested extends Command {}

    record Put(String key, Optional<Command> then) implements Command {}

    @JsonTypeName("wipe")
    record Clear() implements Nested {}

    @Since(2)
    record Swap() implements Nested {}

    record Text(@JsonValue String text) implements Command {}

    static final class Mutable implements Command {
        int count;
    }

    enum Switch implements Command {
        ON,
        OFF {}
    }

    record Batch(List<Command> list, Set<Nested> set, Map<String, Command> map, Put put, Command[] array, Object any)
            implements Command {}

    sealed interface Result<T> {}

    record Ok<T>(T value) implements Result<T> {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind", defaultImpl = Dog.class)
    @JsonSubTypes({@JsonSubTypes.Type(value = Dog.class, name = "dog"), @JsonSubTypes.Type(Cat.class)})
    interface Animal {}

    record Dog(int age) implements Animal {}

    record Cat(int lives) implements Animal {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT)
    sealed interface Unlisted {}

    record Leaf(int a) implements Unlisted {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.MINIMAL_CLASS)
    abstract static class Vehicle {}

    static final class Car extends Vehicle {
        int seats;
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
    @JsonSubTypes({@JsonSubTypes.Type(Left.class), @JsonSubTypes.Type(Right.class)})
    sealed interface Deduced {}

    record Left(int left) implements Deduced {}

    record Right(int right) implements Deduced {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, include = JsonTypeInfo.As.EXTERNAL_PROPERTY)
    @JsonSubTypes(@JsonSubTypes.Type(Inside.class))
    interface Outside {}

    record Inside(int a) implements Outside {}

    static sealed class Parent permits Child {
        int a;
    }

    static final class Child extends Parent {}

    record Envelope(
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.EXTERNAL_PROPERTY, property = "type")
            @JsonSubTypes(@JsonSubTypes.Type(value = Single.class, name = "single"))
            Object body,

            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "op")
            Command command,

            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Number number,
            @JsonTypeInfo(use = JsonTypeInfo.Id.NONE) List<Command> untyped) {}

    static final class Labelled {
        String type;

        @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.EXTERNAL_PROPERTY, property = "type")
        @JsonSubTypes(@JsonSubTypes.Type(value = Single.class, name = "single"))
        Object body;
    }

    record Untyped(@JsonTypeInfo(use = JsonTypeInfo.Id.NONE) Command command) {}

    record ByClass(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object value) {}

    private static void subtypes(GoldenRecorder golden) {
        Put put = new Put("k", Optional.empty());
        golden.of(Command.class)
                .values(
                        put,
                        new Put("k", Optional.of(new Clear())),
                        new Swap(),
                        new Text("t"),
                        new Mutable(),
                        Switch.ON,
                        Switch.OFF)
                .values(new Batch(
                        List.of(put, Switch.ON),
                        Set.of(new Swap(), new Clear()),
                        Map.of("a", put),
                        put,
                        new Command[] {put},
                        null))
                .values(new Batch(null, null, null, null, null, put))
                .stored(
                        "{'key':'k','@type':'Put'}",
                        "{'key':'k'}",
                        "{'@type':'Clear'}",
                        "{'@type':'Swap'}",
                        "{'@type':null}",
                        "null");
        golden.of(Put.class).values(put).stored("{'@type':'Put'}");
        golden.of(Nested.class).values(new Clear()).stored("{'@type':'Put'}");
        golden.of(new TypeReference<Result<Long>>() {}).values(new Ok<>(1L));
        golden.of(new TypeReference<Result<Set<Command>>>() {}).values(new Ok<>(Set.of(put, new Clear())));
        golden.of(Animal.class).values(new Dog(1), new Cat(9)).stored("{'age':1}", "{'kind':'bird'}");
        golden.of(Cat.class).values(new Cat(9)).stored("{'lives':1}");
        golden.of(Unlisted.class).values(new Leaf(1));
        golden.of(Vehicle.class).values(new Car());
        golden.of(Car.class).values(new Car());
        golden.of(Deduced.class).values(new Left(1), new Right(2));
        golden.of(Outside.class).values(new Inside(1));
        golden.of(Parent.class).values(new Parent(), new Child());
        golden.of(Envelope.class)
                .values(new Envelope(new Single("a"), null, null, null), new Envelope(null, put, null, null))
                .values(new Envelope(null, null, 1L, null), new Envelope(null, null, null, List.of(put)));
        golden.of(Labelled.class).stored("{'body':{'value':'a'},'type':'single'}");
        golden.of(Untyped.class).values(new Untyped(put));
        golden.of(ByClass.class)
                .values(new ByClass(new Single("a")), new ByClass(1L), new ByClass(new HashSet<>(Set.of("b", "a"))));
    }

    @JsonPropertyOrder({"z", "y"})
    record Ordered(int b, int y, int a, int z) {}

    @JsonPropertyOrder(alphabetic = false)
    static final class Indexed {
        int c;

        @JsonProperty(index = 2)
        int a;

        @JsonProperty(index = 1)
        int d;

        int b;
    }

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Snake(int userID, int aB, int aa, int URLValue) {}

    record Included(
            @JsonInclude(JsonInclude.Include.ALWAYS) String always,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> set,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> list,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> optional,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int number,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) Long boxed,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) UUID id,

            @JsonInclude(content = JsonInclude.Include.NON_NULL)
            Map<String, String> map) {}

    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    static final class Defaults {
        int a = 1;
        String b = "b";
        Date c = new Date(0);
    }

    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    record DefaultRecord(int a, String b, Boolean c) {}

    static final class Open {
        int z;

        @JsonAnyGetter
        @JsonAnySetter
        Map<String, Object> extra = new HashMap<>();

        int a;
    }

    static final class Flat {
        int z;

        @JsonUnwrapped(prefix = "in_")
        Creator inner;

        int a;
    }

    record FlatRecord(int z, @JsonUnwrapped Single inner, int a) {}

    @JsonIgnoreProperties(value = "gone", ignoreUnknown = false)
    record Access(
            @JsonProperty(access = JsonProperty.Access.READ_ONLY)
            int read,

            @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
            int write,

            @JsonView(String.class) int viewed,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> list) {}

    @JsonIncludeProperties({"b", "a"})
    record Listed(int c, int b, int a) {}

    @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
    static final class Shared {
        int a;
    }

    @JsonAutoDetect(getterVisibility = JsonAutoDetect.Visibility.ANY, fieldVisibility = JsonAutoDetect.Visibility.NONE)
    static final class ByGetters {
        private final List<String> stored = new ArrayList<>(List.of("a"));

        List<String> getIDs() {
            return stored;
        }
    }

    static final class Upper extends StdConverter<String, String> {
        @Override
        public String convert(String text) {
            return text.toUpperCase(Locale.ROOT);
        }
    }

    record Custom(
            @JsonSerialize(using = ToStringSerializer.class) long id,
            @JsonSerialize(converter = Upper.class) String code,

            @JsonSerialize(contentUsing = ToStringSerializer.class)
            Set<Long> ids,

            @JsonDeserialize(as = TreeSet.class) Set<String> sorted,
            @JsonRawValue String raw) {}

    private static void annotations(GoldenRecorder golden) {
        golden.of(Ordered.class).values(new Ordered(1, 2, 3, 4));
        golden.of(Indexed.class).values(new Indexed());
        golden.of(Snake.class).values(new Snake(1, 2, 3, 4));
        golden.of(Included.class)
                .values(new Included(
                        null,
                        Set.of(),
                        List.of(),
                        Optional.empty(),
                        0,
                        0L,
                        new UUID(0, 0),
                        Collections.singletonMap("a", null)));
        Defaults zeros = new Defaults();
        zeros.a = 0;
        zeros.b = "";
        golden.of(Defaults.class).values(new Defaults(), zeros);
        golden.of(DefaultRecord.class).values(new DefaultRecord(0, "", false), new DefaultRecord(1, null, true));
        Open open = new Open();
        open.extra.putAll(Map.of("q", 1, "b", 2));
        golden.of(Open.class).values(open);
        Flat flat = new Flat();
        flat.inner = new Creator(1, Optional.empty());
        golden.of(Flat.class).values(flat, new Flat()).stored("{'unknown':1}");
        golden.of(FlatRecord.class)
                .values(new FlatRecord(1, new Single("a"), 2))
                .stored("{}");
        golden.of(Access.class).values(new Access(1, 2, 3, null)).stored("{'gone':1,'read':1,'write':2,'list':null}");
        golden.of(Listed.class).values(new Listed(0, 1, 2));
        Shared shared = new Shared();
        golden.of(Shared[].class).values(new Shared[] {shared, shared});
        golden.of(ByGetters.class).values(new ByGetters());
        golden.of(Custom.class)
                .values(
                        new Custom(1, "A", Set.of(9L, 10L), Set.of("b", "a"), null),
                        new Custom(1, "a", null, null, "[1]"));
        golden.of(
                        "lenient Single",
                        Json.codec(
                                Single.class,
                                mapper -> mapper.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)))
                .stored("{'other':[1],'value':'a'}");
    }

    @JsonFormat(shape = JsonFormat.Shape.ARRAY)
    record Tuple(int b, String a, Optional<String> c) {}

    record Formats(
            @JsonFormat(shape = JsonFormat.Shape.STRING) long number,
            @JsonFormat(shape = JsonFormat.Shape.STRING) BigDecimal decimal,
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) boolean flag,
            @JsonFormat(pattern = "dd.MM.yyyy") LocalDate day,
            @JsonFormat(shape = JsonFormat.Shape.ARRAY) LocalDate parts,
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Instant seconds,
            @JsonFormat(shape = JsonFormat.Shape.NUMBER_INT) Duration duration) {}

    record DateFormats(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Date millis,
            @JsonFormat(shape = JsonFormat.Shape.STRING) Date text,

            @JsonFormat(pattern = "yyyy-MM-dd HH:mm:ss.SSSXXX")
            Date pattern,

            @JsonFormat(timezone = "Europe/Paris") Date zoned,
            @JsonFormat(timezone = "UTC") Date utc,

            @JsonFormat(pattern = "yyyy-MM-dd HH:mm:ss.SSS", timezone = "UTC")
            Instant instant) {}

    record Months(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Month number,
            @JsonFormat(shape = JsonFormat.Shape.STRING) Month text,
            @JsonFormat(pattern = "MM") Month pattern,
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Year year) {}

    record Integers(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER_INT) Instant instant,
            @JsonFormat(shape = JsonFormat.Shape.NUMBER_INT) LocalDate day,
            @JsonFormat(shape = JsonFormat.Shape.NUMBER_INT) List<LocalTime> times) {}

    record Shaped(
            @JsonFormat(shape = JsonFormat.Shape.ARRAY) Put put) {}

    record NotFlat(
            @JsonUnwrapped Map<String, Long> map,
            @JsonUnwrapped Wrapped text,
            @JsonUnwrapped long number) {}

    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    record Empties(Bytes bytes, Locale locale, List<String> list) {}

    private static void formats(GoldenRecorder golden) {
        LocalDate day = LocalDate.of(2024, 2, 29);
        Instant instant = Instant.ofEpochMilli(1_500);
        Date date = Date.from(instant);
        golden.of(Tuple.class).values(new Tuple(1, null, Optional.empty())).stored("['a']");
        golden.of(Formats.class)
                .values(new Formats(1, new BigDecimal("1E+3"), true, day, day, instant, Duration.ofSeconds(5)));
        golden.of(DateFormats.class).values(new DateFormats(date, date, date, date, date, instant));
        golden.of(Integers.class).values(new Integers(instant, day, List.of(LocalTime.MAX)));
        golden.of(Shaped.class).values(new Shaped(new Put("k", Optional.of(new Clear()))));
        golden.of(NotFlat.class).values(new NotFlat(Map.of("a", 1L), new Wrapped("w"), 2));
        golden.of(Empties.class).values(new Empties(Bytes.EMPTY, Locale.ROOT, List.of()));
        golden.of(Months.class).values(new Months(Month.MAY, Month.MAY, Month.MAY, Year.of(2024)));
    }
}
