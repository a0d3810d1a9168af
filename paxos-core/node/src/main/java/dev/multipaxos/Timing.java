package dev.multipaxos;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The intervals and timeouts of a node. Members can use different values, although that is rarely useful. Start with
 * {@link #defaults} and use the {@code with} methods, because the constructor may gain components. {@link
 * PaxosNode.Builder#start} validates all settings together.
 *
 * @param tick the interval at which the protocol's clock advances; the other durations are rounded up to whole ticks.
 *     The range is 1 ms to 1 s, and the default is 10 ms. A shorter tick wakes a busy node more often, and a
 *     longer tick makes the other durations coarser
 * @param heartbeat the interval between the heartbeats of an idle leader. A lost message is also resent after this
 *     interval. The range is one tick to 1 minute, and the default is 50 ms. A shorter interval causes more messages,
 *     and a longer interval delays retransmission
 * @param electionTimeout the election timeout T. A follower starts an election when it has not heard from a leader for
 *     a random time in [T, 2T). The timeout must be between 4 × {@code heartbeat} and 10 minutes, and the default is
 *     250 ms. A shorter timeout speeds up failover. However, a machine stall or a garbage collection pause that lasts
 *     as long as the timeout causes a needless election. During repeated elections, T grows up to eightfold and later
 *     shrinks again automatically
 * @param callDeadline the default request timeout. The range is 1 ms to 1 day, and the default is 10 s. With a shorter
 *     timeout, more requests end without a result. With a longer timeout, more requests wait while there is no leader
 * @param lease the duration of the lease that the leader requests with every heartbeat. The leader needs a lease to
 *     serve {@link Consistency#LEASE} reads locally. Zero (the default) disables leases. Any other value must be
 *     between 2 × {@code heartbeat} and {@code electionTimeout}. The usual choice is {@code electionTimeout}; a lease
 *     of that length does not slow down failover. Use the same value on every member, because no member grants a lease
 *     that is longer than its own setting. After startup, a member takes no part in elections for this duration. If the
 *     member might have granted longer leases before the restart, it waits for the duration of those leases instead.
 *     See {@link #LEASE_MARGIN} and {@link Consistency#LEASE} for the clock requirements
 */
public record Timing(
        Duration tick, Duration heartbeat, Duration electionTimeout, Duration callDeadline, Duration lease) {

    /**
     * A clock drift that is harmless to leases: a difference of 1% between the rates of two members' clocks. Leases
     * also tolerate larger differences, up to {@link #LEASE_MARGIN}.
     */
    public static final double LEASE_DRIFT = 0.01;

    /**
     * The fraction of a lease (20%) that the leader does not rely on. This margin is needed because the leader's clock
     * may be slower than the clock of a member that granted the lease. Leases are safe as long as the rates of any two
     * members' monotonic clocks differ by no more than this fraction. Time synchronization changes these rates,
     * possibly in opposite directions on two members. By default, ntpd changes a rate by up to 0.05% and chrony by up
     * to 8.3%. Linux allows changes of up to 10%.
     */
    public static final double LEASE_MARGIN = 0.2;

    /**
     * The time after which a session without commands expires: 60 s of log time. The timeout affects the replicated
     * state and must be the same on every member, so it is not configurable.
     */
    public static final Duration SESSION_TIMEOUT = Duration.ofSeconds(60);

    /**
     * {@return the default settings, which are safe on most networks} The tick is 10 ms, the heartbeat interval 50 ms,
     * the election timeout 250 ms and the request timeout 10 s.
     */
    public static Timing defaults() {
        return new Timing(
                Duration.ofMillis(10),
                Duration.ofMillis(50),
                Duration.ofMillis(250),
                Duration.ofSeconds(10),
                Duration.ZERO);
    }

    /**
     * {@return settings for a local network whose machines have no long pauses} The tick is 10 ms, the heartbeat
     * interval 20 ms and the election timeout 120 ms.
     */
    public static Timing lan() {
        return defaults().withHeartbeat(Duration.ofMillis(20)).withElectionTimeout(Duration.ofMillis(120));
    }

    /**
     * Sets the tick interval.
     *
     * @param tick the interval
     */
    public Timing withTick(Duration tick) {
        return new Timing(tick, heartbeat, electionTimeout, callDeadline, lease);
    }

    /**
     * Sets the heartbeat interval.
     *
     * @param heartbeat the interval
     */
    public Timing withHeartbeat(Duration heartbeat) {
        return new Timing(tick, heartbeat, electionTimeout, callDeadline, lease);
    }

    /**
     * Sets the election timeout.
     *
     * @param electionTimeout the timeout
     */
    public Timing withElectionTimeout(Duration electionTimeout) {
        return new Timing(tick, heartbeat, electionTimeout, callDeadline, lease);
    }

    /**
     * Sets the timeout of requests that do not specify one.
     *
     * @param callDeadline the timeout
     */
    public Timing withCallDeadline(Duration callDeadline) {
        return new Timing(tick, heartbeat, electionTimeout, callDeadline, lease);
    }

    /**
     * Sets the lease duration.
     *
     * @param lease the duration, or zero to disable leases
     */
    public Timing withLease(Duration lease) {
        return new Timing(tick, heartbeat, electionTimeout, callDeadline, lease);
    }

    /**
     * {@return how long a leader relies on a lease: the lease duration, reduced by the fraction {@link #LEASE_MARGIN}}
     */
    public Duration leaseUse() {
        return Duration.ofNanos((long) (lease.toNanos() * (1 - LEASE_MARGIN)));
    }

    /** {@return the heartbeat interval in ticks, rounded up} */
    public int heartbeatTicks() {
        return ticks(heartbeat);
    }

    /** {@return the election timeout in ticks, rounded up} */
    public int electionTicks() {
        return ticks(electionTimeout);
    }

    private int ticks(Duration time) {
        long tickNanos = tick.toNanos();
        return Math.toIntExact((time.toNanos() + tickNanos - 1) / tickNanos);
    }

    /**
     * Validates the settings.
     *
     * @return one sentence per problem, or an empty list if the settings are valid
     */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        range(problems, "tick", tick, Duration.ofMillis(1), Duration.ofSeconds(1));
        range(problems, "heartbeat", heartbeat, Duration.ofMillis(1), Duration.ofMinutes(1));
        range(problems, "electionTimeout", electionTimeout, Duration.ofMillis(1), Duration.ofMinutes(10));
        range(problems, "callDeadline", callDeadline, Duration.ofMillis(1), Duration.ofDays(1));
        if (heartbeat.compareTo(tick) < 0) {
            problems.add("heartbeat " + millis(heartbeat) + " must be at least one tick (" + millis(tick) + ")");
        }
        if (electionTimeout.compareTo(heartbeat.multipliedBy(4)) < 0) {
            problems.add("electionTimeout " + millis(electionTimeout) + " must be at least 4 × heartbeat ("
                    + millis(heartbeat) + ")");
        }
        if (!lease.isZero()
                && (lease.compareTo(heartbeat.multipliedBy(2)) < 0 || lease.compareTo(electionTimeout) > 0)) {
            problems.add("lease " + millis(lease) + " must be zero, or at least 2 × heartbeat (" + millis(heartbeat)
                    + ") and at most electionTimeout (" + millis(electionTimeout) + ")");
        }
        return problems;
    }

    private static void range(List<String> problems, String name, Duration value, Duration min, Duration max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            problems.add(name + " " + millis(value) + " must be between " + millis(min) + " and " + millis(max));
        }
    }

    private static String millis(Duration time) {
        long nanos = time.toNanosPart() % 1_000_000;
        return nanos == 0 ? time.toMillis() + " ms" : time.toString();
    }
}
