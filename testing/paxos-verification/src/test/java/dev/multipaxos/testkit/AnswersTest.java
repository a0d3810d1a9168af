package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException.OutcomeUnknown;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that the result of {@code apply} affects only the caller that proposed the command, and never stops a member.
 * The tests use three members and a client.
 */
@Timeout(120)
class AnswersTest {

    /** Stores each word under its first letter and returns the previous word or null, like {@code Map.put}. */
    private static final class Words<R> implements StateMachine<String, R> {
        private final Answer<R> answer;
        private final Map<String, String> words = new TreeMap<>();

        Words(Answer<R> answer) {
            this.answer = answer;
        }

        @Override
        public R apply(Context at, String word) {
            return answer.of(words.put(word.substring(0, 1), word));
        }

        @Override
        public R query(String letter) {
            return answer.of(words.get(letter));
        }

        @Override
        public Snapshot snapshot() {
            List<String> captured = List.copyOf(words.values());
            return out -> {
                DataOutputStream data = new DataOutputStream(out);
                data.writeInt(captured.size());
                for (String word : captured) {
                    data.writeUTF(word);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            words.clear();
            DataInputStream data = new DataInputStream(in);
            for (int left = data.readInt(); left > 0; left--) {
                String word = data.readUTF();
                words.put(word.substring(0, 1), word);
            }
        }
    }

    private interface Answer<R> {
        R of(@Nullable String before);
    }

    private static <R> Service<String, R> service(Answer<R> answer, Codec<R> answers) throws IOException {
        return new Service<>(() -> new Words<>(answer), id -> Codec.utf8(), answers);
    }

    @SuppressWarnings("NullAway") // Returns null, like Map.put.
    private static String asIs(@Nullable String before) {
        return before;
    }

    @Test
    void a_null_result_is_returned_to_members_and_clients() throws IOException {
        try (Service<String, String> service = service(AnswersTest::asIs, Codec.utf8())) {
            assertThat(service.node(1).propose("ant").join()).isNull();
            assertThat(service.node(2).propose("bee").join()).isNull();
            assertThat(service.client.propose("cat").join()).isNull();
            assertThat(service.node(3).propose("cow").join()).isEqualTo("cat");
            assertThat(service.client.propose("ape").join()).isEqualTo("ant");
        }
    }

    @Test
    void a_numeric_result_may_be_null() throws IOException {
        try (Service<String, Long> service = service(AnswersTest::length, Codec.int64())) {
            assertThat(service.node(1).propose("horse").join()).isNull();
            assertThat(service.client.propose("dog").join()).isNull();
            assertThat(service.client.propose("hen").join()).isEqualTo(5);
        }
    }

    @SuppressWarnings("NullAway") // An application may return null.
    private static Long length(@Nullable String before) {
        return before == null ? null : Long.valueOf(before.length());
    }

    @SuppressWarnings("NullAway") // An application may return null.
    private static Bytes bytes(@Nullable String before) {
        return before == null ? null : Bytes.utf8(before);
    }

    @Test
    void a_null_result_that_the_codec_cannot_encode_fails_the_request_and_reports_the_command_as_executed()
            throws IOException {
        try (Service<String, Bytes> service = service(AnswersTest::bytes, Codec.bytes())) {
            for (int id = 1; id <= 3; id++) {
                PaxosNode<String, Bytes> node = service.node(id);
                String word = id + "x";
                assertThatThrownBy(() -> node.propose(word).join())
                        .isInstanceOf(CompletionException.class)
                        .cause()
                        .isInstanceOf(OutcomeUnknown.class)
                        .hasMessageContaining("the command was executed, but apply returned null");
            }
            assertThatThrownBy(() -> service.client.propose("eel").join())
                    .cause()
                    .isInstanceOf(OutcomeUnknown.class)
                    .hasMessageContaining("the command was executed, but apply returned null");
            assertThat(service.client.propose("elk").join()).isEqualTo(Bytes.utf8("eel"));
            assertThat(service.node(2).propose("3y").join()).isEqualTo(Bytes.utf8("3x"));
        }
    }

    /**
     * Returns a codec that cannot encode "odd", overflows the stack on a text that ends in "!", and cannot decode
     * "one".
     */
    private static Codec<String> failingCodec() {
        return Codec.of(
                text -> {
                    if (text.equals("odd")) {
                        throw new IllegalArgumentException("there is no odd");
                    } else if (text.endsWith("!")) {
                        throw new StackOverflowError();
                    }
                    return Bytes.utf8(text).toArray();
                },
                bytes -> {
                    String text = Bytes.wrap(bytes).toUtf8();
                    if (text.equals("one")) {
                        throw new NoClassDefFoundError("of the caller");
                    }
                    return text;
                });
    }

    @Test
    void a_result_that_cannot_be_encoded_or_decoded_fails_only_its_own_request() throws IOException {
        try (Service<String, String> service = service(before -> before == null ? "none" : before, failingCodec())) {
            for (String word : List.of("odd", "one", "owl!", "ox")) {
                service.node(1).propose(word).exceptionally(thrown -> "").join();
            }
            assertThat(service.node(1).propose("odd").join()).isEqualTo("ox");
            assertThatThrownBy(() -> service.node(2).propose("one").join())
                    .cause()
                    .isInstanceOf(OutcomeUnknown.class)
                    .hasMessageContaining("the result codec threw for the value that apply returned");
            assertThatThrownBy(() -> service.node(3).propose("owl!").join())
                    .cause()
                    .isInstanceOf(NoClassDefFoundError.class);
            assertThatThrownBy(() -> service.client.propose("ox").join())
                    .cause()
                    .isInstanceOf(OutcomeUnknown.class);
            assertThat(service.client.propose("owl").join()).isEqualTo("ox");
        }
    }

    @Test
    void commands_with_null_results_survive_a_restart() throws IOException {
        try (Service<String, Bytes> service = service(AnswersTest::bytes, Codec.bytes())) {
            service.node(1).propose("ant").exceptionally(thrown -> Bytes.EMPTY).join();
            service.node(2).snapshot().join();
            service.node(1).propose("bee").exceptionally(thrown -> Bytes.EMPTY).join();
            service.restartAll();
            assertThat(service.node(3).propose("ape").join()).isEqualTo(Bytes.utf8("ant"));
            assertThat(service.client.propose("boa").join()).isEqualTo(Bytes.utf8("bee"));
        }
    }

    /**
     * The test reads the node's status inside the result codec, because decoding is the earliest point at which a
     * caller can see a result. Decoding happens before the node has finished executing the slot.
     */
    @Test
    void the_status_shows_a_slot_as_executed_as_soon_as_one_of_its_commands_returns() throws IOException {
        AtomicReference<LongSupplier> status = new AtomicReference<>(() -> 0);
        Codec<String> shown = Codec.of(
                text -> new byte[1],
                bytes -> Long.toString(requireNonNull(status.get()).getAsLong()));
        try (Service<String, String> service = service(before -> "", shown)) {
            PaxosNode<String, String> node = service.node(1);
            status.set(() -> node.status().log().executedSlot());
            Bookmark answered = new Bookmark();

            long executed = Long.parseLong(node.propose("ant", answered).join());

            assertThat(executed).isEqualTo(answered.slot());
        }
    }

    @Test
    void a_null_command_is_rejected() throws IOException {
        try (Service<String, String> service = service(AnswersTest::asIs, Codec.utf8())) {
            assertThatThrownBy(() -> service.node(1).propose(asIs(null)))
                    .isInstanceOf(NullPointerException.class)
                    .hasMessage("the utf8 codec cannot encode null, so null cannot be proposed");
            assertThatThrownBy(() -> service.client.propose(asIs(null))).isInstanceOf(NullPointerException.class);
            assertThat(service.client.propose("cat").join()).isNull();
        }
    }
}
