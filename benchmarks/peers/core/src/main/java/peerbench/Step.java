package peerbench;

/**
 * A workload. For example, {@code w512} keeps 512 writes outstanding, and {@code r64} keeps 64 linearizable reads
 * outstanding. {@code o50000} is an open loop: it sends 50,000 writes per second, regardless of how fast the system
 * responds. {@code f50000} is a flood: an open loop that neither limits its outstanding requests nor backs off.
 * {@code w512c16} spreads its writes over 16 remote clients, and the commands of {@code w16k64} have 64 KiB.
 *
 * @param kib the size of a command; 0 for the size that the run has set
 */
record Step(Kind kind, int number, int clients, int kib) {
    enum Kind {
        WRITES,
        READS,
        OPEN_WRITES,
        FLOOD
    }

    static Step parse(String text) {
        Kind kind = switch (text.charAt(0)) {
            case 'w' -> Kind.WRITES;
            case 'r' -> Kind.READS;
            case 'o' -> Kind.OPEN_WRITES;
            case 'f' -> Kind.FLOOD;
            default -> throw new IllegalArgumentException("a step is wN, rN, oN or fN, not " + text);
        };
        String[] sized = text.substring(1).split("k", 2);
        String[] numbers = sized[0].split("c", 2);
        return new Step(
                kind,
                Integer.parseInt(numbers[0]),
                numbers.length == 1 ? 1 : Integer.parseInt(numbers[1]),
                sized.length == 1 ? 0 : Integer.parseInt(sized[1]));
    }

    /** Returns the same load from one client. */
    Step withOneClient() {
        return new Step(kind, number, 1, kib);
    }

    boolean isOpen() {
        return kind == Kind.OPEN_WRITES || kind == Kind.FLOOD;
    }

    /**
     * Returns the maximum number of outstanding requests. In an open loop this is only a cap: further requests wait,
     * and the wait counts towards their latency.
     */
    int outstanding() {
        return switch (kind) {
            case WRITES, READS -> number;
            case OPEN_WRITES -> 10_000;
            case FLOOD -> Integer.MAX_VALUE;
        };
    }

    /**
     * Returns when the given request (numbered from 0) is due in an open loop, in nanoseconds after the first request.
     */
    long dueNanos(long request) {
        return (long) (request * (1e9 / number));
    }
}
