package dev.multipaxos.testkit.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * How the frozen phase begins. Most faults of a run end by themselves, so the run's last strikes are ones that last.
 *
 * @param hasTrickle whether a few commands per second arrive during the settling time
 * @param keepsQuorum whether machines are repaired, and strikes omitted, so that a healthy quorum is connected
 */
record FreezePlan(List<Strike> strikes, boolean hasTrickle, boolean keepsQuorum) {
    private static final int STRIKES_MAX = 3;

    /** A lasting fault. A configuration allows it if it allows the related passing fault. */
    enum Kind {
        CRASH(Fault.KILL),
        ONE_WAY_CUT(Fault.ONE_WAY_CUT),
        CANNOT_SEND(Fault.ONE_WAY_CUT),
        CANNOT_RECEIVE(Fault.ONE_WAY_CUT),
        CUT(Fault.PARTITION),
        FULL_DISK(Fault.DISK_FULL),
        HUNG_DISK(Fault.SLOW_DISK),
        HUNG_STATE_MACHINE(Fault.SLOW_STATE_MACHINE),
        DELETED_FILE(Fault.ROT),
        DELETED_STORE(Fault.ROT);

        private final Fault related;

        Kind(Fault related) {
            this.related = related;
        }

        Strike at(int member) {
            return new Strike(this, member);
        }
    }

    /** A fault and its target. If that member is not running, the number selects one that is. */
    record Strike(Kind kind, int member) {}

    static FreezePlan draw(long seed, SimulationConfig config) {
        SplittableRandom random = new SplittableRandom(Long.rotateLeft(seed, 32));
        List<Kind> allowed = Arrays.stream(Kind.values())
                .filter(kind -> config.faults().contains(kind.related)
                        || config.forced().contains(kind.related))
                .toList();
        List<Strike> strikes = new ArrayList<>();
        for (int left = allowed.isEmpty() ? 0 : random.nextInt(STRIKES_MAX + 1); left > 0; left--) {
            strikes.add(allowed.get(random.nextInt(allowed.size())).at(random.nextInt(Integer.MAX_VALUE)));
        }
        strikes.removeIf(strike -> config.without().contains(strike.kind().related));
        return new FreezePlan(strikes, random.nextBoolean(), random.nextInt(4) > 0);
    }
}
