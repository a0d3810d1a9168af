package dev.multipaxos.runtime.state.session;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes sessions by id and by order of last use. A {@code LinkedHashMap} is not used, because it would box the id in
 * each lookup. Every command needs two lookups on every member, so the boxing would allocate 48 bytes per command.
 * <p>Owned by the thread that owns {@link Sessions}.
 */
final class SessionsByUse {
    private static final int PLACES_MIN = 8;
    private static final long SPREAD = 0x9e3779b97f4a7c15L; // ids differ mostly in their middle bits

    private @Nullable Session[] places =
            new @Nullable Session[PLACES_MIN]; // linear probing; at least half of the places are free
    private @Nullable Session eldest;
    private @Nullable Session youngest;
    private int size;

    int size() {
        return size;
    }

    /** {@return the least recently used session} */
    @Nullable
    Session eldest() {
        return eldest;
    }

    /** {@return all sessions, least recently used first} */
    Stream<Session> stream() {
        return Stream.iterate(eldest, Objects::nonNull, session -> session.newer);
    }

    /** Finds a session and marks it as most recently used. */
    @Nullable
    Session use(long id) {
        Session last = youngest;
        if (last != null && last.id == id) {
            return last; // commands of one session tend to be consecutive
        }
        Session found = places[find(id)];
        if (found != null) {
            unlink(found);
            link(found);
        }
        return found;
    }

    /** Adds a new session as the most recently used. */
    void add(Session session) {
        if (2 * (size + 1) > places.length) {
            grow();
        }
        places[find(session.id)] = session;
        link(session);
        size++;
    }

    /** Removes a session, which must be present. */
    void remove(Session session) {
        int hole = find(session.id);
        int mask = places.length - 1;
        for (int at = (hole + 1) & mask; ; at = (at + 1) & mask) {
            Session next = places[at];
            if (next == null) {
                break;
            }
            boolean reaches = ((at - home(next.id)) & mask) >= ((at - hole) & mask);
            if (reaches) { // move this session, because the gap would break its probe sequence
                places[hole] = next;
                hole = at;
            }
        }
        places[hole] = null;
        unlink(session);
        size--;
    }

    void clear() {
        places = new @Nullable Session[PLACES_MIN];
        eldest = null;
        youngest = null;
        size = 0;
    }

    /** {@return the index of the session, or the index at which to insert it} */
    private int find(long id) {
        int at = home(id);
        for (Session there = places[at]; there != null && there.id != id; there = places[at]) {
            at = (at + 1) & (places.length - 1);
        }
        return at;
    }

    private int home(long id) {
        return (int) ((id * SPREAD) >>> (1 + Long.numberOfLeadingZeros(places.length)));
    }

    private void grow() {
        places = new @Nullable Session[2 * places.length];
        for (Session session = eldest; session != null; session = session.newer) {
            places[find(session.id)] = session;
        }
    }

    private void link(Session session) {
        session.older = youngest;
        if (youngest == null) {
            eldest = session;
        } else {
            youngest.newer = session;
        }
        youngest = session;
    }

    private void unlink(Session session) {
        Session older = session.older;
        Session newer = session.newer;
        if (older == null) {
            eldest = newer;
        } else {
            older.newer = newer;
        }
        if (newer == null) {
            youngest = older;
        } else {
            newer.older = older;
        }
        session.older = null;
        session.newer = null;
    }
}
