package dev.multipaxos.ranges.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.proto.RangesProto.Keys;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One replica of a range, with a log time that the test controls. */
final class LocalRange implements StateMachine.Context {

    static final long SECOND = 1_000_000;
    static final long BEGIN = 1_700_000_000 * SECOND;

    RangeMachine machine;
    long micros = BEGIN;
    private long slot;

    LocalRange(int number) {
        machine = new RangeMachine(GroupNames.of(number), Optional::empty);
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static Keys keys(String start, String end) {
        return new Span(bytes(start), bytes(end)).toKeys();
    }

    /** {@return a part of a transaction that writes the key, or deletes the key if the value is null} */
    static Part.Builder writing(String key, @Nullable String value) {
        Version.Builder write = Version.newBuilder().setKey(bytes(key));
        return Part.newBuilder().addWrites(value == null ? write : write.setValue(bytes(value)));
    }

    Response apply(Request.Builder command) {
        slot++;
        return machine.apply(this, command.build());
    }

    Response query(Request.Builder query) {
        return machine.query(query.build());
    }

    long put(String key, @Nullable String value) {
        Response answer = apply(Request.newBuilder().setCommit(writing(key, value)));
        assertThat(answer.getStatus()).isEqualTo(Status.OK);
        return answer.getTimestamp();
    }

    /** Advances the log time and applies a command so that the range sees the new time. */
    void pass(long seconds) {
        micros += seconds * SECOND;
        apply(Request.newBuilder().setHear(Nothing.getDefaultInstance()));
    }

    /** Reads a key at a timestamp. Timestamp 0 reads the newest version. */
    Response read(String key, long at) {
        return query(Request.newBuilder()
                .setRead(Read.newBuilder().setKeys(Span.of(bytes(key)).toKeys()).setAt(at)));
    }

    @Nullable
    String value(String key, long at) {
        Response answer = read(key, at);
        assertThat(answer.getStatus()).isEqualTo(Status.OK);
        return answer.getVersionsCount() == 0
                ? null
                : answer.getVersions(0).getValue().toStringUtf8();
    }

    Summary describe(Measure measure) {
        return query(Request.newBuilder().setDescribe(measure)).getSummary();
    }

    static byte[] snapshot(StateMachine<?, ?> machine) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        machine.snapshot().writeTo(out);
        return out.toByteArray();
    }

    @Override
    public long slot() {
        return slot;
    }

    @Override
    public Instant logTime() {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }
}
