package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads a process's statistics from Linux's /proc. A missing value is returned as NaN. */
final class Kernel {
    static final String WATCHDOG = "bench-watchdog";
    private static final String COMPILER = "CompilerThre"; // Linux truncates the names of threads.

    private Kernel() {}

    static double residentMiB(long pid) {
        return field(pid, "status", "VmRSS:") / 1024;
    }

    static double threads(long pid) {
        return field(pid, "status", "Threads:");
    }

    static double writtenBytes(long pid) {
        return field(pid, "io", "write_bytes:");
    }

    private static double field(long pid, String file, String name) {
        return read(Path.of("/proc/" + pid, file))
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElse(Double.NaN);
    }

    /**
     * Returns the CPU time of each thread, except the JIT compiler threads and the benchmark's watchdog thread. The
     * times are read per thread because Linux counts the CPU time of a whole process in ticks of 10 ms, which is too
     * coarse for an idle process.
     */
    static Map<Path, Long> threadNanos(long pid) throws IOException {
        return threadNanos(pid, name -> !name.contains(COMPILER) && !name.startsWith(WATCHDOG));
    }

    /** Returns the CPU time of the JIT compiler threads. */
    static double compilerSeconds(long pid) throws IOException {
        Map<Path, Long> compilers = threadNanos(pid, name -> name.contains(COMPILER));
        return compilers.values().stream().mapToLong(Long::longValue).sum() / 1e9;
    }

    private static Map<Path, Long> threadNanos(long pid, Predicate<String> isCounted) throws IOException {
        Map<Path, Long> nanos = new HashMap<>();
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid, "task"))) {
            threads.forEach(thread -> {
                String name = read(thread.resolve("comm"));
                String times = read(thread.resolve("schedstat"));
                if (!times.isEmpty() && isCounted.test(name)) {
                    nanos.put(thread, Long.parseLong(times.split(" ", -1)[0]));
                }
            });
        }
        return nanos;
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException ended) {
            return "";
        }
    }
}
