package dev.multipaxos.testkit.sim;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The randomly chosen parameters of one simulation of hosts.
 *
 * @param hosts the number of initial hosts
 * @param groups the number of group names
 * @param segmentBytes the size of a journal segment
 * @param snapshotEveryBytes the growth of a journal between two compactions
 * @param keepBytes how many bytes at the end of a journal are kept even if they are obsolete
 * @param chaosMicros the mean time between two fault injections
 * @param lossyHost the only host whose disk may be corrupted
 * @param faults the enabled faults
 * @param without the faults that the seed has selected, but that this run does not inject
 */
record HostSwarm(
        int hosts,
        int groups,
        int segmentBytes,
        int snapshotEveryBytes,
        int keepBytes,
        int chaosMicros,
        int lossyHost,
        Set<Fault> faults,
        Set<Fault> without)
        implements Scenario {

    /** With at least this many groups, {@link HostLoad} also sends bursts of calls to many groups simultaneously. */
    static final int MANY_GROUPS = 20;

    /** The fewest replicas with which a group survives the loss of one disk. */
    static final int REPLICAS = 3;

    private static final int REPLICAS_MAX = 5;
    private static final int FEW_GROUPS = 6;
    private static final int HOSTS_JOINING = 2;
    private static final List<Fault> CHANGES = List.of(
            Fault.REMOVE_GROUP,
            Fault.MOVE_GROUP,
            Fault.RESIZE_GROUP,
            Fault.RETIRE_HOST,
            Fault.NEW_MEMBERS,
            Fault.HAND_OVER);

    static HostSwarm draw(SplittableRandom random, SimulationConfig config) {
        int hosts =
                random.nextInt(Math.max(config.sizeMin(), Math.min(REPLICAS, config.sizeMax())), config.sizeMax() + 1);
        // Many groups take long to simulate, so most runs choose from the low end of the range.
        int groupsMax = random.nextInt(4) == 0
                ? config.groupsMax()
                : Math.min(config.groupsMax(), config.groupsMin() + FEW_GROUPS - 1);
        int groups = random.nextInt(config.groupsMin(), groupsMax + 1);
        List<Fault> allowed =
                config.faults().stream().filter(fault -> !fault.needsNodes()).toList();
        List<Fault> changes = allowed.stream().filter(CHANGES::contains).toList();
        Set<Fault> drawn = EnumSet.noneOf(Fault.class);
        for (int left = allowed.isEmpty() ? 0 : random.nextInt(2, 16); left > 0; left--) {
            List<Fault> from = random.nextInt(5) == 0 && !changes.isEmpty() ? changes : allowed;
            drawn.add(from.get(random.nextInt(from.size())));
        }
        drawn.addAll(config.forced());
        Set<Fault> happening = EnumSet.copyOf(drawn);
        happening.removeAll(config.without());
        drawn.removeAll(happening);
        int segmentBytes = 32 << 10 << random.nextInt(2) << Math.min(3, groups / 100);
        return new HostSwarm(
                hosts,
                groups,
                segmentBytes,
                8 << 10 << random.nextInt(5) << Math.min(6, groups / MANY_GROUPS),
                random.nextBoolean() ? 0 : segmentBytes,
                50_000 << random.nextInt(4),
                1 + random.nextInt(hosts),
                happening,
                drawn);
    }

    /**
     * {@return the maximum number of hosts, including retired ones} New hosts join up to this number while faults are
     * injected.
     */
    int hostsMax() {
        // A cluster that was bootstrapped with one host gets no new hosts, because its host would first have to be
        // restarted with `join`.
        return hosts == 1 ? 1 : hosts + HOSTS_JOINING;
    }

    /** {@return whether a host is a witness} */
    boolean isWitness(int host) {
        return has(Fault.WITNESS) && hosts >= REPLICAS && host == hosts;
    }

    /** {@return the zone of a host, or an empty string if there are no zones} */
    String zone(int host) {
        return has(Fault.ZONES) ? "zone-" + host % REPLICAS : "";
    }

    /** {@return a random number of replicas with which a group survives the faults of this run} */
    int replicas(SplittableRandom random) {
        return random.nextInt(losesData() ? REPLICAS : 1, Math.min(REPLICAS_MAX, hosts) + 1);
    }

    /** {@return whether the disk of {@link #lossyHost} might be corrupted; if so, every group needs three replicas} */
    boolean losesData() {
        return hosts >= REPLICAS && Arrays.stream(Fault.values()).anyMatch(fault -> fault.isDamage() && drew(fault));
    }
}
