package peerbench;

import java.time.Duration;
import java.util.stream.Stream;

/** Cumulative resource usage, measured both for this process (including its descendants) and for the whole machine. */
record Usage(double seconds, double ownCpuSeconds, double machineCpuSeconds, long flushes) {

    static Usage now() {
        ProcessHandle self = ProcessHandle.current();
        double own = Stream.concat(Stream.of(self), self.descendants())
                .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
                .mapToDouble(cpu -> cpu.toNanos() / 1e9)
                .sum();
        return new Usage(
                System.nanoTime() / 1e9,
                own,
                Proc.machineCpuSeconds(),
                Disk.now().flushes());
    }

    Usage since(Usage earlier) {
        return new Usage(
                seconds - earlier.seconds,
                ownCpuSeconds - earlier.ownCpuSeconds,
                machineCpuSeconds - earlier.machineCpuSeconds,
                flushes - earlier.flushes);
    }
}
