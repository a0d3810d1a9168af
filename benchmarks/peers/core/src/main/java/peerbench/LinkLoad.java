package peerbench;

import java.io.IOException;
import java.util.Map;

/** Controls the load generator of a cluster on emulated links, and watches its results over time. */
final class LinkLoad {
    private static final double POLL_SECONDS = 0.05;
    private static final double GAP_SECONDS_MAX = 0.25;
    private static final double SERVED_MICROS_MAX = 200_000;
    private static final double ANSWER_SECONDS = 40;

    private final Proc loader;

    LinkLoad(Proc loader) {
        this.loader = loader;
    }

    static double number(Map<String, String> result, String key) {
        return Double.parseDouble(result.get(key));
    }

    static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    /** Abandons the current load and replaces the client. The options are added to the variant's options. */
    void connect(String options) throws Exception {
        loader.ask("connect " + options, ANSWER_SECONDS);
    }

    /** Replaces the current load without waiting for its responses. */
    void begin(String step, int payload) throws Exception {
        loader.ask("payload " + payload, ANSWER_SECONDS);
        loader.ask("begin " + step, ANSWER_SECONDS);
    }

    /** Stops the load and waits for its responses. */
    void end() throws Exception {
        loader.ask("end", ANSWER_SECONDS);
    }

    /** Stops the load without waiting for its responses. */
    void abandon() throws Exception {
        loader.ask("abandon", ANSWER_SECONDS);
    }

    /** Writes a number of commands, all of which must succeed, and returns the seconds that they took. */
    double fill(int count, int outstanding, int payload) throws Exception {
        loader.ask("payload " + payload, ANSWER_SECONDS);
        Map<String, String> result = loader.ask("fill " + count + " " + outstanding, ANSWER_SECONDS);
        String errors = result.get("errors");
        if (!errors.equals("0")) {
            throw new IOException(errors + " of " + count + " writes failed");
        }
        return number(result, "seconds");
    }

    /** Waits, and returns the statistics of the responses since the previous call. */
    Map<String, String> after(double seconds) throws Exception {
        Thread.sleep((long) (seconds * 1e3));
        return loader.ask("stretch", ANSWER_SECONDS);
    }

    /**
     * Watches the load until most writes have succeeded quickly for {@code calmSeconds}, without a long gap.
     * Returns the time at which that period began, or the limit if no such period began before the limit.
     */
    double secondsUntilServed(double calmSeconds, double limitSeconds) throws Exception {
        long began = System.nanoTime();
        double servedSince = 0;
        double lastServed = 0;
        double errors = number(after(0), "errors");
        while (lastServed - servedSince < calmSeconds) {
            Map<String, String> poll = after(POLL_SECONDS);
            double now = secondsSince(began);
            double failed = number(poll, "errors") - errors;
            errors += failed;
            // Late failures belong to writes from before the interval, which time out although new writes succeed.
            double refused = poll.containsKey("failurems") && number(poll, "failurems") < 1_000 ? failed : 0;
            boolean isServed = number(poll, "n") > refused && number(poll, "p50us") <= SERVED_MICROS_MAX;
            if (now - lastServed > GAP_SECONDS_MAX) {
                servedSince = now;
            }
            if (servedSince >= limitSeconds) {
                return limitSeconds;
            }
            if (isServed) {
                lastServed = now;
            }
        }
        return servedSince;
    }
}
