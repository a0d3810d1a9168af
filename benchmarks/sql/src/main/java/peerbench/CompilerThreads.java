package peerbench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the CPU time of HotSpot's JIT compiler threads from {@code /proc}. */
final class CompilerThreads {
    private static final double TICKS_PER_SECOND = 100;

    /** The last reading of each thread. A JVM stops idle compiler threads, and their time must stay in the total. */
    private final Map<Path, Long> ticks = new HashMap<>();

    /** Returns the total CPU seconds of these processes' compiler threads and of all threads seen in earlier calls. */
    synchronized double cpuSeconds(List<ProcessHandle> processes) {
        for (ProcessHandle process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + process.pid(), "task"))) {
                threads.forEach(this::read);
            } catch (IOException e) {
                // The process has exited.
            }
        }
        return ticks.values().stream().mapToLong(Long::longValue).sum() / TICKS_PER_SECOND;
    }

    private void read(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            if (stat.contains("(C1 Compiler") || stat.contains("(C2 Compiler")) {
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
                ticks.put(thread, Long.parseLong(fields[11]) + Long.parseLong(fields[12]));
            }
        } catch (IOException e) {
            // The thread has exited.
        }
    }
}
