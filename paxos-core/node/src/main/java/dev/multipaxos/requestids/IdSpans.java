package dev.multipaxos.requestids;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides when a request table forgets outcomes, without comparing a caller's clock with log time ({@code
 * docs/decisions/0091}). Either clock may have been wrong by years, and log time never falls.
 *
 * <p>The creation times of the recorded ids form spans. A span is open while the table holds all its outcomes. It
 * closes when both clocks show that a retention period has passed: log time since its last outcome was recorded, and
 * the time of a new id since the span's end. An id in a closed span is never executed. An id outside all spans has
 * never been recorded, however old it looks.
 *
 * <p>The spans are replicated state. Not thread-safe.
 */
public final class IdSpans {

    /** Deletes the outcomes of a closed span. */
    public interface Deleter {
        /**
         * Deletes the outcomes of ids from {@code fromMillis} up to but excluding {@code beforeMillis}, in order.
         *
         * @return the time at which to resume; {@code beforeMillis} if none is left
         */
        long delete(long fromMillis, long beforeMillis);
    }

    /** The times of ids must be below this limit and not negative, so that sums cannot overflow. */
    public static final long MILLIS_MAX = 1L << 61;

    private static final int SPANS_PER_RETENTION = 16;
    /** With more open spans than this, log time alone closes them. */
    private static final int OPEN_MAX = 128;

    private static final int CLOSED_MAX = 16;
    private static final int SPAN_BYTES = 1 + 3 * Long.BYTES;

    /**
     * The ids that were created from {@code from} up to but excluding {@code before}. All times are in milliseconds.
     *
     * @param mark in an open span, the log time of the last recorded outcome. In a closed span, the time of the ids
     *     from which outcomes have yet to be deleted
     */
    private record Span(boolean isClosed, long from, long before, long mark) {
        boolean isDeleted() {
            return mark >= before;
        }
    }

    private final long retentionMillis;
    private final List<Span> spans = new ArrayList<>(); // ascending, and disjoint

    public IdSpans(long retentionMillis) {
        this.retentionMillis = Math.min(retentionMillis, MILLIS_MAX);
    }

    /**
     * Takes over from a table that compared ids with log time. Must be called first.
     *
     * @param deletedBefore the outcomes of all earlier ids have been deleted
     * @param expiredBefore all earlier ids have expired
     */
    public void closeBefore(long deletedBefore, long expiredBefore) {
        if (expiredBefore > 0) {
            spans.add(new Span(true, 0, expiredBefore, deletedBefore));
        }
    }

    /** Adds an open span after all others, for outcomes that a table has recorded without spans. */
    public void open(long fromMillis, long beforeMillis, long logMillis) {
        if (fromMillis < beforeMillis) {
            spans.add(new Span(false, fromMillis, beforeMillis, logMillis));
        }
    }

    /** {@return whether an id must not be executed, because its outcome may have been deleted} */
    public boolean isExpired(long idMillis) {
        int index = firstEndingAfter(idMillis);
        return idMillis < 0 || (contains(index, idMillis) && spans.get(index).isClosed());
    }

    private int firstEndingAfter(long idMillis) {
        int index = spans.size();
        while (index > 0 && spans.get(index - 1).before() > idMillis) {
            index--;
        }
        return index;
    }

    private boolean contains(int index, long idMillis) {
        return index < spans.size() && spans.get(index).from() <= idMillis;
    }

    /** Notes that the table records the outcome of an id that has not expired. */
    public void record(long idMillis, long logMillis) {
        int index = firstEndingAfter(idMillis);
        if (contains(index, idMillis) || canGrow(index, idMillis)) {
            grow(index, idMillis, logMillis);
        } else if (canGrow(index - 1, idMillis)) {
            grow(index - 1, idMillis, logMillis);
        } else {
            spans.add(index, new Span(false, idMillis, idMillis + 1, logMillis));
        }
    }

    private boolean canGrow(int index, long idMillis) {
        if (index < 0 || index >= spans.size() || spans.get(index).isClosed()) {
            return false;
        }
        Span span = spans.get(index);
        return Math.max(span.before(), idMillis + 1) - Math.min(span.from(), idMillis)
                <= retentionMillis / SPANS_PER_RETENTION;
    }

    private void grow(int index, long idMillis, long logMillis) {
        Span span = spans.get(index);
        long mark = Math.max(span.mark(), logMillis);
        spans.set(index, new Span(false, Math.min(span.from(), idMillis), Math.max(span.before(), idMillis + 1), mark));
    }

    /**
     * Closes the spans whose retention period has passed.
     *
     * @param idMillis the time of the current id; {@link Long#MAX_VALUE} lets log time decide alone
     */
    public void expire(long idMillis, long logMillis) {
        long callerMillis = spans.size() > OPEN_MAX + CLOSED_MAX ? Long.MAX_VALUE : idMillis;
        boolean hasClosed = false;
        for (int i = 0; i < spans.size(); i++) {
            Span span = spans.get(i);
            if (!span.isClosed()
                    && span.mark() + retentionMillis < logMillis
                    && span.before() + retentionMillis <= callerMillis) {
                spans.set(i, new Span(true, span.from(), span.before(), span.from()));
                hasClosed = true;
            }
        }
        while (hasClosed) {
            hasClosed = mergeNearest();
        }
    }

    /**
     * Merges the two nearest closed neighbours, if they are near or there are too many. The widest gaps remain, because
     * the current time lies in such a gap after a clock was ahead.
     */
    private boolean mergeNearest() {
        int nearest = 0;
        long nearestGap = Long.MAX_VALUE;
        for (int i = 1; i < spans.size(); i++) {
            long gap = spans.get(i).from() - spans.get(i - 1).before();
            if (spans.get(i - 1).isClosed() && spans.get(i).isClosed() && gap < nearestGap) {
                nearest = i;
                nearestGap = gap;
            }
        }
        if (nearest == 0
                || (nearestGap > retentionMillis
                        && spans.stream().filter(Span::isClosed).count() <= CLOSED_MAX)) {
            return false;
        }
        Span second = spans.remove(nearest);
        Span first = spans.get(nearest - 1);
        long mark = first.isDeleted() ? second.mark() : first.mark();
        spans.set(nearest - 1, new Span(true, first.from(), second.before(), mark));
        return true;
    }

    /** Deletes outcomes of the first closed span that still has some, and returns whether there was such a span. */
    public boolean deleteSome(Deleter deleter) {
        for (int i = 0; i < spans.size(); i++) {
            Span span = spans.get(i);
            if (span.isClosed() && !span.isDeleted()) {
                spans.set(i, new Span(true, span.from(), span.before(), deleter.delete(span.mark(), span.before())));
                return true;
            }
        }
        return false;
    }

    /** {@return the spans, each as the byte 1 (closed) or 0 and three big-endian times} */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(spans.size() * SPAN_BYTES);
        for (Span span : spans) {
            out.put((byte) (span.isClosed() ? 1 : 0));
            out.putLong(span.from()).putLong(span.before()).putLong(span.mark());
        }
        return out.array();
    }

    /**
     * Decodes the result of {@link #encode}.
     *
     * @throws IOException if the bytes end within a span
     */
    public static IdSpans decode(long retentionMillis, byte[] encoded) throws IOException {
        if (encoded.length % SPAN_BYTES != 0) {
            throw new IOException("the spans of a request table end after " + encoded.length + " bytes, within a span");
        }
        IdSpans decoded = new IdSpans(retentionMillis);
        for (ByteBuffer in = ByteBuffer.wrap(encoded); in.hasRemaining(); ) {
            decoded.spans.add(new Span(in.get() != 0, in.getLong(), in.getLong(), in.getLong()));
        }
        return decoded;
    }
}
