package peerbench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** The CPU time of each thread of some processes at one moment, as {@code /proc} reports it. */
final class ThreadTimes {
    /**
     * The job of a thread, recognized by the first 15 characters of the thread's name. The patterns cover the systems
     * {@code paxos} and {@code ideal}.
     */
    enum Job {
        IO("paxos-netty.*|nioEventLoop.*"),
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

    private static final double MICROS_PER_TICK = 10_000;

    private record Ticks(Job job, long user, long kernel) {}

    private final Map<Path, Ticks> threads = new HashMap<>();

    ThreadTimes(List<Proc> processes) {
        for (Proc process : processes) {
            Path tasks = Path.of("/proc/" + process.process.pid(), "task");
            try (DirectoryStream<Path> each = Files.newDirectoryStream(tasks)) {
                each.forEach(this::read);
            } catch (IOException e) {
                // The process has exited.
            }
        }
    }

    private void read(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            int nameEnd = stat.lastIndexOf(')');
            String[] fields = stat.substring(nameEnd + 2).split(" ", -1);
            Job job = Job.of(stat.substring(stat.indexOf('(') + 1, nameEnd));
            threads.put(thread, new Ticks(job, Long.parseLong(fields[11]), Long.parseLong(fields[12])));
        } catch (IOException e) {
            // The thread has exited.
        }
    }

    /** Computes each job's CPU time per operation since {@code earlier}, and adds the results to the row. */
    void putSince(ThreadTimes earlier, double operations, Map<String, String> row) {
        Map<String, Long> used = new HashMap<>();
        threads.forEach((thread, now) -> {
            Ticks before = earlier.threads.getOrDefault(thread, new Ticks(now.job(), 0, 0));
            long kernel = now.kernel() - before.kernel();
            used.merge(now.job().key(), now.user() - before.user() + kernel, Long::sum);
            used.merge(KERNEL, kernel, Long::sum);
        });
        for (Job job : Job.values()) {
            Results.put(row, job.key(), used.getOrDefault(job.key(), 0L) * MICROS_PER_TICK / operations);
        }
        Results.put(row, KERNEL, used.getOrDefault(KERNEL, 0L) * MICROS_PER_TICK / operations);
    }
}
