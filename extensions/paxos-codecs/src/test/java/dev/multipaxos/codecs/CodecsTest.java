package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;

class CodecsTest {
    sealed interface Command {}

    sealed interface Nested extends Command {}

    record Put(double value, String key) implements Command {
        public boolean isEmpty() {
            return key.isEmpty();
        }
    }

    record Clear() implements Nested {}

    record Batch(Set<Command> all, Map<String, Long> sizes) implements Command {}

    record Schedule(ZonedDateTime at, Optional<Command> command) implements Command {}

    enum Switch implements Command {
        ON
    }

    sealed interface Ambiguous {
        record Same() implements Ambiguous {}

        interface Other {
            record Same() implements Ambiguous {}
        }
    }

    private final Codec<Command> codec = Json.codec(Command.class);

    private static Bytes json(String text) {
        return Bytes.utf8(text.replace('\'', '"'));
    }

    @Test
    void aNullFieldIsNotWritten() {
        Bytes older = json("{'@type':'Put','value':1.0}");
        assertThat(codec.encode(codec.decode(older))).isEqualTo(older);
    }

    @Test
    void jsonMatchesTheGoldenText() {
        Command batch = new Batch(
                Set.of(new Put(Double.parseDouble("2e23"), "k"), new Clear(), Switch.ON), Map.of("b", 2L, "a", 1L));
        Bytes golden = json("{'@type':'Batch','all':[['Switch','ON'],{'@type':'Clear'},"
                + "{'@type':'Put','key':'k','value':2.0E23}],'sizes':{'a':1,'b':2}}");
        assertThat(codec.encode(batch).toUtf8()).isEqualTo(golden.toUtf8());
        assertThat(codec.decode(golden)).isEqualTo(batch);
        assertThat(((Batch) codec.decode(golden)).all())
                .containsExactly(Switch.ON, new Clear(), new Put(Double.parseDouble("2e23"), "k"));
    }

    @Test
    void genericsTimesAndNullResultsSurviveARoundTrip() {
        Codec<List<Command>> lists = Json.codec(new TypeReference<List<Command>>() {});
        List<Command> value = List.of(new Schedule(
                ZonedDateTime.parse("2026-01-02T03:04:05.000000006+01:00[Europe/Paris]"), Optional.of(new Clear())));
        assertThat(lists.decode(lists.encode(value))).isEqualTo(value);
        assertThat(codec.decode(Objects.requireNonNull(codec.encodeNull()))).isNull();
    }

    @Test
    void olderCommandsAreAcceptedAndNewerOnesRejected() {
        assertThat(codec.decode(json("{'@type':'Put','key':'k'}"))).isEqualTo(new Put(0, "k"));
        assertThatThrownBy(() -> codec.decode(json("{'@type':'Swap'}"))).hasMessageContaining("Swap");
        Bytes newer = json("{'@type':'Clear','prefix':'a'}");
        assertThatThrownBy(() -> codec.decode(newer)).hasMessageContaining("prefix");
        assertThat(Json.codec(
                                Command.class,
                                mapper -> mapper.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES))
                        .decode(newer))
                .isEqualTo(new Clear());
    }

    @Test
    void typesWithTheSameNameAreRejected() {
        assertThatThrownBy(() -> Json.codec(Ambiguous.class).encode(new Ambiguous.Same()))
                .hasMessageContaining("@JsonTypeName");
    }

    @Test
    void protobufSortsMapsAndDistinguishesNullFromEmpty() {
        Codec<Struct> structs = Protobuf.codec(Struct.parser());
        Value value = Value.getDefaultInstance();
        Struct sorted =
                Struct.newBuilder().putFields("a", value).putFields("b", value).build();
        Struct reversed =
                Struct.newBuilder().putFields("b", value).putFields("a", value).build();
        assertThat(structs.encode(reversed)).isEqualTo(structs.encode(sorted));
        assertThat(structs.decode(structs.encode(sorted))).isEqualTo(sorted);
        assertThat(structs.decode(Bytes.EMPTY)).isEqualTo(Struct.getDefaultInstance());
        assertThat(structs.encodeNull()).isEqualTo(Bytes.wrap(new byte[1]));
        assertThat(structs.decode(Bytes.wrap(new byte[1]))).isNull();
    }
}
