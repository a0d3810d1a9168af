package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeInfo.As;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.ObjectIdGenerators.IntSequenceGenerator;
import com.fasterxml.jackson.annotation.ObjectIdGenerators.PropertyGenerator;
import com.fasterxml.jackson.annotation.ObjectIdGenerators.UUIDGenerator;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

// Only Jackson would use the members.
@SuppressWarnings({"NullAway", "UnusedVariable", "UnusedMethod", "ArrayRecordComponent"})
class AnnotationConflictsTest {
    record Point(int x) {}

    record Labelled(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS, include = As.EXTERNAL_PROPERTY)
            Object body) {}

    @JsonFormat(shape = Shape.ARRAY)
    record LabelledArray(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS, include = As.EXTERNAL_PROPERTY)
            Object body) {}

    record LabelledArrays(@JsonFormat(shape = Shape.ARRAY) List<Labelled> all) {}

    record LabelledFlat(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS, include = As.EXTERNAL_PROPERTY)
            Object body,

            @JsonUnwrapped Point point) {}

    @JsonFormat(shape = Shape.ARRAY)
    record TypedArray(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object body) {}

    record FlatLabelled(@JsonUnwrapped Labelled labelled) {}

    @JsonIdentityInfo(generator = IntSequenceGenerator.class)
    static final class Numbered {
        long id;
    }

    @JsonIdentityInfo(generator = UUIDGenerator.class)
    static final class Unique {}

    @JsonIdentityInfo(generator = PropertyGenerator.class, property = "id")
    static final class Named {
        String id;
    }

    record QuotedNumbers(@JsonFormat(shape = Shape.STRING) Numbered[] all) {}

    record QuotedKeys(
            @JsonFormat(shape = Shape.STRING) @JsonIdentityInfo(generator = PropertyGenerator.class, property = "x")
            List<Point> all) {}

    record QuotedTexts(
            @JsonFormat(shape = Shape.STRING) Unique unique,
            @JsonFormat(shape = Shape.STRING) Named named) {}

    record Numbers(Numbered[] all) {}

    static class Open {
        @JsonUnwrapped
        Point point;

        @JsonAnySetter
        void other(String name, Object value) {}
    }

    static final class OpenWithCreator extends Open {
        @JsonCreator
        OpenWithCreator(@JsonProperty("a") int a) {}
    }

    record Flat(@JsonUnwrapped Point point) {}

    record Renamed(@JsonProperty("point") @JsonUnwrapped Point part) {}

    record BothForms(@JsonUnwrapped Point point) {
        @JsonCreator
        static BothForms of(@JsonUnwrapped Point flat, @JsonProperty("nested") @JsonAlias("point") Point nested) {
            return new BothForms(nested != null ? nested : flat);
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                LabelledArray.class,
                LabelledArrays.class,
                LabelledFlat.class,
                QuotedNumbers.class,
                QuotedKeys.class,
                OpenWithCreator.class
            })
    void aConflictIsRejectedWhenTheCodecIsCreated(Class<?> type) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.codec(type))
                .withMessageContainingAll(type.getName(), " combines ");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Labelled.class,
                TypedArray.class,
                FlatLabelled.class,
                QuotedTexts.class,
                Numbers.class,
                Open.class
            })
    void similarClassesAreAccepted(Class<?> type) {
        assertThatNoException().isThrownBy(() -> Json.codec(type));
    }

    @Test
    void aClassThatIsNotDeclaredIsRejectedWhenItOccurs() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.codec(Object.class).encode(new QuotedNumbers(new Numbered[0])))
                .withMessageContaining(QuotedNumbers.class.getName() + ".all combines the shape STRING");
    }

    @Test
    void storedValuesAreReadAfterTheRemedies() {
        Numbered[] all = Json.codec(Numbers.class)
                .decode(Bytes.utf8("{\"all\":[{\"@id\":\"1\",\"id\":5},\"1\"]}"))
                .all();
        assertThat(all[1]).isSameAs(all[0]);
        assertThat(Json.codec(TypedArray.class).decode(Bytes.utf8("[null]"))).isEqualTo(new TypedArray(null));
    }

    @Test
    void aValueThatWasStoredBeforeItWasUnwrappedNeedsACreator() {
        Bytes nested = Bytes.utf8("{\"point\":{\"x\":1}}");
        for (Class<?> type : List.of(Flat.class, Renamed.class)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Json.codec(type).decode(nested))
                    .withMessageContaining("point was stored without @JsonUnwrapped");
        }
        Codec<BothForms> codec = Json.codec(BothForms.class);
        BothForms value = new BothForms(new Point(1));
        assertThat(codec.decode(nested)).isEqualTo(value);
        assertThat(codec.decode(codec.encodeExactly(value))).isEqualTo(value);
    }
}
