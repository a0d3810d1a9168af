package dev.multipaxos.codecs;

import dev.multipaxos.bytes.Bytes;
import java.io.File;
import java.io.Serializable;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The cases of {@link GoldenValuesTest} for the types of the JDK and of Jackson. */
@SuppressWarnings({"NullAway", "JavaUtilDate", "JdkObsolete", "NullOptional", "UnnecessaryStringBuilder"
}) // Applications use all of these.
final class GoldenJdkValues {
    private static final Instant INSTANT = Instant.parse("2024-02-29T13:04:05.120Z");
    private static final ZonedDateTime PARIS = INSTANT.atZone(ZoneId.of("Europe/Paris"));

    record Box<T>(T content) {}

    record Primitives(boolean z, byte b, char c, short s, int i, long l, float f, double d) {}

    record Wrappers(Boolean z, Character c, Integer i, Long l, Double d, String s, List<String> list, JsonNode tree) {}

    record Optionals(Optional<String> s, OptionalInt i, OptionalLong l, OptionalDouble d, AtomicReference<String> r) {}

    private final GoldenRecorder golden;

    private GoldenJdkValues(GoldenRecorder golden) {
        this.golden = golden;
    }

    static void record(GoldenRecorder golden) {
        GoldenJdkValues values = new GoldenJdkValues(golden);
        values.scalars();
        values.times();
        values.dates();
        values.others();
        values.collections();
        values.keys();
        values.undeclaredTypes();
        values.limits();
    }

    private void scalars() {
        golden.of(String.class)
                .values(
                        "",
                        "a\"\\/\b\f\n\r\t\0\u001f\u007f",
                        "\u00e9\u20ac\u2028\uffff",
                        "\ud83d\ude00",
                        "\ud83d",
                        "\ude00x")
                .values("x".repeat(3_999) + "\ud83d\ude00".repeat(3_000))
                .stored("'\ud83d\ude00'", "null", "1", "1.50", "true", "[]", "'a' 'b'", "");
        golden.of(Character.class).values('a', '\0', '\u00e9', '\ud83d').stored("65", "''");
        golden.of(Long.class).values(0L, Long.MIN_VALUE).stored("'5'", "5.0", "''", "9223372036854775808");
        golden.of(Byte.class).values(Byte.MIN_VALUE).stored("200", "256");
        golden.of(Boolean.class).values(true).stored("'true'", "1", "0");
        golden.of(Double.class)
                .values(0.0, -0.0, 0.1, 1e7, 1e-3, 1e-4, Double.parseDouble("2e23"), Double.MIN_VALUE, Double.MAX_VALUE)
                .values(Double.NaN, Double.NEGATIVE_INFINITY)
                .stored("1", "-0", "1e400", "'1.5'", "2.2250738585072012e-308");
        golden.of(Float.class)
                .values(-0f, 0.1f, 1e10f, Float.MIN_VALUE, Float.MAX_VALUE, Float.NaN, Float.POSITIVE_INFINITY)
                .stored("1.199999988079071", "7.038531e-26");
        golden.of(BigDecimal.class)
                .values(Stream.of("0", "0.00", "19.90", "1E+3", "1E-7", "-12345678901234567.89", "1E+400")
                        .map(BigDecimal::new)
                        .toArray(BigDecimal[]::new))
                .stored("'1.10'", "-0.0");
        golden.of(BigInteger.class).values(BigInteger.TEN.pow(30)).stored("1.5", "'7'");
        golden.of(Primitives.class)
                .values(new Primitives(true, (byte) -1, 'x', (short) 2, 3, 4, 0.1f, 0.1))
                .stored("{}", "{'z':null,'b':null,'c':null,'s':null,'i':null,'l':null,'f':null,'d':null}")
                .stored("{'i':1.0}", "{'i':'1'}", "{'i':''}", "{'i':1,'i':2}", "{'x':1}", "{'x':null}", "{} {}");
        golden.of(Wrappers.class)
                .values(new Wrappers(null, null, null, null, null, null, null, null))
                .stored("{'z':null,'c':null,'i':null,'l':null,'d':null,'s':null,'list':null,'tree':null}");
        golden.of(Optionals.class)
                .values(
                        new Optionals(
                                Optional.of("a"),
                                OptionalInt.of(1),
                                OptionalLong.of(2),
                                OptionalDouble.of(0.5),
                                new AtomicReference<>("r")),
                        new Optionals(
                                Optional.empty(),
                                OptionalInt.empty(),
                                OptionalLong.empty(),
                                OptionalDouble.empty(),
                                new AtomicReference<>()),
                        new Optionals(null, null, null, null, null))
                .stored("{'s':null,'i':null,'l':null,'d':null,'r':null}");
        golden.of(new TypeReference<Box<Optional<Optional<String>>>>() {})
                .values(new Box<>(Optional.of(Optional.empty())), new Box<>(Optional.empty()))
                .stored("{}");
        golden.of(new TypeReference<Optional<Long>>() {}).values(Optional.of(1L), Optional.empty());
        golden.of(OptionalDouble.class).values(OptionalDouble.of(Double.NaN));
        golden.of(Bytes.class)
                .values(Bytes.EMPTY, Bytes.utf8("??>>~~".repeat(12)))
                .stored("[1,2]", "'YQ'", "null");
    }

    private void times() {
        golden.of(Instant.class)
                .values(Instant.EPOCH, INSTANT, Instant.ofEpochSecond(-1, 1), Instant.MIN, Instant.MAX)
                .stored("1.5", "1", "'2024-02-29T13:04:05+01:00'", "'2024-02-29T13:04:05+0000'");
        golden.of(Duration.class)
                .values(Duration.ZERO, Duration.ofNanos(-1), Duration.ofDays(400))
                .stored("1.5", "-1.5");
        golden.of(Period.class).values(Period.ZERO, Period.of(1, -2, 3));
        golden.of(LocalDate.class)
                .values(PARIS.toLocalDate(), LocalDate.MIN, LocalDate.MAX, LocalDate.of(1, 1, 1))
                .stored("[2024,2,29]", "'2024-02-29T00:00:00'", "'2024-02-29T00:00:00Z'");
        golden.of(LocalTime.class)
                .values(LocalTime.NOON, LocalTime.MAX, PARIS.toLocalTime())
                .stored("'10:00'");
        golden.of(LocalDateTime.class)
                .values(PARIS.toLocalDateTime(), LocalDateTime.MIN, LocalDateTime.MAX)
                .stored("'2024-02-29T13:04:05Z'", "'2024-02-29'");
        golden.of(OffsetTime.class)
                .values(
                        OffsetTime.MIN,
                        PARIS.toOffsetDateTime().toOffsetTime(),
                        LocalTime.NOON.atOffset(ZoneOffset.UTC));
        golden.of(OffsetDateTime.class)
                .values(
                        PARIS.toOffsetDateTime(),
                        Instant.EPOCH.atOffset(ZoneOffset.UTC),
                        OffsetDateTime.MIN,
                        OffsetDateTime.MAX);
        golden.of(ZonedDateTime.class)
                .values(
                        PARIS,
                        INSTANT.atZone(ZoneOffset.UTC),
                        INSTANT.atZone(ZoneId.of("UTC")),
                        INSTANT.atZone(ZoneOffset.ofHours(-3)))
                .values(ZonedDateTime.parse("2024-10-27T02:30+01:00[Europe/Paris]"))
                .stored("1");
        golden.of(Year.class)
                .values(Year.of(2024), Year.of(5), Year.of(-5), Year.of(12_345))
                .stored("2024", "'2024'");
        golden.of(YearMonth.class).values(YearMonth.of(2024, 2), YearMonth.of(5, 1), YearMonth.of(12_345, 12));
        golden.of(MonthDay.class).values(MonthDay.of(2, 29));
        golden.of(Month.class).values(Month.JANUARY, Month.DECEMBER).stored("0", "1", "11", "12", "'1'", "'may'", "''");
        golden.of(DayOfWeek.class).values(DayOfWeek.MONDAY).stored("1");
        golden.of(ZoneId.class).values(PARIS.getZone(), ZoneOffset.UTC, ZoneId.of("UTC+01:00"));
        golden.of(ZoneOffset.class).values(ZoneOffset.UTC, ZoneOffset.ofTotalSeconds(-3_601));
        golden.of(ChronoUnit.class).values(ChronoUnit.HALF_DAYS);
    }

    private void dates() {
        golden.of(Date.class)
                .values(new Date(0), Date.from(INSTANT), new Date(-70_000_000_000_000L), new Date(300_000_000_000_000L))
                .values(Timestamp.from(INSTANT), new java.sql.Date(0), new Time(0))
                .stored("5", "'2024-02-29'", "'2024-02-29T13:04:05Z'", "'2024-02-29T13:04:05.120+0100'");
        golden.of(Calendar.class)
                .values(GregorianCalendar.from(PARIS), GregorianCalendar.from(INSTANT.atZone(ZoneOffset.UTC)));
        golden.of(Timestamp.class).values(Timestamp.from(INSTANT), Timestamp.from(INSTANT.plusNanos(1)));
        golden.of(java.sql.Date.class)
                .values(java.sql.Date.valueOf("2024-02-29"), new java.sql.Date(INSTANT.toEpochMilli()))
                .stored("5");
        golden.of(Time.class).values(Time.valueOf("13:04:05"));
        golden.of(TimeZone.class).values(TimeZone.getTimeZone("Europe/Paris"), TimeZone.getTimeZone("GMT+01:00"));
    }

    private void others() {
        golden.of(UUID.class).values(new UUID(1, -2)).stored("'AAAAAAAAAAEAAAAAAAAAAg=='");
        golden.of(URI.class).values(URI.create("https://example.com/a%20b?c#d"), URI.create(""));
        golden.of(Locale.class)
                .values(Locale.ROOT, Locale.ENGLISH, Locale.UK)
                .values(Stream.of(
                                "sr-Latn-RS",
                                "zh-Hant",
                                "de-DE-1996",
                                "th-TH-u-nu-thai",
                                "und-US",
                                "en-x-own",
                                "de-Latn-DE-1996-u-co-phonebk",
                                "ja-JP-u-ca-japanese-x-lvariant-JP")
                        .map(Locale::forLanguageTag)
                        .toArray(Locale[]::new))
                .stored("'en-GB'", "'en_GB'", "'sr-Latn-RS'");
        golden.of(Currency.class).values(Currency.getInstance("EUR"));
        golden.of(Charset.class).values(StandardCharsets.UTF_8);
        golden.of(Pattern.class).values(Pattern.compile(" a+ "), Pattern.compile("a", Pattern.DOTALL));
        golden.of(Path.class).values(Path.of("/var/a b")).stored("'a/b'", "'/a'");
        golden.of(File.class).values(new File("/var/a b"));
        golden.of(InetAddress.class).stored("'127.0.0.1'", "'::1'");
        golden.of(InetSocketAddress.class).values(InetSocketAddress.createUnresolved("127.0.0.1", 80));
        golden.of(ByteBuffer.class)
                .values(
                        ByteBuffer.wrap(new byte[] {1, 2, 3}),
                        ByteBuffer.wrap(new byte[] {1, 2, 3}).position(1));
        golden.of(StringBuilder.class).values(new StringBuilder("a"));
        golden.of(CharSequence.class).values("a", new StringBuilder("a"));
        golden.of(AtomicLong.class).values(new AtomicLong(1));
        golden.of(AtomicBoolean.class).values(new AtomicBoolean(true));
        golden.of(BitSet.class).values(BitSet.valueOf(new long[] {5}));
        golden.of(new TypeReference<Box<Class<?>>>() {}).values(new Box<>(String.class));
        golden.of(new TypeReference<Box<Void>>() {}).values(new Box<>(null)).stored("{'content':null}");
        Exception failure = new IllegalStateException("outer");
        failure.setStackTrace(new StackTraceElement[] {new StackTraceElement("A", "b", "A.java", 1)});
        golden.of(Exception.class).values(failure).stored("{'message':'m'}", "{'message':'m','cause':{'message':'c'}}");
        golden.of(StackTraceElement.class).values(failure.getStackTrace());
    }

    private void collections() {
        golden.of(byte[].class).values(new byte[0], new byte[] {-1, 2});
        golden.of(char[].class).values(new char[] {'a', '\ud83d', '\ude00'});
        golden.of(int[].class).values(new int[] {2, 1}).stored("[null]", "1");
        golden.of(double[].class).values(new double[] {Double.parseDouble("2e23"), Double.NaN});
        golden.of(float[].class).values(new float[] {0.1f});
        golden.of(String[][].class).values(new String[][] {{"b", null}, null, {}});
        golden.of(new TypeReference<List<Optional<String>>>() {})
                .values(Arrays.asList(Optional.of("a"), Optional.empty(), null));
        golden.of(new TypeReference<Set<String>>() {})
                .values(
                        Set.of("b", "a", "B", "", "\ud83d\ude00", "\uffff", "\u00e9", "a b", "a\n", "a/"),
                        new HashSet<>(Arrays.asList("a", null)))
                .stored("['b','a','b']");
        golden.of(new TypeReference<Set<Long>>() {}).values(Set.of(10L, 9L, -1L), Set.of());
        golden.of(new TypeReference<Set<Set<Month>>>() {})
                .values(Set.of(Set.of(Month.MAY, Month.APRIL, Month.MARCH), Set.of()));
        golden.of(new TypeReference<HashSet<String>>() {}).values(new HashSet<>(List.of("q", "b", "a", "zz", "Q")));
        golden.of(new TypeReference<HashSet<DayOfWeek>>() {}).values(new HashSet<>(List.of(DayOfWeek.values())));
        golden.of(new TypeReference<SortedSet<Long>>() {}).values(new TreeSet<>(Set.of(10L, 9L)));
        golden.of(new TypeReference<EnumSet<DayOfWeek>>() {}).values(EnumSet.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY));
        golden.of(new TypeReference<Set<DayOfWeek>>() {}).values(EnumSet.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY));
        golden.of(new TypeReference<Box<Set<Long>>>() {}).values(new Box<>(new TreeSet<>(Set.of(10L, 9L))));
        golden.of(new TypeReference<Box<Collection<Long>>>() {})
                .values(new Box<>(Set.of(10L, 9L)), new Box<>(List.of(9L, 10L)));
        golden.of(new TypeReference<Box<Iterable<Long>>>() {})
                .values(new Box<>(Set.of(10L, 9L)), new Box<>(List.of(9L, 10L)));
        golden.of(new TypeReference<Deque<Long>>() {}).values(new ArrayDeque<>(List.of(2L, 1L)));
        golden.of(new TypeReference<Queue<Long>>() {}).values(new LinkedList<>(List.of(2L, 1L)));
        golden.of(new TypeReference<AbstractSet<Long>>() {}).stored("[20,1]");
        golden.of(new TypeReference<AbstractMap<String, Long>>() {}).stored("{'b':1,'a':2}");
        golden.of(new TypeReference<HashMap<String, Long>>() {}).stored("{'q':1,'b':2,'a':null}");
        golden.of(new TypeReference<ConcurrentMap<String, Long>>() {})
                .values(new ConcurrentHashMap<>(Map.of("q", 1L, "b", 2L)));
        golden.of(new TypeReference<NavigableMap<Long, Long>>() {}).values(new TreeMap<>(Map.of(10L, 1L, 9L, 2L)));
        golden.of(new TypeReference<EnumMap<Month, Long>>() {})
                .values(new EnumMap<>(Map.of(Month.MAY, 1L, Month.AUGUST, 2L)));
        golden.of(new TypeReference<Map<String, Optional<Long>>>() {})
                .values(
                        Map.of("a", Optional.empty()),
                        Collections.singletonMap("a", null),
                        Collections.singletonMap(null, Optional.of(1L)));
        golden.of(new TypeReference<Box<Map<String, Long>>>() {})
                .values(new Box<>(Collections.singletonMap("a", null)));
        golden.of(new TypeReference<Box<Map.Entry<String, Long>>>() {})
                .values(new Box<>(Map.entry("a", 1L)), new Box<>(new AbstractMap.SimpleEntry<>("a", null)));
        golden.of(Properties.class).stored("{'a':'b'}");
    }

    @SafeVarargs
    private <K> void keys(Class<K> type, K... keys) {
        Map<K, Integer> map = new LinkedHashMap<>();
        for (K key : keys) {
            map.put(key, map.size());
        }
        golden.of("keys of " + type.getSimpleName(), Json.codec(new TypeReference<Map<K, Integer>>() {
                    @Override
                    public Type getType() {
                        return ValueGenerator.mapOf(type, Integer.class);
                    }
                }))
                .values(map);
    }

    private void keys() {
        keys(String.class, "b", "", "\ud83d\ude00", "\uffff", "a\"/", "B");
        keys(String.class, "\ud83d");
        keys(Character.class, 'b', 'a');
        keys(Boolean.class, true, false);
        keys(Byte.class, (byte) 1, (byte) -1);
        keys(Short.class, (short) 10, (short) 9);
        keys(Integer.class, 10, 9, -1);
        keys(Long.class, 10L, 9L);
        keys(Double.class, 0.5, -0.0, 1e10, Double.NaN);
        keys(Float.class, 0.1f, 1e10f);
        keys(BigInteger.class, BigInteger.TEN, BigInteger.TWO);
        keys(BigDecimal.class, new BigDecimal("1E+3"), new BigDecimal("0.10"));
        keys(UUID.class, new UUID(1, 2), new UUID(-1, 2));
        keys(URI.class, URI.create("urn:b"), URI.create("urn:a"));
        keys(Month.class, Month.MAY, Month.AUGUST);
        keys(ChronoUnit.class, ChronoUnit.DAYS);
        keys(Instant.class, INSTANT, Instant.EPOCH);
        keys(Duration.class, Duration.ofDays(1), Duration.ZERO);
        keys(Period.class, Period.ofDays(1));
        keys(LocalDate.class, PARIS.toLocalDate());
        keys(LocalTime.class, LocalTime.NOON, PARIS.toLocalTime());
        keys(LocalDateTime.class, PARIS.toLocalDateTime(), LocalDateTime.MIN);
        keys(OffsetTime.class, OffsetTime.MIN);
        keys(OffsetDateTime.class, PARIS.toOffsetDateTime(), Instant.EPOCH.atOffset(ZoneOffset.UTC));
        keys(ZonedDateTime.class, PARIS, Instant.EPOCH.atZone(ZoneOffset.UTC));
        keys(Year.class, Year.of(2024), Year.of(5));
        keys(YearMonth.class, YearMonth.of(2024, 2));
        keys(MonthDay.class, MonthDay.of(2, 29));
        keys(ZoneOffset.class, ZoneOffset.UTC, ZoneOffset.MAX);
        keys(ZoneId.class, PARIS.getZone());
        keys(Date.class, Date.from(INSTANT), new Date(0));
        keys(Calendar.class, GregorianCalendar.from(PARIS));
        keys(Locale.class, Locale.UK);
        keys(Currency.class, Currency.getInstance("EUR"));
        keys(Bytes.class, Bytes.utf8("a"));
        keys(Object.class, "b", "a");
        keys(Object.class, "b", 1);
        keys(Object.class, Month.MAY);
    }

    private void undeclaredTypes() {
        ObjectNode tree =
                JsonNodeFactory.instance.objectNode().put("z", 1).put("a", 2L).putNull("n");
        tree.putArray("list")
                .add(0.1f)
                .add(0.5)
                .add(new byte[] {1})
                .add("\ud83d\ude00")
                .addObject();
        GoldenRecorder.Cases<Box<Object>> objects = golden.of(new TypeReference<Box<Object>>() {});
        Stream.of(
                        1,
                        1L,
                        Long.MAX_VALUE,
                        (byte) 1,
                        0.1f,
                        0.1,
                        Double.NaN,
                        'c',
                        true,
                        BigInteger.TEN.pow(20),
                        new BigDecimal("19.99"),
                        new BigDecimal("19.90"),
                        new BigDecimal("1E+3"),
                        new UUID(1, 2),
                        INSTANT,
                        PARIS,
                        Month.MAY,
                        Year.of(2024),
                        Date.from(INSTANT),
                        new java.sql.Date(0),
                        Locale.UK,
                        Bytes.utf8("a"),
                        Optional.of(1),
                        Optional.empty(),
                        OptionalInt.of(1),
                        List.of(1, "a"),
                        Set.of(2, 10, "a"),
                        Map.of("b", 1, "a", List.of()),
                        Map.entry("a", 1),
                        new Box<>(1),
                        new Object(),
                        new int[] {1},
                        tree)
                .forEach(value -> objects.values(new Box<>(value)));
        objects.stored("{'content':{'b':1,'a':2,'b':3}}", "{'content':[1e400,-0,-0.0,2147483648]}");
        golden.of(Number.class).values(1, 1L, 0.5, 0.1f, new BigDecimal("0.10"), BigInteger.TEN.pow(20));
        golden.of(Serializable.class).values("a", 1L);
        golden.of(JsonNode.class)
                .values(tree, JsonNodeFactory.instance.nullNode(), JsonNodeFactory.instance.missingNode())
                .values(JsonNodeFactory.instance
                        .objectNode()
                        .put("a", new BigDecimal("19.90"))
                        .put("b", new BigDecimal("100")))
                .values(JsonNodeFactory.instance
                        .objectNode()
                        .put("a", new BigDecimal("19.5"))
                        .putPOJO("b", Month.MAY))
                .stored(
                        "[1,2147483648,9223372036854775808,1.10,1e2,1e400,-0.0,12345678901234567.89]",
                        "{'b':1,'a':2,'b':3}");
        golden.of(new TypeReference<Box<ObjectNode>>() {})
                .values(new Box<>(tree))
                .stored("{}", "{'content':null}");
        golden.of(new TypeReference<Box<JsonNode>>() {})
                .values(new Box<>(JsonNodeFactory.instance.nullNode()))
                .stored("{}");
    }

    private void limits() {
        for (int depth : new int[] {1_000, 1_001}) {
            Object nested = 1;
            for (int i = 0; i < depth; i++) {
                nested = List.of(nested);
            }
            golden.of(Object.class).values(nested).stored("[".repeat(depth) + "]".repeat(depth));
            golden.of(BigInteger.class).values(new BigInteger("1".repeat(depth)));
            golden.of(BigDecimal.class).values(new BigDecimal("0." + "1".repeat(depth - 1)));
        }
        golden.of(new TypeReference<Map<String, Long>>() {})
                .values(Map.of("k".repeat(50_000), 1L), Map.of("k".repeat(50_001), 1L));
    }
}
