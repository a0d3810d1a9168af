package peerbench;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Submits requests on a dedicated thread until the load is stopped. The load has either a fixed number of outstanding
 * requests (closed loop) or a fixed rate (open loop). Statistics of the responses are reported per time interval. In an
 * open loop, latency is measured from the time when a request was due, not from the time when it was sent. A stall
 * therefore adds to the latency of every request that the stall delays.
 */
final class RunningLoad {
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long REFUSED_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Client client;
    private final Step step;
    private final Supplier<byte[]> commands;
    private final Semaphore slots;
    private final Recorder recorder = new Recorder(LONGEST_NANOS, 3);
    private final Recorder failureRecorder = new Recorder(LONGEST_NANOS, 2);
    private final Map<String, Long> failureTypes = new ConcurrentHashMap<>();
    private final AtomicLong errors = new AtomicLong();
    private final Thread thread = new Thread(this::submitAll, "load");
    private volatile Throwable lastError;
    private volatile boolean unsupported;
    private volatile boolean stopped;
    private volatile long submitted;
    private long since;

    /** The latencies of the responses in one interval, and the number of failed requests since the load started. */
    record Stretch(double seconds, Histogram answered, long errors) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "ops=%.1f n=%d p50us=%.1f p99us=%.1f p999us=%.1f maxus=%.1f errors=%d",
                    answered.getTotalCount() / seconds,
                    answered.getTotalCount(),
                    answered.getValueAtPercentile(50) / 1e3,
                    answered.getValueAtPercentile(99) / 1e3,
                    answered.getValueAtPercentile(99.9) / 1e3,
                    answered.getMaxValue() / 1e3,
                    errors);
        }
    }

    RunningLoad(Client client, Step step, Supplier<byte[]> commands) {
        this.client = client;
        this.step = step;
        this.commands = commands;
        slots = new Semaphore(step.outstanding());
        since = System.nanoTime();
        thread.setDaemon(true);
        thread.start();
    }

    private void submitAll() {
        long first = System.nanoTime();
        long failed = 0;
        for (long request = 0; !stopped; request++) {
            long due = first + step.dueNanos(request);
            if (step.isOpen()) {
                waitUntil(due);
            }
            if (errors.get() > failed && step.kind() != Step.Kind.FLOOD) {
                failed = errors.get();
                LockSupport.parkNanos(REFUSED_NANOS); // Back off, or rejected requests would starve the cluster of CPU.
            }
            if (!acquire()) {
                return;
            }
            try {
                submit(step.isOpen() ? due : System.nanoTime());
                submitted = request + 1;
            } catch (UnsupportedOperationException e) {
                unsupported = true;
                return;
            }
        }
    }

    private static void waitUntil(long nanos) {
        for (long now = System.nanoTime(); now < nanos; now = System.nanoTime()) {
            LockSupport.parkNanos(nanos - now);
        }
    }

    /**
     * Waits until the limit on outstanding requests allows another request. Returns false if the load is stopped during
     * the wait.
     */
    private boolean acquire() {
        try {
            while (!slots.tryAcquire(100, TimeUnit.MILLISECONDS)) {
                if (stopped) {
                    return false;
                }
            }
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    private void submit(long begin) {
        Client.Done done = error -> {
            long nanos = Math.min(System.nanoTime() - begin, LONGEST_NANOS);
            if (error == null) {
                recorder.recordValue(nanos);
            } else {
                Throwable cause = error instanceof CompletionException ? error.getCause() : error;
                failureTypes.merge(cause.getClass().getSimpleName(), 1L, Long::sum);
                failureRecorder.recordValue(nanos);
                lastError = error;
                errors.incrementAndGet();
            }
            slots.release();
        };
        try {
            if (step.kind() == Step.Kind.READS) {
                client.read(done);
            } else {
                client.write(commands.get(), done);
            }
        } catch (UnsupportedOperationException e) {
            throw e;
        } catch (Exception e) {
            done.done(e);
        }
    }

    /** Lets the load run for the given time. Returns early if the system does not support this kind of request. */
    void run(double seconds) throws InterruptedException {
        thread.join(Math.max(1, (long) (seconds * 1e3)));
    }

    long submitted() {
        return submitted;
    }

    /** Lets the load run until it has submitted the given number of requests, or has ended. */
    void awaitSubmitted(long requests) throws InterruptedException {
        while (submitted < requests && thread.isAlive()) {
            thread.join(1);
        }
    }

    boolean isUnsupported() {
        return unsupported;
    }

    /** Returns the statistics since the previous call, or since the load started. Only one thread may call this. */
    Stretch stretch() {
        Histogram answered = recorder.getIntervalHistogram();
        long now = System.nanoTime();
        double seconds = (now - since) / 1e9;
        since = now;
        return new Stretch(seconds, answered, errors.get());
    }

    /**
     * Returns the median time to a failure and the number of failures of each type since the previous call, as pairs
     * that follow a {@link Stretch}. Returns an empty string if no request failed.
     */
    String failures() {
        Histogram failed = failureRecorder.getIntervalHistogram();
        StringBuilder pairs = new StringBuilder();
        if (failed.getTotalCount() > 0) {
            pairs.append(String.format(Locale.ROOT, " failurems=%.1f", failed.getValueAtPercentile(50) / 1e6));
        }
        for (String type : List.copyOf(failureTypes.keySet())) {
            pairs.append(" failed").append(type).append('=').append(failureTypes.remove(type));
        }
        return pairs.toString();
    }

    /** Stops submitting without waiting for the outstanding responses. */
    void abandon() throws InterruptedException {
        stopped = true;
        thread.join();
        if (lastError != null) {
            System.err.println("errors: " + errors + " last: " + lastError);
        }
    }

    /** Stops submitting and waits for the outstanding responses. Returns false if some responses did not arrive. */
    boolean stop() throws InterruptedException {
        abandon();
        return slots.tryAcquire(step.outstanding(), 20, TimeUnit.SECONDS);
    }
}
