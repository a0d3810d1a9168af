package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.PeerProto;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that the hand-written encoder produces exactly the same bytes as Protocol Buffers. */
class HeaderWriterTest {

    private static byte[] delimited(MessageLite message) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        message.writeDelimitedTo(bytes);
        return bytes.toByteArray();
    }

    @Test
    void numbers_of_every_length_and_sign_are_encoded_and_zeros_are_omitted() throws IOException {
        long[] numbers = IntStream.range(0, Long.SIZE)
                .mapToLong(bit -> 1L << bit)
                .flatMap(power -> LongStream.of(power - 1, power, -power))
                .toArray();
        for (long number : numbers) {
            HeaderWriter out = new HeaderWriter();
            out.fixed64(ClientProto.Result.SESSION_FIELD_NUMBER, number);
            out.int64(ClientProto.Result.SEQUENCE_FIELD_NUMBER, number);
            int narrow = (int) number;
            out.int64(ClientProto.Result.BODY_BYTES_FIELD_NUMBER, narrow);
            assertThat(out.finish().toArray())
                    .as("%d", number)
                    .isEqualTo(delimited(ClientProto.Result.newBuilder()
                            .setSession(number)
                            .setSequence(number)
                            .setBodyBytes(narrow)
                            .build()));
        }
    }

    @Test
    void nested_length_prefixes_use_as_many_bytes_as_they_need() throws IOException {
        int[] counts = IntStream.concat(IntStream.range(1, 300), IntStream.range(16_360, 16_400))
                .toArray();
        for (int count : counts) {
            PeerProto.Accepted.Builder accepted = PeerProto.Accepted.newBuilder();
            HeaderWriter out = new HeaderWriter();
            int message = out.begin(PeerProto.PeerHead.ACCEPTED_FIELD_NUMBER);
            int slots = out.begin(PeerProto.Accepted.SLOTS_FIELD_NUMBER);
            for (int i = 0; i < count; i++) {
                out.packed(i % 128);
                accepted.addSlots(i % 128);
            }
            out.end(slots);
            out.end(message);
            assertThat(out.finish().toArray())
                    .as("%d bytes", count)
                    .isEqualTo(delimited(PeerProto.PeerHead.newBuilder()
                            .setAccepted(accepted)
                            .build()));
        }
    }

    @Test
    void the_longest_field_fits_at_any_offset() throws IOException {
        int field = (1 << 29) - 1;
        for (int before = 0; before < 200; before++) {
            ByteArrayOutputStream expected = new ByteArrayOutputStream();
            CodedOutputStream coded = CodedOutputStream.newInstance(expected);
            coded.writeUInt32NoTag(before + CodedOutputStream.computeInt64Size(field, -1));
            HeaderWriter out = new HeaderWriter();
            for (int i = 0; i < before; i++) {
                out.packed(1);
                coded.writeInt64NoTag(1);
            }
            out.int64(field, -1);
            coded.writeInt64(field, -1);
            coded.flush();
            assertThat(out.finish().toArray()).isEqualTo(expected.toByteArray());
        }
    }
}
