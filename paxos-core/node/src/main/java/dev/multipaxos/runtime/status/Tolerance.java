package dev.multipaxos.runtime.status;

/**
 * The bounds on how many more members may fail, whichever they are, so that the others can still elect a leader and
 * choose values. A negative number means that they cannot do so now. The bounds differ if something is not known.
 */
record Tolerance(int least, int most) {

    static final Tolerance UNKNOWN = new Tolerance(-1, Integer.MAX_VALUE);

    /** {@return the tolerance of a cluster that needs both parts} */
    Tolerance and(Tolerance other) {
        return new Tolerance(Math.min(least, other.least), Math.min(most, other.most));
    }

    @Override
    public String toString() {
        if (most <= 0) {
            return "tolerates no more failures";
        } else if (least <= 0) {
            return "failure tolerance unknown" + (most == UNKNOWN.most ? "" : " (at most " + most + ")");
        }
        return "tolerates " + (least < most ? "at least " : "") + least + " more failure" + (least == 1 ? "" : "s");
    }
}
