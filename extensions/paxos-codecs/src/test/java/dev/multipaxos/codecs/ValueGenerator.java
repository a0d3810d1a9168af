package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.multipaxos.bytes.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/** Generates nested types and their values from a seed. */
@SuppressWarnings({"NullAway", "JavaUtilDate"}) // Applications put both nulls and dates into commands.
final class ValueGenerator {

    /**
     * A type and a source of its values.
     *
     * @param isExact whether JSON can represent every value, so that none may be refused
     */
    record Kind(JavaType type, Supplier<Object> values, boolean isExact) {}

    record Box<T>(T content) {}

    record Pair<A, B>(A first, @JsonProperty("2nd") B second) {}

    /** Has no {@code equals}. */
    static final class Holder<T> {
        T content;
    }

    static final class Expiring {
        Integer ttlSeconds = 60;
        Optional<String> owner = Optional.of("nobody");
        Optional<String> note;
    }

    static sealed class Booking permits Refund {
        long cents;
    }

    static final class Refund extends Booking {}

    sealed interface Shape {}

    record Circle(double radius, Optional<String> label) implements Shape {}

    record Point() implements Shape {}

    enum Colour implements Shape {
        RED,
        GREEN
    }

    private static final TypeFactory TYPES = TypeFactory.createDefaultInstance();

    private final SplittableRandom random;
    private final List<Kind> keys;
    private final List<Kind> leaves = new ArrayList<>();

    ValueGenerator(long seed) {
        random = new SplittableRandom(seed);
        keys = List.of(
                exact(String.class, this::text),
                exact(Long.class, () -> oneOf(0L, 5L, Long.MIN_VALUE, random.nextLong())),
                exact(Integer.class, random::nextInt),
                exact(UUID.class, () -> new UUID(random.nextLong(), random.nextLong())),
                exact(LocalDate.class, () -> LocalDate.ofEpochDay(random.nextInt(-100_000, 100_000))),
                exact(Colour.class, () -> oneOf(Colour.RED, Colour.GREEN)));
        leaves.addAll(keys);
        leaves.addAll(List.of(
                exact(Boolean.class, random::nextBoolean),
                exact(Byte.class, () -> (byte) random.nextInt()),
                exact(Character.class, () -> (char) random.nextInt('!', 0xd800)),
                exact(Double.class, this::real),
                exact(Float.class, () -> oneOf(-0f, 0.1f, Float.NaN, Float.intBitsToFloat(random.nextInt(1 << 30)))),
                exact(BigDecimal.class, this::decimal),
                exact(BigInteger.class, () -> decimal().unscaledValue().pow(3)),
                exact(byte[].class, this::bytes),
                exact(long[].class, () -> random.longs(random.nextInt(3)).toArray()),
                exact(Bytes.class, () -> Bytes.wrap(bytes()).slice(1, 2)),
                exact(URI.class, () -> URI.create("urn:item:" + random.nextInt(100))),
                exact(Instant.class, this::instant),
                exact(Duration.class, () -> Duration.ofNanos(random.nextLong())),
                exact(Period.class, () -> Period.of(random.nextInt(3), random.nextInt(20), -random.nextInt(40))),
                exact(LocalDateTime.class, () -> LocalDateTime.ofInstant(instant(), ZoneOffset.UTC)),
                exact(OffsetDateTime.class, () -> instant().atOffset(ZoneOffset.ofHours(random.nextInt(-9, 9)))),
                exact(ZonedDateTime.class, () -> instant().atZone(ZoneId.of(oneOf("Z", "UTC", "Europe/Paris")))),
                exact(Shape.class, () -> oneOf(new Point(), Colour.RED, new Circle(real(), optionalText()))),
                inexact(OptionalLong.class, () -> oneOf(OptionalLong.empty(), OptionalLong.of(random.nextLong()))),
                inexact(Date.class, () -> oneOf(Date.from(instant()), java.sql.Timestamp.from(instant()))),
                inexact(Locale.class, () -> oneOf(Locale.UK, Locale.ROOT, Locale.forLanguageTag("sr-Latn-RS"))),
                inexact(Number.class, () -> oneOf(1, 1L, 0.5, 0.1f, decimal())),
                inexact(Object.class, () -> oneOf(1, 1L, real(), text(), decimal(), instant(), new Point(), Set.of())),
                inexact(Booking.class, () -> oneOf(new Booking(), new Refund())),
                inexact(Expiring.class, this::expiring),
                new Kind(generic(SortedSet.class, TYPES.constructType(String.class)), this::sorted, false)));
    }

    /** {@return a random record type} */
    Kind command() {
        return box(kind(random.nextInt(4)));
    }

    private Kind kind(int depth) {
        if (depth == 0) {
            return leaves.get(random.nextInt(leaves.size()));
        }
        Kind inner = kind(depth - 1);
        JavaType type = inner.type();
        return switch (random.nextInt(10)) {
            case 0 -> box(inner);
            case 1 -> pair(inner, kind(depth - 1));
            case 2 -> new Kind(generic(Holder.class, type), () -> holder(inner), inner.isExact());
            case 3 -> new Kind(generic(List.class, type), () -> some(inner), inner.isExact());
            case 4 -> new Kind(generic(Set.class, type), () -> new HashSet<>(some(inner)), inner.isExact());
            case 5 -> map(keys.get(random.nextInt(keys.size())), inner);
            case 6 ->
                new Kind(generic(Collection.class, type), () -> oneOf(some(inner), Set.copyOf(some(inner))), false);
            case 7 -> new Kind(type, () -> oneOf(null, inner.values().get()), false);
            default ->
                new Kind(
                        generic(Optional.class, type),
                        () -> Optional.ofNullable(oneOf(null, inner.values().get())),
                        inner.isExact() && !type.hasRawClass(Optional.class));
        };
    }

    private Kind box(Kind inner) {
        return new Kind(
                generic(Box.class, inner.type()), () -> new Box<>(inner.values().get()), inner.isExact());
    }

    private Kind pair(Kind first, Kind second) {
        return new Kind(
                generic(Pair.class, first.type(), second.type()),
                () -> new Pair<>(first.values().get(), second.values().get()),
                first.isExact() && second.isExact());
    }

    private Kind map(Kind key, Kind value) {
        Supplier<Object> maps = () -> {
            Map<Object, Object> map = new HashMap<>();
            some(key).forEach(each -> map.put(each, value.values().get()));
            return map;
        };
        return new Kind(generic(Map.class, key.type(), value.type()), maps, value.isExact());
    }

    private static Kind exact(Class<?> type, Supplier<Object> values) {
        return new Kind(TYPES.constructType(type), values, true);
    }

    private static Kind inexact(Class<?> type, Supplier<Object> values) {
        return new Kind(TYPES.constructType(type), values, false);
    }

    static JavaType mapOf(Class<?> key, Class<?> value) {
        return TYPES.constructMapType(Map.class, key, value);
    }

    private static JavaType generic(Class<?> type, JavaType... arguments) {
        return TYPES.constructParametricType(type, arguments);
    }

    @SafeVarargs
    private <T> T oneOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private List<Object> some(Kind kind) {
        return Stream.generate(kind.values())
                .limit(random.nextInt(4))
                .filter(value -> value != null)
                .toList();
    }

    private Holder<Object> holder(Kind inner) {
        Holder<Object> holder = new Holder<>();
        holder.content = inner.values().get();
        return holder;
    }

    private Expiring expiring() {
        Expiring value = new Expiring();
        value.ttlSeconds = oneOf(null, 0, 60);
        value.owner = oneOf(null, optionalText(), optionalText());
        value.note = oneOf(null, optionalText());
        return value;
    }

    private SortedSet<String> sorted() {
        SortedSet<String> set = random.nextBoolean() ? new TreeSet<>() : new TreeSet<>(Comparator.reverseOrder());
        set.addAll(List.of("a", "b"));
        return set;
    }

    private String text() {
        return oneOf("", "null", " a\"\\\n\0", "\u00e9\ud83d\ude00", "k" + random.nextInt(100));
    }

    private Optional<String> optionalText() {
        return Optional.ofNullable(oneOf(null, text()));
    }

    private double real() {
        return oneOf(-0.0, 1.0, Double.NaN, Double.NEGATIVE_INFINITY, Double.longBitsToDouble(random.nextLong()));
    }

    private BigDecimal decimal() {
        return BigDecimal.valueOf(oneOf(0L, 100L, random.nextLong()), random.nextInt(-5, 25));
    }

    private byte[] bytes() {
        byte[] bytes = new byte[random.nextInt(3, 8)];
        random.nextBytes(bytes);
        return bytes;
    }

    private Instant instant() {
        return Instant.ofEpochSecond(random.nextLong(4_000_000_000L), oneOf(0, random.nextInt(1_000_000_000)));
    }

    /**
     * {@return a text that is equal for two generated values only if a state machine cannot tell them apart}
     *
     * @param isExact false to omit what a field of type Object, Number or Collection does not declare: the class of a
     *     number, an instant or a point, and whether a collection is a set
     */
    static String describe(Object value, boolean isExact) {
        if (value instanceof Box<?> box) {
            return "Box(" + describe(box.content(), isExact) + ")";
        } else if (value instanceof Pair<?, ?> pair) {
            return "Pair(" + describe(pair.first(), isExact) + ", " + describe(pair.second(), isExact) + ")";
        } else if (value instanceof Holder<?> holder) {
            return "Holder(" + describe(holder.content, isExact) + ")";
        } else if (value instanceof Expiring expiring) {
            return "Expiring" + Arrays.asList(expiring.ttlSeconds, expiring.owner, expiring.note);
        } else if (value instanceof Booking booking) {
            return booking.getClass().getSimpleName() + booking.cents;
        } else if (value instanceof Optional<?> optional) {
            return "Optional(" + describe(optional.orElse(null), isExact) + ")";
        } else if (value instanceof Map<?, ?> map) {
            return "Map" + describe(map.entrySet(), isExact);
        } else if (value instanceof Map.Entry<?, ?> entry) {
            return describe(entry.getKey(), isExact) + "=" + describe(entry.getValue(), isExact);
        } else if (value instanceof Collection<?> all) {
            Stream<String> texts = all.stream().map(element -> describe(element, isExact));
            return (all instanceof Set || !isExact) && !(all instanceof SortedSet)
                    ? texts.sorted().collect(Collectors.joining(", ", "{", "}"))
                    : texts.collect(Collectors.joining(", ", "[", "]"));
        } else if (value instanceof Bytes bytes) {
            return "Bytes" + Arrays.toString(bytes.toArray());
        } else if (value instanceof Date date) {
            return date.getClass().getSimpleName() + date.toInstant();
        } else if (!isExact && value instanceof Number number && Double.isFinite(number.doubleValue())) {
            return new BigDecimal(number.toString()).stripTrailingZeros().toString();
        } else if (!isExact && (value instanceof Number || value instanceof Instant || value instanceof String)) {
            return "'" + value + "'";
        } else if (!isExact && value instanceof Point) {
            return "Map{}";
        }
        return value == null ? "null" : value.getClass().getSimpleName() + Arrays.deepToString(new Object[] {value});
    }
}
