package dev.multipaxos.testkit.history;

/**
 * An ordered list of the numbers 0 to n - 1 with constant-time removal and reinsertion. Numbers must be put back in
 * reverse order of removal, so that their links are still valid (Knuth, "Dancing Links", 2000).
 */
final class Chain {

    private final int[] next; // index n is the list head, so n marks the end
    private final int[] previous;

    Chain(int size) {
        next = new int[size + 1];
        previous = new int[size + 1];
        for (int i = 0; i <= size; i++) {
            next[i] = i == size ? 0 : i + 1;
            previous[i] = i == 0 ? size : i - 1;
        }
    }

    /** {@return the first remaining number, or n if the list is empty} */
    int first() {
        return next[next.length - 1];
    }

    /** {@return the next remaining number, or n at the end of the list} */
    int after(int i) {
        return next[i];
    }

    void take(int i) {
        next[previous[i]] = next[i];
        previous[next[i]] = previous[i];
    }

    void putBack(int i) {
        next[previous[i]] = i;
        previous[next[i]] = i;
    }
}
