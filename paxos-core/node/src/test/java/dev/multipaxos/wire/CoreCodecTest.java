package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.Codec;
import dev.multipaxos.CoreCodec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.stored.RecordCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests {@link CoreCodec}. It is in this package because it uses the samples of the wire formats. */
class CoreCodecTest {
    private static final Codec<Message> MESSAGES = CoreCodec.messages();
    private static final Codec<Record> RECORDS = CoreCodec.records();

    @Test
    void every_type_of_message_survives_a_round_trip() {
        assertRoundTrips(Message.class, MESSAGES);
    }

    @Test
    void every_type_of_record_survives_a_round_trip() {
        assertRoundTrips(Record.class, RECORDS);
    }

    private static <T> void assertRoundTrips(Class<T> type, Codec<T> codec) {
        for (long seed = 1; seed <= 50; seed++) {
            for (T original : samples(type, seed)) {
                assertThat(codec.decode(RoundTripTest.inTheMiddleOfAnArray(codec.encode(original))))
                        .as("seed %d", seed)
                        .isEqualTo(original);
            }
        }
    }

    @Test
    void the_caller_may_reuse_its_buffer_after_decoding() {
        assertIndependentOfBuffer(Message.class, MESSAGES);
        assertIndependentOfBuffer(Record.class, RECORDS);
    }

    private static <T> void assertIndependentOfBuffer(Class<T> type, Codec<T> codec) {
        for (T original : samples(type, 1)) {
            byte[] buffer = codec.encode(original).toArray();
            T decoded = codec.decode(Bytes.wrap(buffer));
            Arrays.fill(buffer, (byte) 0);

            assertThat(decoded).isEqualTo(original);
        }
    }

    /** {@return a sample of each subtype} */
    private static <T> List<T> samples(Class<T> type, long seed) {
        Samples samples = new Samples(seed);
        List<T> found = new ArrayList<>();
        List<Class<?>> types = new ArrayList<>();
        for (Format format : Format.all()) {
            Object sample = format.sample().apply(samples);
            Object content = sample instanceof Format.Framed framed ? framed.content() : sample;
            if (type.isInstance(content)) {
                found.add(type.cast(content));
                types.add(content.getClass());
            }
        }
        assertThat(types).containsAll(RoundTripTest.leaves(type).toList());
        return found;
    }

    @Test
    void a_membership_change_without_storage_ids_survives_a_round_trip() {
        Record change = new Record.Chosen(1, new Value.Reconfigure(7, 0, Configuration.majority(1, 2, 4)));

        assertThat(RECORDS.decode(RECORDS.encode(change))).isEqualTo(change);
    }

    @Test
    void a_message_is_a_frame_between_members() throws WireException {
        for (Message message : samples(Message.class, 1)) {
            assertThat(Format.decodePeer(MESSAGES.encode(message)).content()).isEqualTo(message);
        }
    }

    @Test
    void a_record_is_its_kind_followed_by_the_bytes_in_a_journal() {
        for (Record record : samples(Record.class, 1)) {
            Bytes encoded = RECORDS.encode(record);

            assertThat((int) encoded.get(0)).isEqualTo(RecordCodec.kind(record));
            assertThat(encoded.slice(1, encoded.length() - 1))
                    .isEqualTo(Format.joined(RecordCodec.head(record), RecordCodec.body(record)));
        }
    }

    /** Applications store these bytes, so they must never change. */
    @Test
    void the_bytes_of_a_proposal_and_of_a_vote_are_fixed() {
        Ballot ballot = new Ballot(2, 3);
        Value value = new Value.Batch(5, Bytes.utf8("hi"));

        assertThat(hex(MESSAGES.encode(new Message.Accept(ballot, 7, value, 6))))
                .isEqualTo("1b100118012001a201120a04080210031006180722060802100218056869");
        assertThat(hex(RECORDS.encode(new Record.Accepted(7, ballot, value))))
                .isEqualTo("021008071204080210031a060802100218056869");
    }

    private static String hex(Bytes bytes) {
        return HexFormat.of().formatHex(bytes.toArray());
    }

    @Test
    void truncated_bytes_are_refused() {
        assertRefusesEveryPrefix(Message.class, MESSAGES, "the bytes are not a message of the core: ");
        assertRefusesEveryPrefix(Record.class, RECORDS, "the bytes are not a record of the core: ");
    }

    private static <T> void assertRefusesEveryPrefix(Class<T> type, Codec<T> codec, String problem) {
        for (T sample : samples(type, 1)) {
            Bytes whole = codec.encode(sample);
            for (int length = 0; length < whole.length(); length += 1 + length / 16) {
                Bytes prefix = whole.slice(0, length);
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> codec.decode(prefix))
                        .withMessageStartingWith(problem);
            }
        }
    }

    @Test
    void altered_bytes_are_decoded_or_refused_but_cause_no_other_exception() {
        assertToleratesAlteredBytes(Message.class, MESSAGES);
        assertToleratesAlteredBytes(Record.class, RECORDS);
    }

    private static <T> void assertToleratesAlteredBytes(Class<T> type, Codec<T> codec) {
        SplittableRandom random = new SplittableRandom(1);
        for (T sample : samples(type, 2)) {
            for (int round = 0; round < 100; round++) {
                byte[] bytes = codec.encode(sample).toArray();
                bytes[random.nextInt(Math.min(bytes.length, 64))] = (byte) random.nextInt();
                try {
                    assertThat(codec.decode(Bytes.wrap(bytes))).isNotNull();
                } catch (IllegalArgumentException e) {
                    assertThat(e).hasMessageStartingWith("the bytes are not a ");
                }
            }
        }
    }

    @Test
    void the_messages_and_records_of_the_runtime_are_refused() {
        Samples samples = new Samples(1);
        Bytes forward = Format.encodePeer(new Format.Framed(samples.envelope(), samples.forward()));
        Bytes lease = Format.joined(
                Bytes.wrap(new byte[] {RecordCodec.LEASE_LIMIT}), RecordCodec.encode(samples.leaseLimit()));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> MESSAGES.decode(forward))
                .withMessageContaining("control message");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RECORDS.decode(lease))
                .withMessageContaining("belongs to the runtime");
    }
}
