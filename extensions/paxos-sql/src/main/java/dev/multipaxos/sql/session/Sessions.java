package dev.multipaxos.sql.session;

import dev.multipaxos.sql.text.Pragmas;
import dev.multipaxos.util.OneLineLog;
import java.security.SecureRandom;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Opens sessions on an endpoint. Thread-safe. Each session identifies itself with a caller id, and the database keeps a
 * receipt for each id. The id of a closed session is reused, so that receipts do not accumulate.
 */
public final class Sessions {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final long PROCESS = RANDOM.nextLong();

    /** A caller id with its channel and counters. One session at a time owns it. */
    static final class Caller {
        final long id = RANDOM.nextLong() | 1;
        final Endpoint.Channel channel;
        long lastTransaction;
        long lastCursor;

        /** The id of the application's thread that waits for the current call; 0 if it makes the call itself. */
        long waitingThreadId;

        /** The time after which the application abandons the current call; 0 if it sets no limit. */
        long callTimeoutMillis;

        Caller(Endpoint endpoint) {
            channel = endpoint.open(id);
        }

        /** {@return a number that identifies the application's thread among those of all processes} */
        long thread() {
            return PROCESS
                    + (waitingThreadId != 0
                            ? waitingThreadId
                            : Thread.currentThread().threadId());
        }
    }

    private final Endpoint endpoint;
    private final Set<String> loggedPragmas = ConcurrentHashMap.newKeySet();
    private final Deque<Caller> idle = new ConcurrentLinkedDeque<>();

    public Sessions(Endpoint endpoint) {
        this.endpoint = endpoint;
    }

    /** {@return a new session in auto-commit mode} This method does not contact the cluster. */
    public Session open() {
        Caller pooled = idle.pollFirst();
        Caller caller = pooled != null ? pooled : new Caller(endpoint);
        caller.waitingThreadId = 0;
        caller.callTimeoutMillis = 0;
        return new Session(caller, endpoint.retryTimeout(), this::logIgnored, () -> idle.addFirst(caller));
    }

    /** Logs the warning about an ignored pragma, once for each of SQLite's pragmas and once for all unknown names. */
    public void logIgnored(String pragma, String warning) {
        if (loggedPragmas.add(Pragmas.isKnown(pragma) ? pragma : "")) {
            OneLineLog.of(Sessions.class).warn("{}", warning);
        }
    }
}
