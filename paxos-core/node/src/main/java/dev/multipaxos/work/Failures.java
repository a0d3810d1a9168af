package dev.multipaxos.work;

import dev.multipaxos.ChangeFeedException;
import dev.multipaxos.PaxosException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.wire.PeerText;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Classifies and describes the failures of background work. */
public final class Failures {
    private static final int CAUSES_MAX = 16;
    private static final int CHARS_MAX = 500;

    /** Wraps an exception of a handler or task for which the API promises another attempt. */
    public static final class Retried extends Exception {
        private static final long serialVersionUID = 1;

        public Retried(String message, Exception cause) {
            super(message, cause);
        }
    }

    private Failures() {}

    /** {@return whether another attempt may succeed} The first failed call in the chain of causes decides. */
    static boolean isTransient(Throwable failure, WorkScope scope) {
        for (Throwable cause : causes(failure)) {
            if (cause instanceof PaxosException.NotHere || cause instanceof PaxosException.NodeStopped) {
                // A replica may have moved. If the work's own member or group is gone, its scope reports that.
                return !scope.isRemote();
            } else if (cause instanceof Retried
                    || cause instanceof TimeoutException
                    || cause instanceof PaxosException.Unavailable
                    || cause instanceof PaxosException.Overloaded
                    || cause instanceof PaxosException.OutcomeUnknown
                    || cause instanceof PaxosException.SessionExpired
                    || cause instanceof PaxosException.DiskFull) {
                return true;
            } else if (cause instanceof PaxosException || cause instanceof Error) {
                return false;
            }
        }
        return false;
    }

    /** {@return the failure without the wrappers that futures add} */
    static Throwable unwrap(Throwable failure) {
        return causes(failure).stream()
                .filter(cause -> !(cause instanceof CompletionException || cause instanceof ExecutionException))
                .findFirst()
                .orElse(failure);
    }

    /** {@return one line for the log} The library's own messages are complete without the exception's class. */
    static String describe(Throwable failure) {
        String text = failure instanceof PaxosException || failure instanceof ChangeFeedException
                ? String.valueOf(failure.getMessage())
                : failure instanceof Retried ? failure.getMessage() + ": " + failure.getCause() : failure.toString();
        return oneLine(text);
    }

    /** {@return one line for the health} Other failures of calls than those listed may quote a command or a query. */
    static String describeWithoutData(Throwable failure) {
        return switch (failure) {
            case PaxosException.Unavailable _,
                    PaxosException.Overloaded _,
                    PaxosException.DiskFull _,
                    PaxosException.SessionExpired _,
                    PaxosException.NodeStopped _,
                    PaxosException.NotHere _,
                    ChangeFeedException _ -> describe(failure);
            case Retried _ ->
                oneLine(failure.getMessage() + ": "
                        + ApplicationFailure.describe(Objects.requireNonNull(failure.getCause())));
            default -> oneLine(ApplicationFailure.describe(failure));
        };
    }

    private static String oneLine(String text) {
        return PeerText.oneLine(text.length() > CHARS_MAX ? text.substring(0, CHARS_MAX) + "…" : text);
    }

    private static List<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .toList();
    }
}
