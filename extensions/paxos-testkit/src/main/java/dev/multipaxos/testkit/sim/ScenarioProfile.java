package dev.multipaxos.testkit.sim;

import dev.multipaxos.Retention;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A scenario on which a simulation run can focus. Each scenario needs a combination of conditions that independent
 * random choices would rarely produce.
 */
enum ScenarioProfile {
    /** No particular scenario. */
    NONE(List.of(), List.of()),
    /**
     * A node returns and finds that the slots it missed have been trimmed from the log. The returning node therefore
     * needs a snapshot from a node that is still running, and the transfer is slow.
     */
    TRANSFERS(
            List.of(Fault.KILL, Fault.POWER_LOSS, Fault.PAUSE, Fault.PARTITION, Fault.LEADER_CUT_OFF),
            List.of(Fault.LOSS, Fault.CLOG, Fault.ONE_WAY_CUT, Fault.READ_ERROR)),
    /** Disks are corrupted, and the nodes are likely to read the corrupted data soon afterwards. */
    DAMAGE(
            List.of(Fault.ROT, Fault.LOST_WRITE, Fault.MISDIRECTED_WRITE),
            List.of(Fault.POWER_LOSS, Fault.PARTITION, Fault.LEADER_CUT_OFF)),
    /** An impostor uses a node's id without having that node's current data directory. */
    STRANGERS(List.of(Fault.WIPED_DISK, Fault.OLD_DISK, Fault.TWIN), List.of(Fault.KILL, Fault.PARTITION));

    private static final int DRAWS = 8;

    @SuppressWarnings("ImmutableEnumChecker") // made by List.of
    private final List<Fault> first; // A run gets one of these faults.

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<Fault> second; // A run also gets one of these faults.

    ScenarioProfile(List<Fault> first, List<Fault> second) {
        this.first = first;
        this.second = second;
    }

    /**
     * Chooses a scenario. If the cluster can tolerate a missing node, three in four runs get a scenario other than
     * {@link #NONE}.
     */
    static ScenarioProfile draw(SplittableRandom random, boolean mayMiss) {
        int drawn = random.nextInt(DRAWS);
        return mayMiss && drawn < 2 * (values().length - 1) ? values()[1 + drawn / 2] : NONE;
    }

    /** {@return the scenario's faults, restricted to the faults that the configuration allows} */
    Set<Fault> faults(SplittableRandom random, List<Fault> drawable) {
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        for (List<Fault> some : List.of(first, second)) {
            if (!some.isEmpty()) {
                faults.add(some.get(random.nextInt(some.size())));
            }
        }
        faults.retainAll(drawable);
        return faults;
    }

    /** {@return whether nodes keep little of the log, in memory or on disk} */
    boolean isScarce() {
        return this == TRANSFERS || this == DAMAGE;
    }

    /** {@return n, if one run in n has "duels"} Such a run isolates the current leader again and again. */
    int duelsEvery() {
        return this == TRANSFERS ? 2 : 4;
    }

    /**
     * Chooses the retention policy. Usually a run takes several snapshots and keeps only a small part of the log that
     * those snapshots cover. Occasionally snapshots are taken only on an operator's request. Occasionally the whole log
     * is kept, so trimming never removes corrupted records and only an explicit repair does.
     */
    Retention retention(SplittableRandom random) {
        if (isScarce()) {
            return retention(1_000 + random.nextInt(3_000), 0, 1_024L << random.nextInt(3));
        }
        return retention(
                random.nextInt(8) == 0 ? 0 : 1_000 + random.nextInt(30_000),
                random.nextBoolean() ? 0 : random.nextInt(random.nextInt(4) == 0 ? 2_000_000 : 20_000),
                1_024L << random.nextInt(12));
    }

    private static Retention retention(long snapshotEveryBytes, long keepBytes, long transferBytesPerSecond) {
        return Retention.defaults()
                .withSnapshotEveryBytes(snapshotEveryBytes)
                .withKeepBytes(keepBytes)
                .withTransferBytesPerSecond(transferBytesPerSecond)
                .withUnverifiedSnapshotLogBytes(16 * (snapshotEveryBytes + keepBytes)); // the default is for real disks
    }

    /** {@return the padding added to a snapshot} */
    int snapshotPaddingBytes(SplittableRandom random) {
        return random.nextInt(this == TRANSFERS || random.nextInt(4) == 0 ? 30_000 : 2_000);
    }

    /**
     * {@return the factor by which the clock for snapshot transfers runs faster than a node's clock} A simulated run is
     * so short that the transfer timeouts, which last seconds, would otherwise practically never expire.
     */
    int transferSpeedUp() {
        return this == TRANSFERS ? 500 : 50;
    }
}
