package dev.multipaxos;

import java.util.ArrayList;
import java.util.List;

/**
 * Controls how much of the journal (write-ahead log) a node retains and when it takes snapshots. Members can use
 * different settings. Start with {@link #defaults} and use the {@code with} methods, because the constructor may gain
 * components. {@link PaxosNode.Builder#start} validates all settings together.
 *
 * <p>These settings apply to the disk. {@link Limits#retainedBytes} limits the log that is kept in memory.
 *
 * @param snapshotEveryBytes the number of bytes by which the journal grows before the next snapshot is taken. Default
 *     128 MiB. A smaller value uses less disk space, but causes more disk writes. A snapshot is also taken after about
 *     five seconds of apply time, if that costs at most a tenth of this time. With 0, snapshots are taken only on
 *     demand. A witness also waits until its journal has grown by the size of its last snapshot
 * @param keepBytes the minimum amount of journal, in bytes, that is retained even if a snapshot covers it. Lagging
 *     members can use this part to catch up without a snapshot transfer. Default 64 MiB. A larger value uses more disk
 *     space
 * @param transferBytesPerSecond the total rate at which snapshots are sent to members and backups. At least 1 KiB/s,
 *     default 64 MiB/s. A higher rate lets the receiving member recover sooner, but leaves less network and disk
 *     bandwidth for other work
 * @param unverifiedSnapshotLogBytes the additional amount of journal, in bytes, that is retained as a fallback while
 *     snapshots are unverified. A snapshot is verified when a restart of the node shows that {@link
 *     StateMachine#restore} can read the output of {@link Snapshot#writeTo}. Default 3 GiB. A larger value allows more
 *     time to detect unreadable snapshots, but uses more disk space. With 0, every snapshot is trusted immediately
 */
public record Retention(
        long snapshotEveryBytes, long keepBytes, long transferBytesPerSecond, long unverifiedSnapshotLogBytes) {

    private static final long MAX = 1L << 50;

    /**
     * {@return the default settings} With these settings, a node takes a snapshot after every 128 MiB of journal,
     * retains 64 MiB of journal, and sends snapshots at 64 MiB/s. It retains another 3 GiB of journal until it has
     * verified a snapshot by restoring it.
     */
    public static Retention defaults() {
        return new Retention(128L << 20, 64L << 20, 64L << 20, 3L << 30);
    }

    /**
     * Sets how often a snapshot is taken.
     *
     * @param snapshotEveryBytes the growth of the journal between snapshots, in bytes, or 0 for snapshots on demand
     *     only. Note that {@code 4 << 30} overflows to 0; write {@code 4L << 30}
     */
    public Retention withSnapshotEveryBytes(long snapshotEveryBytes) {
        return new Retention(snapshotEveryBytes, keepBytes, transferBytesPerSecond, unverifiedSnapshotLogBytes);
    }

    /**
     * Sets how much of the journal is retained.
     *
     * @param keepBytes the size, in bytes
     */
    public Retention withKeepBytes(long keepBytes) {
        return new Retention(snapshotEveryBytes, keepBytes, transferBytesPerSecond, unverifiedSnapshotLogBytes);
    }

    /**
     * Sets the rate at which snapshots are sent.
     *
     * @param transferBytesPerSecond the rate, in bytes per second
     */
    public Retention withTransferBytesPerSecond(long transferBytesPerSecond) {
        return new Retention(snapshotEveryBytes, keepBytes, transferBytesPerSecond, unverifiedSnapshotLogBytes);
    }

    /**
     * Sets how much additional journal is retained until the node has verified a snapshot by restoring it.
     *
     * @param unverifiedSnapshotLogBytes the size, in bytes, or 0 to trust every snapshot immediately
     */
    public Retention withUnverifiedSnapshotLogBytes(long unverifiedSnapshotLogBytes) {
        return new Retention(snapshotEveryBytes, keepBytes, transferBytesPerSecond, unverifiedSnapshotLogBytes);
    }

    /**
     * Validates the settings.
     *
     * @return one sentence per problem, or an empty list if the settings are valid
     */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        range(problems, "snapshotEveryBytes", snapshotEveryBytes, 0);
        range(problems, "keepBytes", keepBytes, 0);
        range(problems, "transferBytesPerSecond", transferBytesPerSecond, 1_024);
        range(problems, "unverifiedSnapshotLogBytes", unverifiedSnapshotLogBytes, 0);
        return problems;
    }

    private static void range(List<String> problems, String name, long value, long min) {
        if (value < min || value > MAX) {
            problems.add(name + " " + value + " must be between " + min + " and " + MAX);
        }
    }
}
