package peerbench;

import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** The CPU time and the writes of each thread of some processes at one moment, as {@code /proc} reports them. */
final class ThreadTimes {
    /**
     * The job of a thread, recognized by the first 15 characters of the thread's name. The patterns cover the systems
     * {@code paxos} and {@code ideal}.
     */
    enum Job {
        IO("paxos-netty.*|ideal-io.*"),
        JOURNAL("paxos-\\d+-storage|log"),
        PREALLOCATION("paxos-storage-.*"),
        APPLY("paxos-\\d+-apply"),
        LOAD("load"),
        GC("GC Thread.*|G1 .*|VM Thread"),
        JIT("C[12] Compiler.*"),
        OTHER(".*");

        private final Pattern names;

        Job(String names) {
            this.names = Pattern.compile(names);
        }

        /** Returns the key under which a row of results has this job's CPU time, in microseconds per operation. */
        String key() {
            return name().toLowerCase(Locale.ROOT) + "usop";
        }

        static Job of(String thread) {
            for (Job job : values()) {
                if (job.names.matcher(thread).matches()) {
                    return job;
                }
            }
            return OTHER;
        }
    }

    /** The key of the time that all jobs together spent in the kernel. */
    static final String KERNEL = "kernelusop";

    /**
     * The key of the share of the journal's bytes that the I/O threads wrote themselves. With one command at a time,
     * all writes have about the same size, so this is also their share of the fsyncs.
     */
    static final String ON_LOOP = "onlooppercent";

    private static final double MICROS_PER_TICK = 1e6 / Kernel.TICKS_PER_SECOND;

    private final Map<Path, Kernel.Task> threads = new HashMap<>();
    private final Map<Job, Double> writtenBytes = new EnumMap<>(Job.class);

    ThreadTimes(List<Proc> processes) {
        for (Proc process : processes) {
            Kernel.threads(process.process.pid()).forEach(thread -> threads.put(thread.directory(), thread));
        }
        for (Kernel.Task thread : threads.values()) {
            Job job = Job.of(thread.name());
            if (job == Job.IO || job == Job.JOURNAL) {
                writtenBytes.merge(job, thread.readWrittenBytes(), Double::sum);
            }
        }
    }

    private double writtenSince(ThreadTimes earlier, Job job) {
        return writtenBytes.getOrDefault(job, 0.0) - earlier.writtenBytes.getOrDefault(job, 0.0);
    }

    /** Computes each job's CPU time per operation since {@code earlier}, and adds the results to the row. */
    void putSince(ThreadTimes earlier, double operations, Map<String, String> row) {
        Map<String, Long> used = new HashMap<>();
        threads.forEach((thread, now) -> {
            Kernel.Task before = earlier.threads.getOrDefault(thread, new Kernel.Task(thread, now.name(), 0, 0));
            long kernel = now.kernelTicks() - before.kernelTicks();
            used.merge(Job.of(now.name()).key(), now.userTicks() - before.userTicks() + kernel, Long::sum);
            used.merge(KERNEL, kernel, Long::sum);
        });
        for (Job job : Job.values()) {
            Results.put(row, job.key(), used.getOrDefault(job.key(), 0L) * MICROS_PER_TICK / operations);
        }
        Results.put(row, KERNEL, used.getOrDefault(KERNEL, 0L) * MICROS_PER_TICK / operations);
        double onLoop = writtenSince(earlier, Job.IO);
        Results.put(row, ON_LOOP, 100 * onLoop / (onLoop + writtenSince(earlier, Job.JOURNAL)));
    }
}
