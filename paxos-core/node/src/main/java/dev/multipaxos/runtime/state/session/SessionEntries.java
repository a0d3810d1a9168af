package dev.multipaxos.runtime.state.session;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Represents the session table as key-value entries, for a state machine that stores them with its own state. Only the
 * entries that a slot changed are reported. Numbers are big-endian.
 *
 * <table>
 * <caption>Entries</caption>
 * <tr><th>key</th><th>value</th></tr>
 * <tr><td>{@code t}</td><td>log time (8 bytes)</td></tr>
 * <tr><td>{@code s}, session id (8 bytes)</td>
 *     <td>the time of last use, the floor, and the place in the order of last use (8 bytes each)</td></tr>
 * <tr><td>{@code a}, session id (8 bytes), sequence number (8 bytes)</td><td>the result</td></tr>
 * </table>
 *
 * <p>Owned by the apply thread.
 */
final class SessionEntries {

    static final byte TIME = 't';
    static final byte SESSION = 's';
    static final byte RESULT = 'a';

    private final Map<Bytes, @Nullable Bytes> changed = new LinkedHashMap<>();

    void time(long logTimeMillis) {
        changed.put(Bytes.wrap(new byte[] {TIME}), numbers(logTimeMillis));
    }

    void session(long id, long lastUseMillis, long floor, long place) {
        changed.put(sessionKey(id), numbers(lastUseMillis, floor, place));
    }

    void sessionGone(long id) {
        changed.put(sessionKey(id), null);
    }

    void putResult(long session, long sequence, Bytes result) {
        changed.put(resultKey(session, sequence), result);
    }

    void removeResult(long session, long sequence) {
        changed.put(resultKey(session, sequence), null);
    }

    /** {@return the entries changed since the last call, one per key} */
    List<Entry> take() {
        List<Entry> entries = new ArrayList<>(changed.size());
        changed.forEach((key, value) -> entries.add(new Entry(key, value)));
        changed.clear();
        return entries;
    }

    /** A session table read from a store. */
    record Table(long logTimeMillis, List<Stored> byLastUse) {}

    /** A session read from a store, with its results by sequence. */
    record Stored(long id, long lastUseMillis, long floor, long place, Map<Long, Bytes> results) {}

    /**
     * Rebuilds a session table.
     *
     * @param entries all entries of a store, in any order
     * @throws WireException if the entries are malformed or inconsistent
     */
    static Table read(List<Entry> entries) throws WireException {
        long logTimeMillis = 0;
        Map<Long, Stored> byId = new HashMap<>();
        Map<Long, Map<Long, Bytes>> results = new HashMap<>();
        for (Entry entry : entries) {
            ByteBuffer key = entry.key().toByteBuffer();
            Bytes value = entry.value();
            int kind = key.hasRemaining() ? key.get() : 0;
            if (value != null && kind == TIME && key.remaining() == 0 && value.length() == 8) {
                logTimeMillis = value.toByteBuffer().getLong();
            } else if (value != null && kind == SESSION && key.remaining() == 8 && value.length() == 24) {
                ByteBuffer numbers = value.toByteBuffer();
                long id = key.getLong();
                Map<Long, Bytes> own = results.computeIfAbsent(id, none -> new TreeMap<>());
                byId.put(id, new Stored(id, numbers.getLong(), numbers.getLong(), numbers.getLong(), own));
            } else if (value != null && kind == RESULT && key.remaining() == 16) {
                results.computeIfAbsent(key.getLong(), none -> new TreeMap<>()).put(key.getLong(), value);
            } else {
                throw new WireException("the state machine's store holds an invalid entry: " + entry, null);
            }
        }
        if (byId.size() != results.size()) {
            throw new WireException(
                    "the state machine's store holds results of sessions that it does not contain", null);
        }
        List<Stored> sessions = new ArrayList<>(byId.values());
        sessions.sort(Comparator.comparingLong(Stored::place));
        return new Table(logTimeMillis, sessions);
    }

    private static Bytes sessionKey(long id) {
        return Bytes.wrap(ByteBuffer.allocate(9).put(SESSION).putLong(id).array());
    }

    private static Bytes resultKey(long session, long sequence) {
        return Bytes.wrap(ByteBuffer.allocate(17)
                .put(RESULT)
                .putLong(session)
                .putLong(sequence)
                .array());
    }

    private static Bytes numbers(long... numbers) {
        ByteBuffer buffer = ByteBuffer.allocate(8 * numbers.length);
        for (long number : numbers) {
            buffer.putLong(number);
        }
        return Bytes.wrap(buffer.array());
    }
}
