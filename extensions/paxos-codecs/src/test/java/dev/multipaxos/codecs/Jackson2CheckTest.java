package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonPOJOBuilder;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JsonParser;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.module.SimpleModule;

/** Uses commands that were written for Jackson 2. An annotation with a simple name here is that of Jackson 2. */
@SuppressWarnings({"NullAway", "UnusedVariable", "UnusedMethod"}) // Only Jackson would use the members.
class Jackson2CheckTest {
    @JsonNaming(SnakeCaseStrategy.class)
    record Snake(int userId) {}

    record Quoted(
            @JsonSerialize(using = ToStringSerializer.class) long id) {}

    sealed interface Command {}

    record Deep(Map<String, List<Optional<Snake[]>>> all) implements Command {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Listed.class))
    interface Open {}

    record Listed(Quoted quoted) implements Open {}

    @JsonNaming(SnakeCaseStrategy.class)
    static class Parent {}

    static final class Child extends Parent {}

    static final class Getter {
        @JsonSerialize
        int getTotal() {
            return 1;
        }
    }

    static final class Parameter {
        @JsonCreator
        Parameter(@JsonProperty("ids") @JsonDeserialize(as = TreeSet.class) Iterable<Long> ids) {}
    }

    @Retention(RetentionPolicy.RUNTIME)
    @JacksonAnnotationsInside
    @JsonSerialize(using = ToStringSerializer.class)
    @interface AsText {}

    record Bundled(@AsText long id) {}

    @tools.jackson.databind.annotation.JsonDeserialize(builder = HalfPorted.Builder.class)
    record HalfPorted(int a) {
        @JsonPOJOBuilder(withPrefix = "")
        static final class Builder {}
    }

    record Document(JsonNode tree) {}

    record Any(Object value) {}

    @JsonNaming(SnakeCaseStrategy.class)
    @tools.jackson.databind.annotation.JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Both(
            @JsonSerialize(using = ToStringSerializer.class)
            @tools.jackson.databind.annotation.JsonSerialize(
                    using = tools.jackson.databind.ser.std.ToStringSerializer.class)
            long userId) {}

    abstract static class QuotedMixIn {
        @tools.jackson.databind.annotation.JsonSerialize(
                using = tools.jackson.databind.ser.std.ToStringSerializer.class)
        long id;
    }

    static final class Unstored {
        static Snake shared;
        transient JsonNode cache;

        @JsonIgnore
        @JsonSerialize(using = ToStringSerializer.class)
        Snake ignored;

        int count;

        JsonNode getTree() {
            return cache;
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Snake.class,
                Quoted.class,
                Command.class,
                Open.class,
                Child.class,
                Getter.class,
                Parameter.class,
                Bundled.class,
                HalfPorted.class
            })
    void anAnnotationOfJackson2IsRejectedWhenTheCodecIsCreated(Class<?> type) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.codec(type))
                .withMessageContainingAll("Jackson2CheckTest$", "Replace it with tools.jackson.databind.annotation.");
    }

    @Test
    void theMessageNamesTheClassTheFieldAndTheAnnotation() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.codec(new TypeReference<List<Quoted>>() {}))
                .withMessageStartingWith(Quoted.class.getName() + ".id has Jackson 2's annotation @JsonSerialize");
    }

    @Test
    void aTreeOfJackson2IsRejectedWhenTheCodecIsCreated() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.codec(Document.class))
                .withMessageContainingAll(JsonNode.class.getName(), "tools.jackson.databind");
    }

    @Test
    void aClassThatIsNotDeclaredIsRejectedWhenItOccurs() {
        Codec<Any> codec = Json.codec(Any.class);
        for (Object value : List.of(new Snake(1), JsonNodeFactory.instance.objectNode())) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> codec.encodeExactly(new Any(value)))
                    .withMessageContainingAll(value.getClass().getName(), "Jackson 2");
        }
    }

    @Test
    void aRegisteredSubtypeIsRejectedWhenItIsDecoded() {
        @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
        interface Extensible {}

        @JsonNaming(SnakeCaseStrategy.class)
        @JsonTypeName("Extension")
        record Extension(int a) implements Extensible {}

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.codec(Extensible.class, mapper -> mapper.registerSubtypes(Extension.class))
                        .decode(Bytes.utf8("{\"@type\":\"Extension\"}")))
                .withMessageContaining("Jackson 2's annotation @JsonNaming");
    }

    @Test
    void anAnnotationIsFoundAlthoughJackson2IsNotOnTheClassPath() throws Exception {
        ClassLoader withoutJackson2 = new ClassLoader(ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.startsWith("tools.jackson.") || name.startsWith("com.fasterxml.jackson.annotation.")) {
                    return Class.forName(name);
                }
                throw new ClassNotFoundException(name);
            }
        };
        URL tests = getClass().getProtectionDomain().getCodeSource().getLocation();
        try (URLClassLoader loader = new URLClassLoader(new URL[] {tests}, withoutJackson2)) {
            Class<?> snake = loader.loadClass(Snake.class.getName());
            assertThat(snake.getAnnotations()).isEmpty();
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Json.codec(snake))
                    .withMessageContaining("@JsonNaming");
            assertThat(Json.codec(loader.loadClass(Both.class.getName()))).isNotNull();
        }
    }

    @Test
    void aClassWithTheAnnotationsOfBothVersionsIsAccepted() {
        assertThat(Json.codec(Both.class).encodeExactly(new Both(1)).toUtf8()).isEqualTo("{\"user_id\":\"1\"}");
    }

    @Test
    void aMixInCanSupplyTheAnnotationOfJackson3() {
        Codec<Quoted> codec = Json.codec(Quoted.class, mapper -> mapper.addMixIn(Quoted.class, QuotedMixIn.class));
        assertThat(codec.encodeExactly(new Quoted(1)).toUtf8()).isEqualTo("{\"id\":\"1\"}");
    }

    @Test
    void fieldsThatAreNotStoredAreNotChecked() {
        assertThat(Json.codec(Unstored.class).encodeExactly(new Unstored()).toUtf8())
                .isEqualTo("{\"count\":0}");
    }

    @Test
    void aTypeThatTheApplicationWritesAndReadsItselfIsAccepted() {
        SimpleModule module = new SimpleModule()
                .addSerializer(Snake.class, new tools.jackson.databind.ser.std.ToStringSerializer(Snake.class))
                .addDeserializer(Snake.class, new ValueDeserializer<>() {
                    @Override
                    public Snake deserialize(JsonParser in, DeserializationContext context) {
                        return new Snake(1);
                    }
                });
        assertThat(Json.codec(Snake.class, mapper -> mapper.addModule(module))
                        .encodeExactly(new Snake(1))
                        .toUtf8())
                .isEqualTo("\"Snake[userId=1]\"");
    }
}
