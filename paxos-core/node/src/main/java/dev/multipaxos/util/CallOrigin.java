package dev.multipaxos.util;

/**
 * Says on whose behalf the current thread runs the application's code. The Spring starter needs this to tell a state
 * machine's events from others (decision 92). The thread's class would not tell, because a member replays its log on
 * the thread that starts it.
 */
public enum CallOrigin {
    /** The library has not called the running code. */
    APPLICATION,
    /** A member is calling its state machine, or completing a call with the result. */
    STATE_MACHINE,
    /** A listener is being notified. It will not be notified again if it fails. */
    LISTENER,
    /** Supervised background work is running. A failure is retried or reported. */
    WORK;

    private static final ScopedValue<CallOrigin> CURRENT = ScopedValue.newInstance();

    public static CallOrigin current() {
        return CURRENT.orElse(APPLICATION);
    }

    /** Runs code that has this origin. */
    public void run(Runnable code) {
        ScopedValue.where(CURRENT, this).run(code);
    }

    /** Runs code that has this origin, and returns its result. */
    public <T, X extends Throwable> T call(ScopedValue.CallableOp<T, X> code) throws X {
        return ScopedValue.where(CURRENT, this).call(code);
    }
}
