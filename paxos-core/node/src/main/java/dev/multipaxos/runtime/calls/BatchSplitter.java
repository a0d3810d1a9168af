package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds received commands after they have been validated and split into pieces. Each piece consists of whole commands
 * and fits into a batch. The pieces normally share the memory of the network frame in which the commands arrived. If
 * most of the frame's bytes are rejected, the pieces are copied instead, so that a few accepted bytes do not keep a
 * large frame in memory.
 *
 * @param pieces the pieces; each is within the size limit or holds a single command
 * @param count the number of commands in all pieces
 * @param refused the rejected commands, which are not included in any piece
 * @param sessions the session ids of the accepted commands, in order; consecutive commands from the same session share
 *     one entry
 */
record BatchSplitter(List<Piece> pieces, int count, List<Refused> refused, List<Long> sessions) {

    /**
     * Consecutive commands.
     *
     * @param commands the commands, in the layout of {@link Commands}
     */
    record Piece(Bytes commands, int count) {}

    /**
     * A command that must not enter the log.
     *
     * @param why the human-readable reason. It is truncated because it may come from the application and so may have
     *     any length
     */
    record Refused(long session, long sequence, long acknowledgedBelow, String why) {
        private static final int WHY_CHARS_MAX = 500;

        Refused {
            why = why.length() <= WHY_CHARS_MAX ? why : why.substring(0, WHY_CHARS_MAX);
        }
    }

    /** Decides which commands may enter the log. */
    interface CommandValidator {
        /** {@return the reason for rejecting a command; null if it is accepted} */
        @Nullable
        String problem(CommandReader command);

        /** {@return the new payload of the command that was just accepted; null if the command is unchanged} */
        default @Nullable Bytes replacement() {
            return null;
        }
    }

    /**
     * Validates and splits commands.
     *
     * @param command a reader that is positioned before the first command
     * @param pieceBytesMax the maximum size of a piece
     * @param validator decides which commands are rejected
     */
    static BatchSplitter of(CommandReader command, int pieceBytesMax, CommandValidator validator) {
        Bytes commands = command.commands();
        Cutter cutter = new Cutter(commands, pieceBytesMax, validator);
        while (command.next()) {
            cutter.next(command);
        }
        cutter.cut();
        BatchSplitter pieces = new BatchSplitter(cutter.pieces, cutter.total, cutter.refused, cutter.sessions);
        return 2 * pieces.bytes() < commands.length() ? pieces.copied() : pieces;
    }

    private BatchSplitter copied() {
        List<Piece> own = pieces.stream()
                .map(piece -> new Piece(Bytes.wrap(piece.commands().toArray()), piece.count()))
                .toList();
        return new BatchSplitter(own, count, refused, sessions);
    }

    /** Returns the number of accepted and rejected commands. */
    int checked() {
        return count + refused.size();
    }

    /** Returns the total size of the pieces. */
    int bytes() {
        int bytes = 0;
        for (Piece piece : pieces) {
            bytes += piece.commands().length();
        }
        return bytes;
    }

    private static final class Cutter {
        private final Bytes commands;
        private final int pieceBytesMax;
        private final CommandValidator validator;
        private final List<Piece> pieces = new ArrayList<>(1); // usually one piece, one session and no rejections
        private final List<Refused> refused = new ArrayList<>(0);
        private final List<Long> sessions = new ArrayList<>(1);
        private int from;
        private int to;
        private int count;
        private int total;
        private long lastSession;

        Cutter(Bytes commands, int pieceBytesMax, CommandValidator validator) {
            this.commands = commands;
            this.pieceBytesMax = pieceBytesMax;
            this.validator = validator;
        }

        void next(CommandReader command) {
            int bytes = command.bytes();
            String problem = validator.problem(command);
            if (problem != null) {
                cut();
                to += bytes;
                from = to;
                refused.add(new Refused(command.session(), command.sequence(), command.acknowledgedBelow(), problem));
                return;
            }
            Bytes replacement = validator.replacement();
            if (replacement == null) {
                if (to > from && to - from + bytes > pieceBytesMax) {
                    cut();
                }
                to += bytes;
                count++;
            } else {
                cut();
                to += bytes;
                from = to;
                pieces.add(new Piece(Commands.encode(List.of(command.command().withPayload(replacement))), 1));
                total++;
            }
            if (command.session() != lastSession || sessions.isEmpty()) {
                lastSession = command.session();
                sessions.add(lastSession);
            }
        }

        void cut() {
            if (to > from) {
                pieces.add(new Piece(commands.slice(from, to - from), count));
                total += count;
                from = to;
                count = 0;
            }
        }
    }
}
