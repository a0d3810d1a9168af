package dev.multipaxos.runtime.base.loop;

/** The clocks that a node reads. They are either the machine's clocks or simulated clocks. */
public interface TimeSource {

    /** The clocks of the machine. */
    TimeSource SYSTEM = new TimeSource() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }
    };

    /**
     * {@return nanoseconds since an arbitrary origin} The value is monotonic within one run of the node, and may pause
     * while the machine sleeps.
     */
    long nanoTime();

    /** {@return the wall-clock time in milliseconds since 1970, which may jump} */
    long currentTimeMillis();
}
