package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.stored.RuntimeRecord;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("scaled")
class RoundTripTest {

    static List<Format> formats() {
        return Format.all();
    }

    @ParameterizedTest
    @MethodSource("formats")
    void decoding_returns_the_encoded_object(Format format) throws WireException {
        int seeds = Boolean.getBoolean("test.quick") ? 200 : 2_000;
        for (long seed = 1; seed <= seeds; seed++) {
            Object original = format.sample().apply(new Samples(seed));
            Bytes encoded = format.encode().apply(original);

            assertThat(format.decode().decode(encoded))
                    .as("%s, seed %d", format.name(), seed)
                    .isEqualTo(original);
            assertThat(format.decode().decode(inTheMiddleOfAnArray(encoded)))
                    .as("%s in the middle of an array, seed %d", format.name(), seed)
                    .isEqualTo(original);
        }
    }

    @Test
    void every_message_and_record_type_has_a_sample() {
        Set<Class<?>> sampled = new HashSet<>();
        Samples samples = new Samples(1);
        for (Format format : Format.all()) {
            Object original = format.sample().apply(samples);
            sampled.add(
                    original instanceof Format.Framed framed ? framed.content().getClass() : original.getClass());
        }

        assertThat(sampled)
                .containsAll(Stream.of(
                                Message.class,
                                ControlMessage.class,
                                Record.class,
                                RuntimeRecord.class,
                                Hello.class,
                                ClientMessage.class,
                                SnapshotPart.class)
                        .flatMap(RoundTripTest::leaves)
                        .toList());
    }

    static Stream<Class<?>> leaves(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(RoundTripTest::leaves)
                : Stream.of(type);
    }

    static Bytes inTheMiddleOfAnArray(Bytes bytes) {
        byte[] wider = new byte[bytes.length() + 23];
        System.arraycopy(bytes.array(), bytes.offset(), wider, 11, bytes.length());
        return Bytes.wrap(wider, 11, bytes.length());
    }
}
