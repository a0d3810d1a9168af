package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A hash table that finds each proposed key proves nothing unless the keys are strings or numbers. */
class SetElementsTest {

    /** Changes its note whenever it is decoded, and equals the result. */
    record Item(int id, Optional<String> note) {
        Item {
            note = note.map(text -> text + "!");
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Item item && item.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    record Items(Set<Item> items) {}

    /** Changes its words whenever it is decoded. */
    record Words(Set<String> words) {
        Words {
            words = words.stream().map(word -> word + "!").collect(Collectors.toSet());
        }
    }

    record Notes(Map<String, Item> byName) {}

    @Test
    void an_element_that_changes_is_refused_although_its_copy_is_equal() {
        assertThatThrownBy(() ->
                        Json.codec(Items.class).encodeExactly(new Items(Set.of(new Item(1, Optional.of("a"))))))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("items[an element].note");
    }

    @Test
    void a_string_that_changes_is_refused() {
        assertThatThrownBy(() -> Json.codec(Words.class).encodeExactly(new Words(Set.of("a"))))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("words[an element]");
    }

    @Test
    void the_values_of_string_keys_are_compared() {
        Codec<Notes> codec = Json.codec(Notes.class);
        Notes stable = new Notes(Map.of("a", new Item(1, Optional.empty())));
        assertThat(codec.decode(codec.encodeExactly(stable))).isEqualTo(stable);

        assertThatThrownBy(() -> codec.encodeExactly(new Notes(Map.of("a", new Item(1, Optional.of("a"))))))
                .isInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContainingAll("byName[", "].note");
    }
}
