package dev.multipaxos.drills.ledger;

import java.time.Duration;
import java.util.List;

/**
 * The settings of a cluster and its clients.
 *
 * @param hosts the number of hosts
 * @param rate the maximum number of transfers per second, of all clients together
 * @param dataBytes the size of the documents that the hosts will keep on disk, or 0 if the hosts keep their data in the
 *     heap
 */
record Setup(int hosts, int rate, long dataBytes) {

    boolean isOnDisk() {
        return dataBytes > 0;
    }

    int clients() {
        return isOnDisk() ? 1 : 2;
    }

    /**
     * {@return the request rate at which a range splits} This rate is far below the capacity of a range, so that a few
     * splits happen within seconds.
     */
    int splitCallsPerSecond() {
        return Math.max(25, rate / 20);
    }

    /**
     * {@return how long the rate of {@link #splitCallsPerSecond} must last before a range splits} Every range may split
     * once per such period, so the number of ranges can double in each period.
     */
    Duration splitAfter() {
        return Duration.ofSeconds(rate > 100 ? 6 : 1);
    }

    /**
     * {@return the size at which a range splits} This is the library's default, but at most three quarters of {@link
     * #dataBytes}, so that small data also causes a split.
     */
    long splitBytes() {
        return Math.min(64 << 20, dataBytes * 3 / 4);
    }

    List<String> javaOptions() {
        return List.of(
                isOnDisk() ? "-Xmx512m" : "-Xmx256m",
                // With large data, a pause of the serial collector can exceed the election timeout, so use G1.
                dataBytes >= 64 << 20 ? "-XX:+UseG1GC" : "-XX:+UseSerialGC",
                // In short-lived JVMs that share a few cores, the optimizing compiler uses more CPU time than it saves.
                "-XX:TieredStopAtLevel=" + (dataBytes >= 1 << 30 ? 4 : 1),
                "-XX:-UsePerfData",
                "-Dkv.log=INFO");
    }
}
