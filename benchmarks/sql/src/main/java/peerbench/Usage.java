package peerbench;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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

    /** The last reading of each JIT compiler thread. A JVM stops idle ones, and their time must stay in the total. */
    private static final Map<Path, Double> COMPILER_SECONDS = new ConcurrentHashMap<>();

    static Usage now() {
        ProcessHandle self = ProcessHandle.current();
        List<ProcessHandle> processes =
                Stream.concat(Stream.of(self), self.descendants()).toList();
        processes.stream()
                .flatMap(process -> Kernel.threads(process.pid()).stream())
                .filter(Kernel.Task::isJitCompiler)
                .forEach(thread -> COMPILER_SECONDS.put(thread.directory(), thread.cpuSeconds()));
        double jit = COMPILER_SECONDS.values().stream()
                .mapToDouble(Double::doubleValue)
                .sum();
        double own = processes.stream()
                .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
                .mapToDouble(cpu -> cpu.toNanos() / 1e9)
                .sum();
        Kernel.Disk disk = Kernel.disk();
        return new Usage(
                System.nanoTime() / 1e9, own, jit, Kernel.machineCpuSeconds(), disk.flushes(), disk.writtenBytes());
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
