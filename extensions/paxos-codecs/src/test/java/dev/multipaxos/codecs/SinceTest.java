package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonPOJOBuilder;

@SuppressWarnings({"NullAway", "UnusedVariable"}) // The commands contain nulls, and Jackson reads them.
class SinceTest {
    sealed interface Command {}

    record Put(
            String key,
            @Since(2) Optional<String> tag,
            @Since(2) @JsonProperty("ttl") int ttlSeconds,
            @Since(2) Command then)
            implements Command {}

    @Since(2)
    record Move(String key) implements Command {}

    record Batch(List<Command> all, Map<Mode, Long> counts, EnumSet<Mode> modes, Move move) implements Command {}

    record Explicit(@Since(2) String tag) implements Command {
        Explicit(String tag) {
            this.tag = tag;
        }
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    static final class Mutable implements Command {
        @Since(2)
        int limit = 10;
    }

    static final class Created implements Command {
        @Since(2)
        private final String tag;

        @JsonCreator
        Created(@JsonProperty("tag") String tag) {
            this.tag = tag;
        }
    }

    @JsonDeserialize(builder = Builder.class)
    static final class Built implements Command {
        @Since(2)
        String tag;
    }

    @JsonPOJOBuilder(withPrefix = "")
    static final class Builder {
        private final Built built = new Built();

        @Since(2)
        Builder tag(String tag) {
            built.tag = tag;
            return this;
        }

        Built build() {
            return built;
        }
    }

    enum Mode implements Command {
        OLD,
        @Since(2)
        NEW
    }

    private static final Codec<Command> CODEC = Json.codec(Command.class);

    private static Bytes json(String text) {
        return Bytes.utf8(text.replace('\'', '"'));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'@type':'Put','tag':'t'}                   | the field Put.tag
            {'@type':'Put','tag':null}                  | the field Put.tag
            {'@type':'Put','ttl':0}                     | the field Put.ttl
            {'@type':'Put','then':{'@type':'Put'}}      | the field Put.then
            {'@type':'Explicit','tag':'t'}              | the field Explicit.tag
            {'@type':'Mutable','limit':10}              | the field Mutable.limit
            {'@type':'Mutable','limit':null}            | the field Mutable.limit
            {'@type':'Created','tag':'t'}               | the field Created.tag
            {'@type':'Built','tag':'t'}                 | the field Builder.tag
            {'@type':'Move'}                            | the type Move
            {'@type':'Batch','move':{}}                 | the type Move
            {'@type':'Batch','all':[{'@type':'Move'}]}  | the type Move
            ['Mode','NEW']                              | the constant Mode.NEW
            {'@type':'Batch','counts':{'NEW':1}}        | the constant Mode.NEW
            {'@type':'Batch','modes':['NEW']}           | the constant Mode.NEW
            """)
    void jsonThatMentionsANewElementNeedsItsVersion(String text, String element) {
        assertThatThrownBy(() -> CODEC.decodeAtVersion(json(text), 1))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessage(element + " needs version 2 of the application");
        assertThat(CODEC.decodeAtVersion(json(text), 2))
                .usingRecursiveComparison()
                .isEqualTo(CODEC.decode(json(text)));
    }

    @Test
    void aCommandThatLeavesTheNewFieldsAloneIsWrittenAsTheOldVersionWritesIt() {
        Map<String, Command> commands = Map.of(
                "{'@type':'Put','key':'k'}", new Put("k", Optional.empty(), 0, null),
                "{'@type':'Explicit'}", new Explicit(null),
                "{'@type':'Mutable'}", new Mutable(),
                "{'@type':'Created'}", new Created(null),
                "{'@type':'Built'}", new Built(),
                "{'@type':'Batch','counts':{'OLD':1}}", new Batch(null, Map.of(Mode.OLD, 1L), null, null),
                "['Mode','OLD']", Mode.OLD);
        commands.forEach((text, command) -> {
            assertThat(CODEC.encodeExactly(command).toUtf8())
                    .isEqualTo(json(text).toUtf8());
            assertThat(CODEC.decodeAtVersion(json(text), 1))
                    .usingRecursiveComparison()
                    .isEqualTo(command);
        });
    }
}
