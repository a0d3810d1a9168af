package dev.multipaxos.testkit.guide;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The meeting room example of {@code docs/guide/timers.md}. A room is released when its booking expires or when
 * the session that booked it ends.
 */
final class Rooms implements StateMachine<Rooms.Book, Rooms.Answer> {

    record Book(int room, long seconds) {}

    record Answer(long you, long holder) {}

    record Booked(long session, Instant until) {}

    private final SortedMap<Integer, Booked> booked = new TreeMap<>();

    /** Returns the caller's session and the session that now holds the room. */
    @Override
    public Answer apply(Context at, Book book) {
        Booked mine = new Booked(at.sessionId(), at.logTime().plusSeconds(book.seconds()));
        Booked other = booked.putIfAbsent(book.room(), mine);
        return new Answer(at.sessionId(), other == null ? at.sessionId() : other.session());
    }

    @Override
    public @Nullable Instant nextTimer() {
        return booked.values().stream()
                .map(Booked::until)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    @Override
    public void onTimer(Context at) {
        booked.values().removeIf(room -> !room.until().isAfter(at.logTime()));
    }

    @Override
    public void sessionEnded(Context at, long session) {
        booked.values().removeIf(room -> room.session() == session);
    }

    static final Codec<Book> COMMANDS = Codec.of(
            book -> ByteBuffer.allocate(12)
                    .putInt(book.room())
                    .putLong(book.seconds())
                    .array(),
            bytes -> new Book(
                    ByteBuffer.wrap(bytes).getInt(), ByteBuffer.wrap(bytes).getLong(4)));

    static final Codec<Answer> ANSWERS = Codec.of(
            answer -> ByteBuffer.allocate(16)
                    .putLong(answer.you())
                    .putLong(answer.holder())
                    .array(),
            bytes -> new Answer(
                    ByteBuffer.wrap(bytes).getLong(), ByteBuffer.wrap(bytes).getLong(8)));

    @Override
    public Snapshot snapshot() {
        SortedMap<Integer, Booked> captured = new TreeMap<>(booked);
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(captured.size());
            for (Map.Entry<Integer, Booked> room : captured.entrySet()) {
                data.writeInt(room.getKey());
                data.writeLong(room.getValue().session());
                data.writeLong(room.getValue().until().toEpochMilli());
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        booked.clear();
        DataInputStream data = new DataInputStream(in);
        for (int left = data.readInt(); left > 0; left--) {
            booked.put(data.readInt(), new Booked(data.readLong(), Instant.ofEpochMilli(data.readLong())));
        }
    }
}
