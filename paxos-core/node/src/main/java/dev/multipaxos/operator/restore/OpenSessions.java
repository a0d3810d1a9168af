package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the sessions that are still open at the end of a restored log, so that {@code Restoration.withoutSessions} can
 * end them. The restore cannot simply omit these sessions: commands of an unknown session have no effect, so the
 * commands of an omitted session would be lost when the log is replayed. Instead, commands that close the sessions are
 * appended to the restored log. Closing a session also notifies the state machine.
 */
public final class OpenSessions implements RestoreSource.Visitor {
    /** The maximum number of sessions that one slot closes. */
    private static final int ENDED_PER_SLOT = 1_000;

    /**
     * The session table. It has no limit on the number of sessions or on the total size of their results, so it may
     * keep a session that the cluster has evicted. That is harmless, because closing an evicted session has no effect.
     */
    private final Sessions sessions = new Sessions(new SessionRules(
            SessionRules.STANDARD.timeoutMillis(), SessionRules.STANDARD.window(), Integer.MAX_VALUE, Long.MAX_VALUE));

    /** Loads the sessions from a snapshot stream that is positioned at its start. */
    void begin(InputStream snapshot) throws IOException {
        SnapshotPart.Header header = SnapshotCodec.readHeader(snapshot);
        for (int i = 0; i < header.configurations(); i++) {
            SnapshotCodec.readConfiguration(snapshot);
        }
        sessions.restore(header, snapshot);
    }

    @Override
    public boolean chosen(Record.Chosen slot) throws IOException {
        if (slot.value() instanceof Value.Batch batch) {
            sessions.beginBatch(slot.slot(), batch.stampMillis());
            CommandReader command = new CommandReader(batch.commands());
            while (command.next()) {
                if (command.kind() != Command.Kind.OPEN) {
                    sessions.touch(command.session());
                }
            }
            sessions.expire();
            command.rewind();
            while (command.next()) {
                if (command.kind() == Command.Kind.OPEN) {
                    sessions.open();
                } else if (command.kind() == Command.Kind.CLOSE) {
                    sessions.close(command.session());
                }
            }
            sessions.takeEnded();
        }
        return true;
    }

    /** {@return the values that close the open sessions} Each value fills one slot. */
    List<Value> ends() {
        List<Long> ids = sessions.ids();
        List<Value> slots = new ArrayList<>();
        for (int from = 0; from < ids.size(); from += ENDED_PER_SLOT) {
            List<Command> ends = ids.subList(from, Math.min(ids.size(), from + ENDED_PER_SLOT)).stream()
                    .map(id -> new Command(Command.Kind.CLOSE, id, 0, 0, Bytes.EMPTY))
                    .toList();
            slots.add(new Value.Batch(sessions.logTimeMillis(), Commands.encode(ends)));
        }
        return slots;
    }
}
