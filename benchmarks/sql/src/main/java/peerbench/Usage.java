package peerbench;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Cumulative resource usage, measured both for the processes of one bank and for the whole machine.
 * {@code ownCpuSeconds} includes {@code jitCpuSeconds}.
 */
record Usage(
        double seconds,
        double ownCpuSeconds,
        double jitCpuSeconds,
        double machineCpuSeconds,
        long flushes,
        long writtenBytes) {

    /** Measures this process, and the given servers with their descendants. */
    static Usage now(Stream<ProcessHandle> servers) {
        List<ProcessHandle> processes = Stream.concat(
                        Stream.of(ProcessHandle.current()),
                        servers.flatMap(server -> Stream.concat(Stream.of(server), server.descendants())))
                .toList();
        double jit = Warmth.compilerSeconds(processes.stream().mapToLong(ProcessHandle::pid));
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
