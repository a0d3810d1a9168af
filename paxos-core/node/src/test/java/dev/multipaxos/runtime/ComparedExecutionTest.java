package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.state.execution.DigestAccumulator;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.IntervalDigest;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Command.Kind;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that members that execute the same log compute the same digests, even after restoring a snapshot. */
class ComparedExecutionTest {

    private static final long MILLIS = 100;
    private static final long BEGIN_MILLIS = 1_000_000;
    private static final SessionRules RULES = new SessionRules(1_000, 16, 2, 4_000);
    private static final long SESSION = 1 << 20; // The session is opened in slot 1.

    private static final class Sum implements StateMachine<Long, Long> {
        private long sum;

        @Override
        public Long apply(Context at, Long delta) {
            sum += delta;
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            long captured = sum;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = new DataInputStream(in).readLong();
        }
    }

    /** A member and the interval digests that it has reported. */
    private static final class Member {
        private final List<IntervalDigest> reported = new ArrayList<>();
        private final Execution<Long, Long> execution;

        Member() {
            Sum sum = new Sum();
            execution = new Execution<>(sum, Codec.int64(), Codec.int64(), new Sessions(RULES));
            execution.enableDigests(new DigestAccumulator(sum, MILLIS, TimeSource.SYSTEM, reported::add));
        }

        void execute(long slot, long time, Command... commands) {
            execution.execute(
                    slot, new Value.Batch(BEGIN_MILLIS + time, Commands.encode(List.of(commands))), ResultSink.NONE);
        }
    }

    private static Command add(long sequence) {
        return new Command(Kind.APPLY, SESSION, sequence, 1, Codec.int64().encode(1L));
    }

    private static void restore(Member from, long slot, Member to) throws IOException {
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        from.execution.capture(slot).writeTo(written, HeapSnapshots.FOUNDING, 1);
        InputStream in = new ByteArrayInputStream(written.toByteArray());
        SnapshotPart.Header header = SnapshotCodec.readHeader(in);
        SnapshotCodec.readConfiguration(in);
        to.execution.restore(header, in);
    }

    @Test
    void commands_that_are_repeated_refused_or_expired_are_not_counted() {
        Member member = new Member();
        member.execute(1, 10, new Command(Kind.OPEN, 0, 0, 0, Bytes.EMPTY));
        member.execute(2, 20, add(1), add(1), add(2));
        member.execute(3, 30, add(2), add(1_000));
        member.execute(4, 110);
        assertThat(member.reported).extracting(IntervalDigest::commands).containsExactly(2L);
        member.execute(5, 5_000, new Command(Kind.APPLY, 7L << 20, 1, 1, Bytes.EMPTY));
        member.execute(6, 6_000);
        assertThat(member.reported).extracting(IntervalDigest::commands).containsExactly(2L, 0L, 0L);
    }

    @Test
    void a_member_that_restored_a_snapshot_reports_digests_from_the_next_interval() throws IOException {
        Member first = new Member();
        Member other = new Member();
        for (Member member : List.of(first, other)) {
            member.execute(1, 10, new Command(Kind.OPEN, 0, 0, 0, Bytes.EMPTY));
            member.execute(2, 20, add(1));
        }
        first.execute(3, 30, add(2));
        restore(first, 3, other);
        for (Member member : List.of(first, other)) {
            member.execute(4, 40, add(3));
            member.execute(5, 120, add(4));
            member.execute(6, 210);
        }
        assertThat(first.reported).extracting(IntervalDigest::upTo).containsExactly(4L, 5L);
        assertThat(other.reported).extracting(IntervalDigest::commands).containsExactly(0L, 1L);
        assertThat(other.reported.get(0).history())
                .isEqualTo(first.reported.get(0).history());
        assertThat(other.reported.get(1)).isEqualTo(first.reported.get(1));
    }
}
