package peerbench;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Cumulative resource usage, measured both for this process (including its descendants) and for the whole machine.
 * {@code ownCpuSeconds} includes {@code jitCpuSeconds}.
 */
record Usage(
        double seconds,
        double ownCpuSeconds,
        double jitCpuSeconds,
        double machineCpuSeconds,
        long flushes,
        long writtenBytes) {

    private static final int SECTOR_BYTES = 512;
    private static final CompilerThreads COMPILERS = new CompilerThreads();

    static Usage now() {
        ProcessHandle self = ProcessHandle.current();
        List<ProcessHandle> processes =
                Stream.concat(Stream.of(self), self.descendants()).toList();
        double jit = COMPILERS.cpuSeconds(processes);
        double own = processes.stream()
                .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
                .mapToDouble(cpu -> cpu.toNanos() / 1e9)
                .sum();
        Disk disk = Disk.now();
        return new Usage(
                System.nanoTime() / 1e9,
                own,
                jit,
                Proc.machineCpuSeconds(),
                disk.flushes(),
                disk.sectors() * SECTOR_BYTES);
    }

    Usage since(Usage earlier) {
        return new Usage(
                seconds - earlier.seconds,
                ownCpuSeconds - earlier.ownCpuSeconds,
                jitCpuSeconds - earlier.jitCpuSeconds,
                machineCpuSeconds - earlier.machineCpuSeconds,
                flushes - earlier.flushes,
                writtenBytes - earlier.writtenBytes);
    }
}
