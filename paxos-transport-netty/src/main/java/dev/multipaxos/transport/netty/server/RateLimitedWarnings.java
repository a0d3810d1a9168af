package dev.multipaxos.transport.netty.server;

import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Rate-limits warnings about remote connections, so that a remote party with access to the port cannot fill the disk.
 * Each kind of warning is logged at most once per minute. At the end of the minute, the number of suppressed warnings
 * is logged. The suppressed warnings themselves appear only at DEBUG level. Thread-safe.
 */
public final class RateLimitedWarnings {

    /**
     * The maximum number of kinds of warnings that are tracked separately. All further kinds are treated as a single
     * kind, because a remote party can vary the text each time.
     */
    private static final int KINDS_MAX = 20;

    private static final String OTHERS = "";
    private static final Pattern NUMBER = Pattern.compile("\\b[0-9a-f]*[0-9][0-9a-f]*\\b");

    /** The warnings suppressed in the minute after a logged warning. */
    private static final class SuppressedWarnings {
        private long count;
        private String last = "";
    }

    private final OneLineLog log;
    private final Map<String, SuppressedWarnings> kinds =
            new HashMap<>(); // the kinds that were logged within the last minute

    public RateLimitedWarnings(OneLineLog log) {
        this.log = log;
    }

    /**
     * Warns about a connection that is probably not from a node or client. Warnings that differ only in the address or
     * in numbers are of the same kind.
     *
     * @param remote the remote address
     * @param what the message, which may contain the address
     * @param inAMinute runs a task a minute later, or never if the transport is closed
     */
    void unknownPeer(String remote, String what, Consumer<Runnable> inAMinute) {
        warn(NUMBER.matcher(what.replace(remote, "")).replaceAll("#"), what, inAMinute);
    }

    /**
     * Warns that this node has refused another node or a client, or has itself been refused. Each combination of host
     * and reason is a separate kind.
     *
     * @param remote the remote address, whose port may differ each time
     * @param what describes the event; it has no subject, because the address is put in front of it
     * @param reason the reason, which may contain the address
     * @param inAMinute runs a task a minute later, or never if the transport is closed
     */
    void refusal(String remote, String what, String reason, Consumer<Runnable> inAMinute) {
        String host = remote.substring(0, Math.max(0, remote.lastIndexOf(':')));
        warn(host + " " + what + reason.replace(remote, ""), remote + " " + what + ": " + reason, inAMinute);
    }

    private synchronized void warn(String alike, String text, Consumer<Runnable> inAMinute) {
        String message = PeerText.oneLine(text);
        String kind = kinds.containsKey(alike) || kinds.size() < KINDS_MAX ? alike : OTHERS;
        SuppressedWarnings suppressedWarnings = kinds.get(kind);
        if (suppressedWarnings != null) {
            suppressedWarnings.count++;
            suppressedWarnings.last = message;
            log.debug(message);
            return;
        }
        log.warn(message);
        kinds.put(kind, new SuppressedWarnings());
        inAMinute.accept(() -> logSummary(kind, inAMinute));
    }

    private synchronized void logSummary(String kind, Consumer<Runnable> inAMinute) {
        SuppressedWarnings suppressedWarnings = kinds.remove(kind);
        if (suppressedWarnings != null && suppressedWarnings.count > 0) {
            log.warn(
                    "suppressed {} similar warnings in the last minute; the latest: {}",
                    suppressedWarnings.count,
                    suppressedWarnings.last);
            kinds.put(kind, new SuppressedWarnings());
            inAMinute.accept(() -> logSummary(kind, inAMinute));
        }
    }
}
