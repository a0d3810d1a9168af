package dev.multipaxos.runtime.services.feed;

/**
 * Chooses how much of the retained log to request at a time. A page shares its link with commands, so the size grows
 * only while a page takes hardly longer than the fastest page from the same member.
 */
final class PageSize {
    private static final int BYTES_MIN = 8 << 10;
    private static final long DELAY_NANOS_MAX = 50_000_000;

    private final int bytesMax;
    private int bytes;
    private int source;
    private long fastestNanos;

    PageSize(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    int bytes() {
        return Math.min(bytesMax, Math.max(BYTES_MIN, bytes));
    }

    /** {@return the member that supplied the last page; 0 if there was none} */
    int source() {
        return source;
    }

    void onPage(int member, long tookNanos) {
        boolean isSameSource = member == source;
        source = member;
        fastestNanos = isSameSource ? Math.min(fastestNanos, tookNanos) : tookNanos;
        bytes = !isSameSource
                ? 0
                : tookNanos - fastestNanos < DELAY_NANOS_MAX / 2
                        ? 2 * bytes()
                        : tookNanos - fastestNanos > DELAY_NANOS_MAX ? bytes() / 2 : bytes();
    }
}
