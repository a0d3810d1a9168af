package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.sql.Date;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.module.SimpleModule;

/** Checks that the JSON codec keeps values out of the log that depend on a member's time zone or locale. */
@SuppressWarnings("JavaUtilDate")
class MachineDependentValuesTest {
    private static final Time TIME = Time.valueOf("13:04:05");
    private static final Date DAY = Date.valueOf("2024-02-29");

    record Box<T>(@Nullable T content) {}

    record Typed(@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object content) {}

    record Millis(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Date content) {}

    static final class Birthday extends Date {
        private static final long serialVersionUID = 1;

        Birthday(String text) {
            super(Date.valueOf(text.substring(0, 10)).getTime());
        }
    }

    /** The bytes stand for a command in the log, or for one that an earlier client sends. */
    private static <T> void assertRefused(Codec<T> codec, T command, String type, String remedy) {
        assertThatThrownBy(() -> codec.encodeExactly(command))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll(type, remedy)
                .hasMessageNotContainingAny("13:04", "2024");
        Bytes stored = codec.encode(command);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> codec.decodeAtVersion(stored, 0))
                .withMessageContainingAll(type, remedy);
        assertThat(codec.decodeExactly(stored)).isNotNull().isEqualTo(codec.decode(stored));
    }

    private static <T> void assertTimeRefused(TypeReference<Box<T>> type, T content) {
        assertRefused(Json.codec(type), new Box<>(content), "java.sql.Time", "LocalTime");
    }

    private static <T> void assertAccepted(Codec<T> codec, T command) {
        Bytes json = codec.encodeExactly(command);
        assertThat(codec.decodeAtVersion(json, 0)).isEqualTo(codec.decode(json));
    }

    @Test
    void aSqlTimeIsRefusedInEveryPlace() {
        assertRefused(Json.codec(Time.class), TIME, "java.sql.Time", "LocalTime");
        assertTimeRefused(new TypeReference<Box<Time>>() {}, TIME);
        assertTimeRefused(new TypeReference<Box<Optional<Time>>>() {}, Optional.of(TIME));
        assertTimeRefused(new TypeReference<Box<List<Time>>>() {}, List.of(TIME));
        assertTimeRefused(new TypeReference<Box<Set<Time>>>() {}, Set.of(TIME));
        assertTimeRefused(new TypeReference<Box<Map<String, Time>>>() {}, Map.of("a", TIME));
        assertRefused(Json.codec(Typed.class), new Typed(TIME), "java.sql.Time", "LocalTime");
    }

    @Test
    void aSqlDateIsRefusedInEveryFormat() {
        Date midnightInUtc = new Date(LocalDate.of(2024, 2, 29).toEpochDay() * 86_400_000);
        assertRefused(
                Json.codec(new TypeReference<Box<Date>>() {}),
                new Box<>(midnightInUtc),
                "Box.content holds a java.sql.Date",
                "LocalDate");
        assertRefused(Json.codec(Millis.class), new Millis(DAY), "java.sql.Date", "LocalDate");
        assertRefused(
                Json.codec(new TypeReference<Box<Birthday>>() {}),
                new Box<>(new Birthday("2024-02-29")),
                "java.sql.Date",
                "LocalDate");
    }

    @Test
    void aCalendarIsRefusedBecauseItsWeeksFollowTheLocale() {
        Calendar calendar = new GregorianCalendar(TimeZone.getTimeZone("UTC"));
        assertRefused(
                Json.codec(new TypeReference<Box<Calendar>>() {}), new Box<>(calendar), "Calendar", "ZonedDateTime");
        assertRefused(
                Json.codec(new TypeReference<Map<Calendar, Integer>>() {}),
                Map.of(calendar, 1),
                "Calendar",
                "ZonedDateTime");
    }

    @Test
    void mapKeysThatAreParsedInTheLocalZoneAreRefused() {
        Map<String, Codec<?>> codecs = Map.of(
                "13:04:05", Json.codec(new TypeReference<Map<Time, Integer>>() {}),
                "2024-02-29", Json.codec(new TypeReference<Map<Date, Integer>>() {}),
                "2024-02-29 13:04:05", Json.codec(new TypeReference<Map<Timestamp, Integer>>() {}));
        codecs.forEach((key, codec) -> {
            Bytes json = Bytes.utf8("{\"" + key + "\":1}");
            assertThat(codec.decode(json)).isNotNull();
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> codec.decodeAtVersion(json, 0))
                    .withMessageContaining("java.sql.");
        });
    }

    record Named(@JsonFormat(pattern = "d MMMM yyyy") LocalDate day) {}

    record German(
            @JsonFormat(pattern = "d MMMM yyyy", locale = "de")
            LocalDate day) {}

    record Numbered(@JsonFormat(pattern = "yyyy-MM-dd") java.util.Date day) {}

    /** {@return the codec of a JVM with this default locale} */
    private static <T> Codec<T> inLocale(String tag, Class<T> type) {
        StoredFormat.Mapping mapping = StoredFormat.mapping(mapper -> {}, limits -> {});
        return new JsonCodec<>(
                type,
                mapping.mapper()
                        .rebuild()
                        .defaultLocale(Locale.forLanguageTag(tag))
                        .build(),
                mapping.commandLocale());
    }

    @Test
    void aPatternDecodesToTheSameDateInEveryLocale() {
        Numbered command = new Numbered(new java.util.Date(0));
        Bytes json = inLocale("de-DE", Numbered.class).encodeExactly(command);
        Codec<Numbered> buddhist = inLocale("th-TH", Numbered.class);

        assertThat(buddhist.decodeExactly(json)).isEqualTo(command);
        assertThat(buddhist.decode(json)).as("in an old slot").isNotEqualTo(command);
    }

    @Test
    void aCommandThatNeedsTheDefaultLocaleIsRefusedUntilItNamesThatLocale() {
        LocalDate day = LocalDate.of(2024, 3, 1);
        assertThatThrownBy(() -> inLocale("de-DE", Named.class).encodeExactly(new Named(day)))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("Name the locale in its @JsonFormat");

        assertAccepted(inLocale("en-GB", Named.class), new Named(day));
        assertAccepted(inLocale("fr-FR", German.class), new German(day));
        assertAccepted(Json.codec(Named.class, mapper -> mapper.defaultLocale(Locale.GERMANY)), new Named(day));
    }

    @Test
    void valuesThatArriveAlikeEverywhereAreAccepted() {
        assertAccepted(Json.codec(new TypeReference<Box<Time>>() {}), new Box<>(null));
        assertAccepted(Json.codec(new TypeReference<Box<List<Time>>>() {}), new Box<>(List.of()));
        assertAccepted(Json.codec(new TypeReference<Box<Timestamp>>() {}), new Box<>(new Timestamp(5)));
        assertAccepted(Json.codec(new TypeReference<Box<java.util.Date>>() {}), new Box<>(DAY));
        assertAccepted(Json.codec(new TypeReference<Box<Object>>() {}), new Box<>(TIME)); // It arrives as a string.
        assertAccepted(Json.codec(new TypeReference<Box<LocalTime>>() {}), new Box<>(LocalTime.NOON));
    }

    @Test
    void anApplicationMayDecodeTheseTypesItself() {
        ValueDeserializer<Date> days = new ValueDeserializer<>() {
            @Override
            public Date deserialize(JsonParser in, DeserializationContext context) {
                return Date.valueOf(in.getString());
            }
        };
        assertAccepted(
                Json.codec(
                        new TypeReference<Box<Date>>() {},
                        mapper -> mapper.addModule(new SimpleModule().addDeserializer(Date.class, days))),
                new Box<>(DAY));
    }
}
