package dev.multipaxos.runtime.state.execution;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.service.LibraryMachine;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the checksum of responses that a member stores. */
class RunningChecksumTest {
    private static final long SESSION = 1 << 20; // The session is opened in slot 1.

    private static class Echo implements StateMachine<String, String> {
        @Override
        public String apply(Context at, String command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private static final class LibraryEcho extends Echo implements LibraryMachine {
        @Override
        public int responseFormat() {
            return 1;
        }
    }

    private static final class Member {
        final Execution<String, String> execution =
                new Execution<>(new Echo(), Codec.utf8(), Codec.utf8(), new Sessions(SessionRules.STANDARD));
        long slot;
        long sequence;

        Member(int run) {
            execution.responses().enable(ResponseHasher.format(new Echo(), 0, 25), run, 7);
            execute(List.of(new Command(Command.Kind.OPEN, 0, 0, 0, Bytes.EMPTY)));
        }

        Member slotWith(String... responses) {
            execute(Stream.of(responses)
                    .map(text -> new Command(Command.Kind.APPLY, SESSION, ++sequence, 1, Bytes.utf8(text)))
                    .toList());
            return this;
        }

        private void execute(List<Command> commands) {
            execution.execute(++slot, new Value.Batch(1_000, Commands.encode(commands)), ResultSink.NONE);
        }

        ResponseChecksum latest() {
            return requireNonNull(execution.responses().latest());
        }
    }

    /** A change to the hash, the format or the encoding would stop every member at its next start. */
    @Test
    void the_stored_checksum_never_changes() throws IOException {
        ResponseChecksum checksum =
                new Member(3).slotWith("a", "bc").slotWith("d").latest();
        Record.ChosenUpTo prefix = new Record.ChosenUpTo(4);

        Bytes head = RecordCodec.head(prefix, checksum);

        assertThat(HexFormat.of().formatHex(head.toArray()))
                .isEqualTo("2008042a1c0d5911f16915030000001d070000002001280331fa3501a48244c0a2");
        assertThat(RecordCodec.responses(RecordCodec.kind(prefix), head)).isEqualTo(checksum);
        assertThat(RecordCodec.decode(RecordCodec.kind(prefix), head)).isEqualTo(prefix);
    }

    @Test
    void the_order_of_responses_counts_but_not_that_of_their_bytes() {
        long hash = new Member(1).slotWith("ab", "c").slotWith("d").latest().hash();

        assertThat(new Member(1).slotWith("ba", "c").slotWith("d").latest().hash())
                .isEqualTo(hash);
        assertThat(new Member(1).slotWith("c", "ab").slotWith("d").latest().hash())
                .isNotEqualTo(hash);
        assertThat(new Member(1).slotWith("d").slotWith("ab", "c").latest().hash())
                .isNotEqualTo(hash);
    }

    @Test
    void a_slot_without_responses_gives_the_journal_nothing_to_record() {
        Member member = new Member(1).slotWith("a");
        ResponseChecksum before = member.latest();

        assertThat(member.slotWith().latest()).isSameAs(before);
    }

    @Test
    void each_part_of_the_format_changes_it() {
        assertThat(List.of(
                        ResponseHasher.format(new Echo(), 0, 25),
                        ResponseHasher.format(new Echo(), 1, 25),
                        ResponseHasher.format(new Echo(), 0, 26),
                        ResponseHasher.format(new LibraryEcho(), 0, 25)))
                .doesNotHaveDuplicates();
    }

    @Test
    void a_snapshot_holds_the_checksum_and_a_restore_begins_a_new_series() throws IOException {
        Member source = new Member(1).slotWith("a");
        Member receiver = new Member(2);
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        source.execution.capture(source.slot).writeTo(written, HeapSnapshots.FOUNDING, 1);
        InputStream in = new ByteArrayInputStream(written.toByteArray());
        SnapshotPart.Header header = SnapshotCodec.readHeader(in);
        SnapshotCodec.readConfiguration(in);

        receiver.execution.restore(header, in);

        assertThat(receiver.execution.responses().restored()).isEqualTo(source.latest());
        ResponseChecksum own = receiver.execution.responses().at(source.slot);
        assertThat(own).isEqualTo(own.origin());
        assertThat(own.run()).isEqualTo(2);
    }
}
