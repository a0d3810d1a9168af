package peerbench;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads Linux's counters from {@code /proc} and {@code /sys}. A figure of a process that has exited is NaN. */
final class Kernel {
    static final double TICKS_PER_SECOND = 100;
    private static final int SECTOR_BYTES = 512;

    private Kernel() {}

    /** The CPU time of a process or a thread. Linux truncates the name to 15 characters. */
    record Task(Path directory, String name, long userTicks, long kernelTicks) {
        /** Returns null if the task has exited. */
        private static Task read(Path directory) {
            String stat = Kernel.read(directory.resolve("stat"));
            if (stat.isEmpty()) {
                return null;
            }
            int nameEnd = stat.lastIndexOf(')');
            String[] fields = stat.substring(nameEnd + 2).split(" ", -1);
            String name = stat.substring(stat.indexOf('(') + 1, nameEnd);
            return new Task(directory, name, Long.parseLong(fields[11]), Long.parseLong(fields[12]));
        }

        double cpuSeconds() {
            return (userTicks + kernelTicks) / TICKS_PER_SECOND;
        }

        boolean isJitCompiler() {
            return name.matches("C[12] Compiler.*");
        }

        /** Reads a thread's CPU time more precisely than in ticks. Returns -1 if the thread has exited. */
        long readCpuNanos() {
            String times = Kernel.read(directory.resolve("schedstat"));
            return times.isEmpty() ? -1 : Long.parseLong(times.split(" ", -1)[0]);
        }

        double readWrittenBytes() {
            return field(directory.resolve("io"), "write_bytes:");
        }
    }

    /** The counters of the whole disk, which include the activity of all processes. */
    record Disk(long writtenBytes, long flushes) {}

    /** Returns the counters of the disk that the property {@code disk} names, or zeros if it has none. */
    static Disk disk() {
        String stat = read(Path.of("/sys/block", System.getProperty("disk", ""), "stat"));
        if (stat.isEmpty()) {
            return new Disk(0, 0);
        }
        String[] fields = stat.trim().split("\\s+", 0);
        return new Disk(Long.parseLong(fields[6]) * SECTOR_BYTES, fields.length > 15 ? Long.parseLong(fields[15]) : 0);
    }

    /** Returns the CPU seconds that the whole machine has spent busy. */
    static double machineCpuSeconds() {
        String stat = read(Path.of("/proc/stat"));
        if (stat.isEmpty()) {
            return Double.NaN;
        }
        String[] fields = stat.split("\\s+", 9);
        double busy = 0;
        for (int i = 1; i < 8; i++) {
            if (i != 4 && i != 5) { // Skip the idle and iowait fields.
                busy += Long.parseLong(fields[i]);
            }
        }
        return busy / TICKS_PER_SECOND;
    }

    /** Returns a TCP counter of this network namespace, such as {@code PassiveOpens}. */
    static double tcpCounter(String name) {
        List<List<String>> namesAndValues = read(Path.of("/proc/net/snmp"))
                .lines()
                .filter(line -> line.startsWith("Tcp:"))
                .map(line -> List.of(line.split(" ", -1)))
                .toList();
        return Double.parseDouble(
                namesAndValues.get(1).get(namesAndValues.get(0).indexOf(name)));
    }

    static double cpuSeconds(long pid) {
        Task process = Task.read(Path.of("/proc/" + pid));
        return process == null ? Double.NaN : process.cpuSeconds();
    }

    static List<Task> threads(long pid) {
        List<Task> threads = new ArrayList<>();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(Path.of("/proc/" + pid, "task"))) {
            for (Path directory : directories) {
                Task thread = Task.read(directory);
                if (thread != null) {
                    threads.add(thread);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            // The process has exited.
        }
        return threads;
    }

    static double threadCount(long pid) {
        return field(pid, "status", "Threads:");
    }

    static double residentMiB(long pid) {
        return field(pid, "status", "VmRSS:") / 1024;
    }

    static double peakResidentMiB(long pid) {
        return field(pid, "status", "VmHWM:") / 1024;
    }

    static double writtenBytes(long pid) {
        return field(pid, "io", "write_bytes:");
    }

    /** Returns the bytes that a process has read from files and sockets, including those from the page cache. */
    static double readBytes(long pid) {
        return field(pid, "io", "rchar:");
    }

    private static double field(long pid, String file, String name) {
        return field(Path.of("/proc/" + pid, file), name);
    }

    private static double field(Path file, String name) {
        return read(file)
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElse(Double.NaN);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException ended) {
            return "";
        }
    }
}
