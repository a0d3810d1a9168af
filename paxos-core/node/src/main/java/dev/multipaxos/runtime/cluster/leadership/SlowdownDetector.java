package dev.multipaxos.runtime.cluster.leadership;

import static dev.multipaxos.runtime.cluster.leadership.SlowdownText.time;

import dev.multipaxos.Slowdown;
import dev.multipaxos.Slowdown.Cause;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.Bottleneck;
import dev.multipaxos.runtime.cluster.leadership.FitnessRules.Candidate;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Derives the slowdowns and the lags of all members from their fitness reports, for the status of a node or a host. So
 * every member can name a member that hangs. Owned by the event loop, except for {@link #view}.
 */
public final class SlowdownDetector implements Deadlines.Task {

    /** The results that are published to other threads. */
    public record View(List<Slowdown> slowdowns, Map<Integer, Duration> lags) {
        public static final View NONE = new View(List.of(), Map.of());
    }

    /** A comparison between members is reported once it has held for this many windows. */
    private static final int PERSISTENT_WINDOWS = 3;

    /** A hang or a silence is reported after this many windows. */
    private static final int HANG_WINDOWS = 2;

    /** An event, such as a rejection, stays visible for this many windows, so that a periodic check can see it. */
    private static final int EVENT_WINDOWS = 5;

    /** A host's groups compare their state machines rarely, so such a finding stays for this many windows. */
    private static final int GROUP_FINDING_WINDOWS = 30;

    private static final long LAG_NANOS = 10_000_000_000L;

    /** A link is slow if its distance exceeds twice the usual distance by this much. */
    private static final long SLOW_LINK_NANOS = 50_000_000;

    private record Key(int member, Cause cause) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            return member == other.member ? cause.compareTo(other.cause) : Integer.compare(member, other.member);
        }
    }

    /** A slowdown that is visible from the first time, for as long as it is renewed before the second time. */
    private record Finding(Slowdown slowdown, long fromNanos, long untilNanos) {}

    private final int self;
    private final Replica replica;
    private final AddressBook addresses;
    private final FitnessReports reports;
    private final Batcher batcher;
    private final FitnessRules rules;
    private final Map<Key, Finding> findings = new TreeMap<>();
    private final Map<Integer, LagTracker> peerLags = new TreeMap<>();
    private final Map<Integer, Fitness.Apply> lastApplies = new TreeMap<>();
    private LongSupplier rejections;
    private @Nullable Bottleneck bottleneck; // The last known cause of a refusal, and when it was seen.
    private long bottleneckNanos;
    private long rejected;
    private long nowNanos;
    private volatile View view = View.NONE;

    /**
     * Creates the detector.
     *
     * @param rejections supplies the number of requests that the process has rejected because of overload
     */
    public SlowdownDetector(
            Replica replica,
            AddressBook addresses,
            FitnessReports reports,
            Batcher batcher,
            LongSupplier rejections,
            Deadlines deadlines) {
        this.self = replica.self();
        this.replica = replica;
        this.addresses = addresses;
        this.reports = reports;
        this.rules = reports.rules();
        this.batcher = batcher;
        this.rejections = rejections;
        this.nowNanos = deadlines.nowNanos();
        deadlines.every(rules.periodNanos(), this);
    }

    /** Makes a host's catalog count the rejections of all groups. */
    public void watchRejections(LongSupplier total) {
        rejections = total;
    }

    /** {@return the latest results} Any thread may call this. */
    public View view() {
        return view;
    }

    /** Adds what one of a host's groups has found. The host reports a group that hangs in another way. */
    public void onGroupFinding(Slowdown slowdown) {
        if (slowdown.cause() == Cause.APPLY_SLOW) {
            add(slowdown, 0, GROUP_FINDING_WINDOWS * rules.windowNanos());
        }
    }

    /** Reports a connection that was replaced because it had gone silent. */
    public void onSilentConnection(int peer) {
        String detail = "a connection to member " + peer + " went silent, and was replaced";
        add(new Slowdown(peer, Cause.LINK_SILENT, detail), 0, EVENT_WINDOWS * rules.windowNanos());
    }

    @Override
    public void onDeadline(long now) {
        nowNanos = now;
        List<Integer> members = List.copyOf(replica.register().members().nodes());
        List<Candidate> known = reports.of(members, now);
        for (Candidate one : known) {
            checkMember(one, known);
        }
        for (Map.Entry<Integer, DistanceTracker> link :
                reports.machine().links().entrySet()) {
            // Only members respond to each other's reports.
            if (members.contains(self) && members.contains(link.getKey())) {
                checkLink(link.getKey(), link.getValue());
            }
        }
        checkLeader(known);
        checkLoad();
        Map<Integer, Duration> lags = lags(members);
        if (!findings.isEmpty()) {
            findings.values().removeIf(finding -> now - finding.untilNanos() > 0);
        }
        List<Slowdown> visible = new ArrayList<>();
        for (Finding finding : findings.values()) {
            if (now - finding.fromNanos() >= 0 && !isHiddenByHang(finding.slowdown())) {
                visible.add(finding.slowdown());
            }
        }
        for (Map.Entry<Integer, Duration> lag : lags.entrySet()) {
            checkLag(lag.getKey(), lag.getValue().toNanos(), visible);
        }
        view = new View(List.copyOf(visible), lags);
    }

    /** Adds a member's lag to the visible slowdowns, unless one of them explains it. */
    private void checkLag(int member, long lagNanos, List<Slowdown> visible) {
        Fitness report = reports.recent(member, nowNanos);
        if (lagNanos >= LAG_NANOS
                && report != null
                && report.apply().executedUpTo() < replica.slotOut() - 1 // Otherwise this member is no faster.
                && visible.stream().noneMatch(slowdown -> slowdown.member() == member)) {
            visible.add(new Slowdown(member, Cause.LAGS, "member " + member + " is " + time(lagNanos) + " behind"));
        }
    }

    private boolean isHiddenByHang(Slowdown slowdown) {
        return slowdown.cause() == Cause.APPLY_SLOW && isDue(slowdown.member(), Cause.APPLY_HANGS);
    }

    /** {@return whether a finding has lasted long enough to be reported} */
    private boolean isDue(int member, Cause cause) {
        Finding finding = findings.get(new Key(member, cause));
        return finding != null && nowNanos - finding.fromNanos() >= 0;
    }

    private void add(Slowdown slowdown, int afterWindows, long forNanos) {
        Key key = new Key(slowdown.member(), slowdown.cause());
        Finding before = findings.get(key);
        long fromNanos = before == null ? nowNanos + afterWindows * rules.windowNanos() : before.fromNanos();
        long untilNanos = nowNanos + (before == null ? forNanos : Math.max(forNanos, before.untilNanos() - nowNanos));
        findings.put(key, new Finding(slowdown, fromNanos, untilNanos));
    }

    private void checkMember(Candidate one, List<Candidate> all) {
        if (rules.diskHangs(one)) {
            add(SlowdownText.hang(reports, Cause.DISK_HANGS, one), HANG_WINDOWS - 1, 0);
        } else {
            compare(Cause.DISK_SLOW, one, all, FitnessRules::writesSlower);
        }
        compare(Cause.LINK_SLOW, one, all, rules::stallsMore);
        List<Candidate> applying = new ArrayList<>();
        boolean applyHangs = false;
        for (Candidate other : all) {
            if (hasStateMachine(other)) {
                applying.add(other);
                applyHangs |= rules.applyHangs(one, other);
            }
        }
        if (applyHangs) {
            add(SlowdownText.hang(reports, Cause.APPLY_HANGS, one), HANG_WINDOWS - 1, 0);
        }
        // Each command of a very slow state machine begins to look like a hang, which must not interrupt this finding.
        compare(Cause.APPLY_SLOW, one, applying, FitnessRules::appliesSlower);
    }

    private boolean hasStateMachine(Candidate one) {
        return addresses.kind(one.member()) != Contact.Kind.WITNESS;
    }

    private void compare(Cause cause, Candidate one, List<Candidate> all, BiPredicate<Candidate, Candidate> isWorse) {
        for (Candidate other : all) {
            if (isWorse.test(one, other)) {
                add(
                        SlowdownText.worse(reports, cause, one, other),
                        PERSISTENT_WINDOWS,
                        lingerNanos(one.member(), cause));
                return;
            }
        }
    }

    /** A slow state machine shows only under load, so its finding outlasts a short pause, such as a failover. */
    private long lingerNanos(int member, Cause cause) {
        return cause == Cause.APPLY_SLOW && isDue(member, cause) ? PERSISTENT_WINDOWS * rules.windowNanos() : 0;
    }

    private void checkLink(int peer, DistanceTracker link) {
        long silentNanos = link.silentPeriods() * rules.periodNanos();
        if (silentNanos >= HANG_WINDOWS * rules.windowNanos()) {
            String detail = "member " + peer + " is connected, but has not responded for " + time(silentNanos);
            add(new Slowdown(peer, Cause.LINK_SILENT, detail), 0, 0);
        } else if (link.recentNanos() != DistanceTracker.UNKNOWN
                && link.recentNanos() >= 2 * link.usualNanos() + SLOW_LINK_NANOS) {
            String detail = "the round trip to member " + peer + " has risen from " + time(link.usualNanos()) + " to "
                    + time(link.recentNanos());
            add(new Slowdown(peer, Cause.LINK_SLOW, detail), PERSISTENT_WINDOWS, 0);
        }
    }

    /** If the link to the leader has become slow, that explains the leader's distance, and may be due to load. */
    private void checkLeader(List<Candidate> all) {
        int leader = replica.leader();
        boolean isExplained = false;
        for (Key key : findings.keySet()) {
            isExplained |= key.cause() == Cause.LINK_SLOW && (leader == self || key.member() == leader);
        }
        for (Candidate one : all) {
            if (one.member() == leader && !isExplained) {
                compare(
                        Cause.LEADER_DISTANT,
                        one,
                        all,
                        (far, near) -> near.mayLead()
                                && addresses.priority(near.member()) >= addresses.priority(leader)
                                && FitnessRules.isFarther(far, near));
            }
        }
    }

    private void checkLoad() {
        long total = rejections.getAsLong();
        long lingerNanos = EVENT_WINDOWS * rules.windowNanos();
        if (total > rejected) {
            Bottleneck cause = batcher.takeRefusalCause();
            if (cause != null) {
                bottleneck = cause;
                bottleneckNanos = nowNanos;
            } else if (nowNanos - bottleneckNanos < lingerNanos) {
                cause = bottleneck; // A refusal before the queues does not show what they wait for.
            }
            String detail = "member " + self + " is overloaded, and has rejected " + total
                    + " requests since it started" + (cause == null ? "" : ": " + cause.describe());
            add(new Slowdown(self, Cause.OVERLOADED, detail), 0, lingerNanos);
        }
        rejected = total;
    }

    /**
     * Returns the lag of each peer that has reported. A peer with a slow link does not know how far behind it is, so
     * its last report is also compared with this member's log. A report needs up to a period and a round trip to show a
     * slot as applied.
     */
    private Map<Integer, Duration> lags(List<Integer> members) {
        lastApplies.keySet().retainAll(members);
        peerLags.keySet().retainAll(members);
        Map<Integer, Duration> lags = new TreeMap<>();
        for (int member : members) {
            Fitness report = reports.recent(member, nowNanos);
            if (report != null) {
                lastApplies.put(member, report.apply());
            }
            Fitness.Apply last = lastApplies.get(member);
            if (last != null && reports.reports(member)) {
                DistanceTracker link = reports.machine().links().get(member);
                long usualNanos = link == null || link.usualNanos() == DistanceTracker.UNKNOWN ? 0 : link.usualNanos();
                long seenNanos = peerLags.computeIfAbsent(member, any -> new LagTracker())
                        .update(replica.chosenUpTo(), last.executedUpTo(), nowNanos);
                lags.put(
                        member,
                        Duration.ofNanos(Math.max(last.lagNanos(), seenNanos - rules.periodNanos() - usualNanos)));
            }
        }
        return Collections.unmodifiableMap(lags);
    }
}
