package dev.multipaxos.transport.netty;

import dev.multipaxos.wire.PeerText;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;

/**
 * Warnings about what strangers do, one a minute for each kind of trouble, and then how many there were: whoever can
 * reach the port must not fill the disk. At the level DEBUG each is said. Any thread.
 */
final class Complaints {

    /** More kinds than this count as one: a stranger may say something else each time. */
    private static final int KINDS_MAX = 20;

    private static final String OTHERS = "";
    private static final Pattern NUMBER = Pattern.compile("\\b[0-9a-f]*[0-9][0-9a-f]*\\b");

    /** What has come within a minute after a warning. */
    private static final class Unsaid {
        private long count;
        private String last = "";
    }

    private final Logger log;
    private final Map<String, Unsaid> kinds = new HashMap<>(); // those that a warning has told of within a minute

    Complaints(Logger log) {
        this.log = log;
    }

    /**
     * Warns of a connection that is probably none of ours. Whose it is and the numbers in it make no other kind of
     * trouble.
     *
     * @param remote who
     * @param what he did, with his name or without
     * @param inAMinute runs something a minute later, or never if the transport is closed
     */
    void stranger(String remote, String what, Consumer<Runnable> inAMinute) {
        warn(NUMBER.matcher(what.replace(remote, "")).replaceAll("#"), what, inAMinute);
    }

    /**
     * Warns that a node or client was refused, or refuses. That is another kind of trouble on each host and for each
     * reason.
     *
     * @param remote who, with a port that may be another one each time
     * @param what happened to him
     * @param reason why; may name him
     * @param inAMinute runs something a minute later, or never if the transport is closed
     */
    void refusal(String remote, String what, String reason, Consumer<Runnable> inAMinute) {
        String host = remote.substring(0, Math.max(0, remote.lastIndexOf(':')));
        warn(host + " " + what + reason.replace(remote, ""), remote + " " + what + ": " + reason, inAMinute);
    }

    private synchronized void warn(String alike, String text, Consumer<Runnable> inAMinute) {
        String message = PeerText.oneLine(text);
        String kind = kinds.containsKey(alike) || kinds.size() < KINDS_MAX ? alike : OTHERS;
        Unsaid unsaid = kinds.get(kind);
        if (unsaid != null) {
            unsaid.count++;
            unsaid.last = message;
            log.debug(message);
            return;
        }
        log.warn(message);
        kinds.put(kind, new Unsaid());
        inAMinute.accept(() -> sumUp(kind, inAMinute));
    }

    private synchronized void sumUp(String kind, Consumer<Runnable> inAMinute) {
        Unsaid unsaid = kinds.remove(kind);
        if (unsaid != null && unsaid.count > 0) {
            log.warn("more such warnings within a minute: {}, the last: {}", unsaid.count, unsaid.last);
            kinds.put(kind, new Unsaid());
            inAMinute.accept(() -> sumUp(kind, inAMinute));
        }
    }
}
