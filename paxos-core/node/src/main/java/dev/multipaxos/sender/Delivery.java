package dev.multipaxos.sender;

import org.jspecify.annotations.Nullable;

/** The progress of a remote client's command or query toward a member. Guarded by the lock on the client's calls. */
public final class Delivery {
    /** A command's sequence number in the session; 0 until one is assigned. */
    long sequence;

    long queuedNanos;

    /** The id of the last frame that carried the call; 0 if that frame was refused. */
    private long frame;

    /** Whether the call is in flight. If not, it must be sent or resent. */
    private boolean inFlight;

    /** How often the call was sent without being refused. While this number is 0, the call cannot take effect. */
    private int submissions;

    private long sentNanos;

    /** The flow-control window that counts the call while it is in flight; otherwise null. */
    private @Nullable ResponseWindow window;

    private int windowGeneration;

    /** Records that the call was sent, and counts it in a window unless that is null. */
    public void onSent(long inFrame, long nowNanos, @Nullable ResponseWindow through) {
        leaveWindow();
        if (through != null) {
            window = through;
            windowGeneration = through.enter();
        }
        frame = inFrame;
        inFlight = true;
        submissions++;
        sentNanos = nowNanos;
    }

    /** Restarts the timeout of the last submission. */
    public void restartTimeout(long nowNanos) {
        sentNanos = nowNanos;
    }

    /** Records that the last submission was refused and will never take effect. */
    public void onRefused() {
        leaveWindow();
        inFlight = false;
        frame = 0;
        submissions--;
    }

    /** Marks the call for resending after no response arrived. The last submission may still take effect. */
    public void onLost() {
        inFlight = false;
        leaveWindow();
    }

    /** Reports the size of the call's result to its window. */
    public void onResponse(int bytes) {
        if (window != null) {
            window.onResponse(bytes);
        }
    }

    /** Stops counting the call as in flight. A call that ends must invoke this method. */
    public void leaveWindow() {
        if (window != null) {
            window.leave(windowGeneration);
            window = null;
        }
    }

    public long frame() {
        return frame;
    }

    boolean isInFlight() {
        return inFlight;
    }

    int submissions() {
        return submissions;
    }

    public long sentNanos() {
        return sentNanos;
    }
}
