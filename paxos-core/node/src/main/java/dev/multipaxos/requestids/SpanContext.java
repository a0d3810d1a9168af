package dev.multipaxos.requestids;

/**
 * Implemented by a context of {@code apply} that knows whether every member can expire request ids by {@link IdSpans}.
 * Until they can, a request table compares ids with log time, as the members of earlier versions do.
 */
public interface SpanContext {

    /** {@return whether the log has reached the feature level of {@link IdSpans}} */
    boolean permitsSpans();

    /** {@return whether a request table must use spans from now on} */
    static boolean switchesAt(Object context) {
        return context instanceof SpanContext known && known.permitsSpans();
    }
}
