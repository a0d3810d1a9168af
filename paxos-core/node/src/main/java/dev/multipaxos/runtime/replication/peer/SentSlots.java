package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.core.SlotRanges;

/**
 * Tracks the slots whose values may still be in transit to one member. Sending records no time, so that it stays cheap.
 * Instead, the first question about a recent slot turns all recent slots into one batch, which is forgotten as soon as
 * the link has settled everything that was sent until then. Owned by the event loop.
 */
final class SentSlots {

    /**
     * More ranges are merged into one. That only delays the slots between them until the next probe is acknowledged.
     */
    private static final int RANGES_MAX = 32;

    private final LinkState link;
    private int interruptions;

    // The recent slots: the latest run of consecutive slots, which is empty if runLast is 0, and the earlier runs.
    private long runFirst;
    private long runLast;
    private SlotRanges recent = SlotRanges.EMPTY;
    private int recentBytesMax;

    private SlotRanges batch = SlotRanges.EMPTY;
    private int batchBytesMax;
    private long batchNanos;
    private long windowPosition; // While frames of the batch wait for the link's window, the end of those; otherwise 0.

    SentSlots(LinkState link) {
        this.link = link;
        this.interruptions = link.interruptions();
    }

    /** Records a frame that the transport has accepted. */
    void add(long first, long last, int payloadBytes) {
        forgetIfInterrupted();
        if (runLast == 0 || first != runLast + 1) {
            endRun();
            runFirst = first;
        }
        runLast = last;
        recentBytesMax = Math.max(recentBytesMax, payloadBytes);
    }

    private void endRun() {
        if (runLast != 0) {
            recent = recent.with(runFirst, runLast);
            runLast = 0;
        }
        if (recent.count() > RANGES_MAX) {
            recent = SlotRanges.of(recent.first(0), recent.last(recent.count() - 1));
        }
    }

    /** {@return whether the slot's value may still arrive} The caller wants to send it again otherwise. */
    boolean isInTransit(long slot, long nowNanos) {
        forgetIfInterrupted();
        boolean isRecent = (runFirst <= slot && slot <= runLast) || recent.containsAll(slot, slot);
        if (!isRecent && !batch.containsAll(slot, slot)) {
            return false;
        }
        if (batch.isEmpty() || isBatchSettled(nowNanos)) {
            batch = SlotRanges.EMPTY;
            if (!isRecent) {
                link.onLoss();
                return false;
            }
            endRun();
            batch = recent;
            batchBytesMax = recentBytesMax;
            batchNanos = nowNanos;
            windowPosition = link.window().offeredUpTo();
            recent = SlotRanges.EMPTY;
            recentBytesMax = 0;
            return !isBatchSettled(nowNanos); // This asks for the probe.
        }
        return true;
    }

    /** Requests the probe as soon as the batch has left the window, because the next question may come much later. */
    void requestProbe(long nowNanos) {
        if (windowPosition != 0 && !batch.isEmpty()) {
            boolean unused = isBatchSettled(nowNanos);
        }
    }

    private boolean isBatchSettled(long nowNanos) {
        if (!link.window().hasSent(windowPosition)) {
            return false;
        } else if (windowPosition != 0) {
            windowPosition = 0;
            batchNanos = nowNanos;
        }
        return link.isSettled(batchNanos, batchBytesMax, nowNanos);
    }

    /** {@return the last slot of the run from {@code first} on in which no slot may be in transit} */
    long lastUnsent(long first, long last) {
        long end = runLast != 0 && runFirst > first ? Math.min(last, runFirst - 1) : last;
        return lastBefore(batch, first, lastBefore(recent, first, end));
    }

    private static long lastBefore(SlotRanges sent, long first, long last) {
        for (int i = 0; i < sent.count(); i++) {
            if (sent.first(i) > first) {
                return Math.min(last, sent.first(i) - 1);
            }
        }
        return last;
    }

    private void forgetIfInterrupted() {
        if (interruptions != link.interruptions()) {
            interruptions = link.interruptions();
            clear();
        }
    }

    void clear() {
        runLast = 0;
        recent = SlotRanges.EMPTY;
        recentBytesMax = 0;
        batch = SlotRanges.EMPTY;
    }
}
