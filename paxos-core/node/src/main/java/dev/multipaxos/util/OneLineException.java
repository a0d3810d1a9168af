package dev.multipaxos.util;

import dev.multipaxos.wire.PeerText;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Stands in for an exception in the log, because a stack trace prints all messages as they are. It has the original's
 * class name, message, stack trace, causes and suppressed exceptions.
 */
final class OneLineException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private OneLineException(Throwable original, Set<Throwable> copied) {
        super(PeerText.oneLine(original.toString()));
        setStackTrace(original.getStackTrace());
        Throwable cause = original.getCause();
        if (cause != null && copied.add(cause)) {
            initCause(new OneLineException(cause, copied));
        }
        for (Throwable suppressed : original.getSuppressed()) {
            if (copied.add(suppressed)) {
                addSuppressed(new OneLineException(suppressed, copied));
            }
        }
    }

    /** {@return the exception itself if all of its messages are safe to print, and otherwise a stand-in} */
    static Throwable of(Throwable thrown) {
        if (isPrintable(thrown, identitySet())) {
            return thrown;
        }
        Set<Throwable> copied = identitySet();
        copied.add(thrown);
        return new OneLineException(thrown, copied);
    }

    private static boolean isPrintable(Throwable thrown, Set<Throwable> checked) {
        if (!checked.add(thrown)) { // Causes may form a cycle.
            return true;
        }
        String text = thrown + " " + thrown.getMessage(); // Logging frameworks print one or the other.
        return PeerText.oneLine(text).equals(text)
                && Stream.concat(Stream.ofNullable(thrown.getCause()), Stream.of(thrown.getSuppressed()))
                        .allMatch(inner -> isPrintable(inner, checked));
    }

    private static Set<Throwable> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }
}
