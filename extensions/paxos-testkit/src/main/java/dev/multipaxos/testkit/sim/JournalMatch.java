package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;

/**
 * Compares the records that a node finds in its journal at a start with the records that were appended earlier. The
 * records that the node finds must form a contiguous part of the appended sequence. A record may be missing from the
 * front only if it is obsolete. A record may be missing from the middle only if the storage reports it as lost.
 */
final class JournalMatch {

    /** An item that recovery reports. */
    sealed interface Found {}

    /** A record as it was passed to the storage. */
    record Appended(int kind, long slotFrom, long slotTo, Bytes bytes) implements Found {}

    /**
     * A gap of lost records. Any slots that the lost records covered lie between {@code slotFrom} and {@code slotTo}.
     * Any promise in the lost records was for a ballot of at most {@code promised}.
     */
    record Gap(long slotFrom, long slotTo, Ballot promised) implements Found {
        boolean covers(long slot) {
            return slotFrom <= slot && slot <= slotTo;
        }
    }

    private final List<Appended> appended;
    private final IntPredicate obsolete; // by the record's index
    private final List<Found> found;
    private int first; // the index of the first appended record that was found
    private int end; // the index after the last record that was found

    JournalMatch(List<Appended> appended, IntPredicate obsolete, List<Found> found) {
        this.appended = appended;
        this.obsolete = obsolete;
        this.found = found;
    }

    /**
     * Performs the match.
     *
     * @param durable the number of appended records that were synced
     * @return whether the records found are a valid recovery result
     */
    boolean holds(int durable) {
        for (first = 0; first <= appended.size(); first++) {
            if (matches(0, first, durable)) {
                return true;
            }
            if (first == appended.size() || !obsolete.test(first)) {
                return false;
            }
        }
        return false;
    }

    private boolean matches(int from, int to, int durable) {
        int next = from;
        int at = to;
        while (next < found.size() && found.get(next) instanceof Appended record) {
            if (at == appended.size() || !record.equals(appended.get(at))) {
                return false;
            }
            next++;
            at++;
        }
        if (next == found.size()) {
            end = at;
            return at >= durable;
        }
        return resumes(next, at, durable);
    }

    /**
     * Resumes the match after one or more gaps, provided that each skipped record is covered by a gap or is obsolete.
     */
    private boolean resumes(int gaps, int from, int durable) {
        int afterGaps = gaps;
        while (afterGaps < found.size() && found.get(afterGaps) instanceof Gap) {
            afterGaps++;
        }
        for (int at = from; ; at++) {
            if (matches(afterGaps, at, durable)) {
                return true;
            }
            if (at == appended.size() || !(isInGap(appended.get(at), gaps, afterGaps) || obsolete.test(at))) {
                return false;
            }
        }
    }

    private boolean isInGap(Appended record, int gaps, int afterGaps) {
        return record.slotTo == 0
                || LongStream.rangeClosed(record.slotFrom, record.slotTo)
                        .allMatch(slot ->
                                found.subList(gaps, afterGaps).stream().anyMatch(gap -> ((Gap) gap).covers(slot)));
    }

    /** {@return a description of the first difference between found and appended records} */
    static String difference(List<Found> found, List<Appended> appended) {
        int at = 0;
        int gaps = 0;
        for (Found each : found) {
            gaps += each instanceof Gap ? 1 : 0;
        }
        while (at < Math.min(found.size(), appended.size()) && found.get(at).equals(appended.get(at))) {
            at++;
        }
        return gaps + " gaps; record " + at + " is " + (at < found.size() ? found.get(at) : "missing")
                + ", but the appended record is " + (at < appended.size() ? appended.get(at) : "missing");
    }

    /** {@return the index of the first record that is still in the journal; all earlier records were obsolete} */
    int first() {
        return first;
    }

    /** {@return the index after the last record that was found} */
    int end() {
        return end;
    }
}
