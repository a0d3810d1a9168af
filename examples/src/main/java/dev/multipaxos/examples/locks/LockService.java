package dev.multipaxos.examples.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps two kinds of lists: lines in which clients wait, and queues of items. The first client in
 * a line holds the lock or is the leader. Each place in a line belongs to a client's session, and so does each item
 * that a client has taken from a queue. When a session ends, its places are removed and its items become available
 * again.
 *
 * <p>Each place and each item has a number, and all these numbers come from one counter. A lock holder's number is
 * therefore higher than that of every earlier holder. A holder's fencing token combines that number with the log time.
 * Tokens therefore keep increasing even if a restore from a backup sets the counter back.
 *
 * @deprecated Use {@code Locks.on} of {@code paxos-locks}, which needs no state machine.
 */
@Deprecated
public final class LockService implements StateMachine<Request, Reply> {

    /**
     * The lease: how long a lock holder may assume that it still holds the lock after each confirmation by the cluster.
     * The lease is far shorter than the session timeout.
     */
    static final Duration LEASE = Duration.ofSeconds(10);

    /**
     * A {@code SERVED} query asks which place is first in a line. If the query's {@code number} field has this value,
     * the reply also contains a fencing token, in its {@code item} field.
     */
    static final long WITH_TOKEN = 1;

    private static final long TOKENS_PER_MILLI = 1_000_000;
    private static final long NO_SESSION = 0;

    /**
     * A place in a line or an item in a queue. For a place, {@code item} is null. For an item, {@code session} is the
     * session that holds the item, if any.
     */
    private record Entry(@Nullable String item, long session) {}

    private final SortedMap<String, SortedMap<Long, Entry>> entries =
            new TreeMap<>(); // Keyed by name, then number. No inner map is empty.
    private long last; // The highest number assigned so far.
    // No fencing token is issued before this time. The value differs between replicas, so commands must not read it.
    private long tokensFromNanos = System.nanoTime();

    @Override
    public Reply apply(Context at, Request request) {
        // Stored logs may hold commands that were answered with NOT_YET, which sessionId() would replay differently.
        long session = at.session();
        return switch (request.kind()) {
            case ENTER -> session == NO_SESSION ? Reply.NOT_YET : add(request, new Entry(null, session));
            case PUT -> add(request, new Entry(request.item(), NO_SESSION));
            case TAKE -> session == NO_SESSION ? Reply.NOT_YET : take(request, session);
            case REMOVE -> replace(request, session, null);
            case RETURN -> replace(request, session, NO_SESSION);
            case SERVED, NEXT -> query(request);
        };
    }

    @Override
    public Reply query(Context at, Request request) {
        Reply reply = query(request);
        if (request.kind() != Request.Kind.SERVED || request.number() != WITH_TOKEN) {
            return reply;
        }
        long token = at.logTime().toEpochMilli() * TOKENS_PER_MILLI + reply.number();
        return new Reply(reply.number(), Long.toString(System.nanoTime() - tokensFromNanos < 0 ? 0 : token));
    }

    @Override
    public Reply query(Request request) {
        SortedMap<Long, Entry> all = all(request);
        return switch (request.kind()) {
            // If nobody is in line, return the next number to be assigned, so that the numbers in successive replies
            // never decrease.
            case SERVED -> Reply.of(all.isEmpty() ? last + 1 : all.firstKey());
            case NEXT -> Reply.of(free(all));
            default -> throw new IllegalArgumentException(request.kind() + " is a command, and no query");
        };
    }

    /**
     * Uses the name of the line or queue as the topic of a request. After a command, the library re-evaluates only the
     * watched queries that have the command's topic. A change to one lock therefore does not affect the clients that
     * watch other locks.
     */
    @Override
    public String topic(Request request) {
        return request.name();
    }

    @Override
    public void sessionEnded(Context at, long session) {
        for (SortedMap<Long, Entry> all : entries.values()) {
            all.values().removeIf(entry -> entry.session() == session && entry.item() == null);
            all.replaceAll((number, entry) -> entry.session() == session ? new Entry(entry.item(), NO_SESSION) : entry);
        }
        entries.values().removeIf(Map::isEmpty);
    }

    private SortedMap<Long, Entry> all(Request request) {
        return entries.getOrDefault(request.name(), new TreeMap<>());
    }

    private Reply add(Request request, Entry entry) {
        entries.computeIfAbsent(request.name(), none -> new TreeMap<>()).put(++last, entry);
        return Reply.of(last);
    }

    private Reply take(Request request, long session) {
        SortedMap<Long, Entry> all = all(request);
        long number = free(all);
        Entry free = all.get(number);
        if (free == null || free.item() == null) {
            return Reply.NONE;
        }
        all.put(number, new Entry(free.item(), session));
        return new Reply(number, free.item());
    }

    private static long free(SortedMap<Long, Entry> all) {
        return all.entrySet().stream()
                .filter(each -> each.getValue().session() == NO_SESSION)
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    /**
     * Removes or reassigns an entry that {@code session} owns. An item is reassigned to the session {@code next}, or
     * removed if {@code next} is null. A place is always removed. Returns 0 if {@code session} does not own the entry.
     */
    private Reply replace(Request request, long session, @Nullable Long next) {
        SortedMap<Long, Entry> all = all(request);
        Entry present = all.get(request.number());
        if (session == NO_SESSION || present == null || present.session() != session) {
            return Reply.NONE;
        }
        if (next == null || present.item() == null) { // A place in a line cannot be reassigned.
            all.remove(request.number());
        } else {
            all.put(request.number(), new Entry(present.item(), next));
        }
        if (all.isEmpty()) {
            entries.remove(request.name());
        }
        return Reply.of(request.number());
    }

    @Override
    public Snapshot snapshot() {
        SortedMap<String, SortedMap<Long, Entry>> captured = new TreeMap<>();
        entries.forEach((name, all) -> captured.put(name, new TreeMap<>(all)));
        long number = last;
        return target -> {
            DataOutputStream out = new DataOutputStream(target);
            out.writeLong(number);
            out.writeInt(captured.size());
            for (Map.Entry<String, SortedMap<Long, Entry>> named : captured.entrySet()) {
                write(named.getKey(), out);
                out.writeInt(named.getValue().size());
                for (Map.Entry<Long, Entry> each : named.getValue().entrySet()) {
                    out.writeLong(each.getKey());
                    out.writeLong(each.getValue().session());
                    write(each.getValue().item(), out);
                }
            }
        };
    }

    @Override
    public void restore(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        // The snapshot may come from a backup that does not contain the current lock holders. Wait until their leases
        // have ended before issuing tokens to new holders.
        tokensFromNanos = System.nanoTime() + LEASE.plusSeconds(1).toNanos();
        entries.clear();
        last = in.readLong();
        for (int names = in.readInt(); names > 0; names--) {
            SortedMap<Long, Entry> all = new TreeMap<>();
            entries.put(String.valueOf(read(in)), all);
            for (int left = in.readInt(); left > 0; left--) {
                long number = in.readLong();
                long session = in.readLong();
                all.put(number, new Entry(read(in), session));
            }
        }
    }

    private static void write(@Nullable String text, DataOutputStream out) throws IOException {
        byte[] bytes = text == null ? new byte[0] : text.getBytes(UTF_8);
        out.writeInt(text == null ? -1 : bytes.length);
        out.write(bytes);
    }

    private static @Nullable String read(DataInputStream in) throws IOException {
        int length = in.readInt();
        return length < 0 ? null : new String(in.readNBytes(length), UTF_8);
    }
}
