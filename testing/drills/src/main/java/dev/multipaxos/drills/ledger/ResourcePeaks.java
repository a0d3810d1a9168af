package dev.multipaxos.drills.ledger;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tracks the highest memory use of a host and the highest disk use of a run. Used by one thread. */
final class ResourcePeaks {
    private static final Pattern PEAK_RSS = Pattern.compile("VmHWM:\\s*(\\d+) kB");

    private final Path directory;
    private long dueNanos = System.nanoTime();
    private long rssBytes;
    private long diskBytes;

    ResourcePeaks(Path directory) {
        this.directory = directory;
    }

    /** Takes a sample if the last one is more than a second old. */
    void sampleIfDue(Processes processes) {
        if (System.nanoTime() - dueNanos >= 0) {
            sample(processes);
        }
    }

    void sample(Processes processes) {
        dueNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
        diskBytes = Math.max(diskBytes, size(directory.toFile()));
        for (long pid : processes.hostPids()) {
            rssBytes = Math.max(rssBytes, peakRss(pid));
        }
    }

    private static long peakRss(long pid) {
        try {
            Matcher peak = PEAK_RSS.matcher(Files.readString(Path.of("/proc/" + pid + "/status")));
            return peak.find() ? Long.parseLong(peak.group(1)) << 10 : 0;
        } catch (IOException e) {
            return 0; // The system is not Linux, or the process has exited.
        }
    }

    /** {@return the size of a file or a directory tree} A file that is deleted during the call counts as empty. */
    static long size(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(ResourcePeaks::size).sum();
    }

    @Override
    public String toString() {
        return "peak RSS of a host: " + (rssBytes == 0 ? "unknown on this system" : Sizes.format(rssBytes))
                + "; peak disk use of the run: " + Sizes.format(diskBytes);
    }
}
