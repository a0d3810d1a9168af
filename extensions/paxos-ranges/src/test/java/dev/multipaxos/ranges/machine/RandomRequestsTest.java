package dev.multipaxos.ranges.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that every decodable request gets a response, and that restoring a replica from a snapshot does not change its
 * responses.
 */
@Tag("scaled")
class RandomRequestsTest {

    private static final long[] NUMBERS = {0, 0, 1, 1, 1, 2, 2, 3, -1, LocalRange.BEGIN, Long.MAX_VALUE, Long.MIN_VALUE
    };
    private static final List<ByteString> KEYS = Stream.concat(
                    Stream.of("", "a", "a\0", "b", "c").map(LocalRange::bytes),
                    Stream.of(Span.ALL.end(), Span.ALL.end()))
            .toList();

    @Test
    void a_range_never_throws_and_its_snapshot_preserves_its_complete_state() throws IOException {
        int seeds = Boolean.getBoolean("test.quick") ? 8 : 40;
        for (long seed = 1; seed <= seeds; seed++) {
            String name = GroupNames.of(seed % 4 == 0 ? 2 : 1);
            compare(seed, () -> new RangeMachine(name, Optional::empty));
        }
    }

    @Test
    void the_directory_never_throws_and_its_snapshot_preserves_its_complete_state() throws IOException {
        for (long seed = 1; seed <= 40; seed++) {
            compare(seed, () -> new DirectoryMachine(Interval::getDefaultInstance, () -> true));
        }
    }

    private static void compare(long seed, Supplier<StateMachine<Request, Response>> factory) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        LocalRange log = new LocalRange(1);
        StateMachine<Request, Response> steady = factory.get();
        StateMachine<Request, Response> restored = factory.get();
        List<FieldDescriptor> kinds = Request.getDescriptor().getOneofs().get(0).getFields();
        for (int step = 0; step < 400; step++) {
            Request.Builder builder = Request.newBuilder().setSeen(random.nextInt(8) == 0 ? number(random) : 0);
            builder.setFormat(step == 10 * seed ? Messages.FORMAT_2 : 0);
            fill(builder, kinds.get(random.nextInt(kinds.size())), random);
            Request request = Messages.REQUESTS.decode(Messages.REQUESTS.encode(builder.build()));
            log.micros += random.nextLong(5 * LocalRange.SECOND);
            assertThat(steady.query(request).getStatus()).isNotEqualTo(Status.UNRECOGNIZED);
            assertThat(restored.apply(log, request)).as("seed %d", seed).isEqualTo(steady.apply(log, request));
            if (random.nextInt(20) == 0) {
                byte[] snapshot = LocalRange.snapshot(restored);
                restored = factory.get();
                restored.restore(new ByteArrayInputStream(snapshot));
                assertThat(snapshot).as("seed %d", seed).isEqualTo(LocalRange.snapshot(steady));
                assertThat(restored.digest(log)).as("seed %d", seed).isEqualTo(steady.digest(log));
            }
        }
    }

    private static long number(SplittableRandom random) {
        return NUMBERS[random.nextInt(NUMBERS.length)];
    }

    private static void fill(Message.Builder message, FieldDescriptor field, SplittableRandom random) {
        Object value = switch (field.getJavaType()) {
            case LONG -> number(random);
            case INT -> (int) number(random);
            case STRING -> "text";
            case BOOLEAN -> random.nextBoolean();
            case ENUM -> field.getEnumType().getValues().get(random.nextInt(3));
            case MESSAGE -> {
                Message.Builder inner = message.newBuilderForField(field);
                List<FieldDescriptor> parts = field.getMessageType().getFields();
                for (FieldDescriptor part :
                        inner instanceof Request.Builder ? List.of(parts.get(random.nextInt(parts.size()))) : parts) {
                    for (int count = random.nextInt(3); count > 0; count--) {
                        fill(inner, part, random);
                    }
                }
                yield inner.build();
            }
            default -> KEYS.get(random.nextInt(KEYS.size()));
        };
        if (field.isRepeated()) {
            message.addRepeatedField(field, value);
        } else {
            message.setField(field, value);
        }
    }

    @Test
    void malformed_requests_are_rejected_before_they_enter_the_log() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Messages.REQUESTS.decode(Bytes.utf8("hello")))
                .withMessageContaining("not a valid paxos-ranges request");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Messages.REQUESTS.decode(Bytes.EMPTY))
                .withMessageContaining("later version");
    }
}
