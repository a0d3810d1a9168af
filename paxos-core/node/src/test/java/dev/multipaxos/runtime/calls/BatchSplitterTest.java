package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchSplitterTest {

    private static Command command(long sequence, int bytes) {
        return new Command(Command.Kind.APPLY, 5, sequence, 1, Bytes.wrap(new byte[bytes]));
    }

    private static Bytes onlyPiece(Bytes frame) throws WireException {
        BatchSplitter pieces = BatchSplitter.of(
                new CommandReader(frame),
                1_000,
                command -> command.payload().length() > 500 ? "it is too large" : null);
        assertThat(pieces.pieces()).hasSize(1);
        return pieces.pieces().get(0).commands();
    }

    /** The commands of a received frame are split into pieces, each of which fits into one batch. */
    @Test
    void a_piece_shares_the_array_of_the_received_frame() throws WireException {
        Bytes frame = Commands.encode(List.of(command(1, 100), command(2, 100)));
        assertThat(onlyPiece(frame).array()).isSameAs(frame.array());
    }

    @Test
    void a_small_piece_is_copied_so_that_it_does_not_retain_a_large_frame() throws WireException {
        Bytes frame = Commands.encode(List.of(command(1, 10), command(2, 5_000)));
        Bytes piece = onlyPiece(frame);
        assertThat(piece.array()).hasSize(piece.length());
        assertThat(piece).isEqualTo(Commands.encode(List.of(command(1, 10))));
    }

    /** Each piece holds as many complete commands as fit. A refused command ends the current piece. */
    @Test
    void a_new_piece_starts_when_a_piece_is_full_or_a_command_is_refused() throws WireException {
        int one = Commands.encode(List.of(command(1, 100))).length();
        List<Command> sent = List.of(
                command(1, 100),
                command(2, 100),
                command(3, 100),
                command(4, 600),
                new Command(Command.Kind.APPLY, 6, 1, 1, Bytes.wrap(new byte[100])));
        BatchSplitter pieces = BatchSplitter.of(
                new CommandReader(Commands.encode(sent)),
                2 * one,
                command -> command.payload().length() > 500 ? "it is too large" : null);

        assertThat(pieces.pieces()).extracting(BatchSplitter.Piece::count).containsExactly(2, 1, 1);
        assertThat(pieces.pieces())
                .extracting(BatchSplitter.Piece::commands)
                .containsExactly(
                        Commands.encode(sent.subList(0, 2)),
                        Commands.encode(sent.subList(2, 3)),
                        Commands.encode(sent.subList(4, 5)));
        assertThat(pieces.count()).isEqualTo(4);
        assertThat(pieces.refused()).containsExactly(new BatchSplitter.Refused(5, 4, 1, "it is too large"));
        assertThat(pieces.sessions()).containsExactly(5L, 6L);
    }

    @Test
    void later_pieces_hold_as_many_commands_as_the_first() throws WireException {
        Bytes frame = Commands.encode(Collections.nCopies(6, command(1, 100)));
        BatchSplitter pieces = BatchSplitter.of(new CommandReader(frame), frame.length() / 3, command -> null);
        assertThat(pieces.pieces()).extracting(BatchSplitter.Piece::count).containsExactly(2, 2, 2);
    }
}
