package dev.multipaxos.runtime.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Raises the cluster's feature levels through the log. The levels are four numbers: the library's level, the
 * application's version, and the maximum sizes of a value and of a frame (a network message). The levels are raised
 * when three conditions hold: this node leads, this node needs higher levels than those recorded in the log, and every
 * member has announced support for the higher levels since it last started. Owned by the event loop.
 */
public final class FeatureLevelUpgrade {
    private static final Logger LOG = NodeLog.of(FeatureLevelUpgrade.class);

    private final NodeIdentity identity;
    private List<Integer> others;
    private final int batchBytes;
    private final int frameOverheadBytes;
    private final ClusterFeatureLevels agreed;
    private final boolean usesEvents;
    private final Handshake handshake;
    private final Supplier<Set<Integer>> connected;
    private int levelOfTypes; // the highest level that a group type of this host uses
    private FeatureLevels proposed = FeatureLevels.NONE; // The levels proposed since this node became leader.
    private boolean due = true; // Whether a check is due.
    private String waitsFor = "";
    private @Nullable ClusterFeatureLevels ofHosts;
    private boolean servesRequests;
    private boolean ordersCommands;

    /**
     * Creates an instance.
     *
     * @param identity this node and its supported levels
     * @param batchBytes the size at which this node stops adding commands to a batch
     * @param frameOverheadBytes the maximum number of bytes that a member's frame contains besides the largest value
     * @param agreed the levels recorded in the log
     * @param usesEvents whether the state machine needs {@link FeatureLevels#EVENTS}
     * @param handshake provides the levels that the other members announced
     * @param connected supplies the reachable members
     */
    public FeatureLevelUpgrade(
            NodeIdentity identity,
            int batchBytes,
            int frameOverheadBytes,
            ClusterFeatureLevels agreed,
            boolean usesEvents,
            Handshake handshake,
            Supplier<Set<Integer>> connected) {
        this.identity = identity;
        this.others = identity.founding().members().stream()
                .map(founder -> founder.node())
                .filter(node -> node != identity.node())
                .toList();
        this.batchBytes = batchBytes;
        this.frameOverheadBytes = frameOverheadBytes;
        this.agreed = agreed;
        this.usesEvents = usesEvents;
        this.handshake = handshake;
        this.connected = connected;
    }

    /** Handles a membership change. */
    public void follow(Register register) {
        others = register.members().nodes().stream()
                .filter(node -> node != identity.node())
                .toList();
        due = true;
    }

    /**
     * Declares that the members run on hosts. Even an offline member is then known to support both {@link
     * FeatureLevels#EVENTS} and the levels that the hosts have agreed on in their catalog (the group of all hosts).
     */
    public void trust(ClusterFeatureLevels catalog) {
        ofHosts = catalog;
    }

    /** Declares that the state machine needs {@link FeatureLevels#SERVICES}. */
    public void wantServices() {
        servesRequests = true;
    }

    /** Makes the leader raise the level to {@link FeatureLevels#ORDER} once all members support it. */
    public void wantOrder() {
        ordersCommands = true;
    }

    /**
     * Requests a library level for the hosts' catalog. The catalog's leader raises the level once all hosts support it.
     */
    public void wantOfHosts(int level) {
        levelOfTypes = Math.max(levelOfTypes, level);
    }

    private FeatureLevels ofAbsent() {
        return ofHosts == null ? FeatureLevels.NONE : ofHosts.now().raisedTo(FeatureLevels.EVENTS);
    }

    /** Forgets the proposed levels, because after a leader change the proposal may never be chosen. */
    public void leaderChanged() {
        proposed = FeatureLevels.NONE;
        due = true;
    }

    /** Schedules a check, because peers may have announced new levels. Called periodically. */
    public void scheduleCheck() {
        due = true;
    }

    /** {@return a batch that must be proposed before all others; empty if there is none} */
    public Bytes next() {
        if (!due) {
            return Bytes.EMPTY;
        }
        due = false;
        FeatureLevels known = agreed.now().raisedTo(proposed);
        if (isNoMore(wanted(identity.levels()), known)) {
            return Bytes.EMPTY;
        }
        FeatureLevels raised = known.raisedTo(wanted(common(known)));
        logBlockingMembers(raised);
        if (isNoMore(raised, known) || !handshake.mayRequire(raised)) {
            return Bytes.EMPTY;
        }
        proposed = raised;
        return Commands.encode(List.of(new Command(Command.Kind.RAISE, 0, 0, 0, raised.encode())));
    }

    /** {@return the levels to which the values in a message raise the cluster; null if none raises them} */
    public static @Nullable FeatureLevels raisedBy(Message message) {
        if (message instanceof Message.Accept accept) {
            return raisedBy(accept.value());
        } else if (message instanceof Message.Promise promise) {
            return raisedBy(promise.entries());
        }
        FeatureLevels raised = null;
        if (message instanceof Message.CatchUpReply reply) {
            for (Value value : reply.values()) {
                raised = higher(raised, raisedBy(value));
            }
        }
        return raised;
    }

    /** {@return the levels to which the votes raise the cluster; null if none raises them} */
    public static @Nullable FeatureLevels raisedBy(List<Message.Entry> votes) {
        FeatureLevels raised = null;
        for (Message.Entry vote : votes) {
            raised = higher(raised, raisedBy(vote.value()));
        }
        return raised;
    }

    /** {@return the levels to which a value raises the cluster; null if it does not raise them} */
    public static @Nullable FeatureLevels raisedBy(Value value) {
        if (value instanceof Value.Reconfigure change) {
            return FeatureLevels.of(change.members());
        } else if (value instanceof Value.Settled) {
            return FeatureLevels.MEMBERS;
        }
        return value instanceof Value.Batch batch ? FeatureLevels.raisedBy(batch.commands()) : null;
    }

    private static @Nullable FeatureLevels higher(@Nullable FeatureLevels one, @Nullable FeatureLevels other) {
        return one == null || other == null ? (one == null ? other : one) : one.raisedTo(other);
    }

    /**
     * Returns the levels to propose, given the levels that all members support. The library level is raised only when a
     * feature needs it. This node's state machine may use events (timers and the ends of sessions) while other members
     * still run an older state machine that cannot handle them. Events are therefore enabled only after all members
     * have reached this node's application version. The same applies to {@link FeatureLevels#SERVICES}, because that
     * level also enables events. The hosts' catalog uses neither, so it does not wait for an application version.
     */
    private FeatureLevels wanted(FeatureLevels common) {
        if (isCatalog() && common.covers(FeatureLevels.HOSTS)) {
            int level = common.level() >= levelOfTypes ? levelOfTypes : 0;
            return common.asRaised().raisedTo(FeatureLevels.HOSTS).raisedTo(new FeatureLevels(level, 0, 0, 0));
        } else if (ordersCommands
                && common.covers(new FeatureLevels(
                        FeatureLevels.ORDER.level(), identity.levels().version(), 0, 0))) {
            return common.asRaised().raisedTo(FeatureLevels.ORDER);
        } else if (servesRequests
                && common.covers(FeatureLevels.SERVICES)
                && identity.levels().version() <= common.version()) {
            return common.asRaised().raisedTo(FeatureLevels.SERVICES);
        }
        boolean events = usesEvents
                && common.covers(FeatureLevels.EVENTS)
                && common.version() >= identity.levels().version();
        return events ? common.asRaised().raisedTo(FeatureLevels.EVENTS) : common.asRaised();
    }

    private boolean isCatalog() {
        return identity.group() == BootstrapConfig.CATALOG;
    }

    private static boolean isNoMore(FeatureLevels levels, FeatureLevels known) {
        return (!levels.covers(FeatureLevels.EVENTS) || known.covers(FeatureLevels.EVENTS))
                && (!levels.covers(FeatureLevels.SERVICES) || known.covers(FeatureLevels.SERVICES))
                && (!levels.covers(FeatureLevels.HOSTS) || known.covers(FeatureLevels.HOSTS))
                && (!levels.covers(FeatureLevels.ORDER) || known.level() >= levels.level())
                && levels.version() <= known.version()
                && levels.valueBytes() <= known.valueBytes()
                && levels.frameBytes() <= known.frameBytes();
    }

    /**
     * {@return the levels that all members support; {@link FeatureLevels#NONE} if any member is offline or does not
     * support raising levels} On hosts, an offline member is instead assumed to support the levels that {@link #trust}
     * describes.
     */
    private FeatureLevels common(FeatureLevels known) {
        Set<Integer> reached = connected.get();
        FeatureLevels own = identity.levels();
        FeatureLevels common = own;
        boolean alike = true;
        for (int other : others) {
            FeatureLevels theirs = reached.contains(other) ? handshake.levels(other) : ofAbsent();
            common = common.common(theirs);
            alike &= theirs.valueBytes() == own.valueBytes() && theirs.frameBytes() == own.frameBytes();
        }
        if (common.level() == 0) {
            return FeatureLevels.NONE;
        }
        return alike || fitsInFrame(common.raisedTo(known))
                ? common
                : new FeatureLevels(common.level(), common.version(), known.valueBytes(), known.frameBytes());
    }

    /**
     * Checks that the largest message of any member fits within the smallest frame limit of any member. This matters
     * when members have different limits. The largest message consists of the largest value plus the data that precedes
     * that value in a frame.
     */
    private boolean fitsInFrame(FeatureLevels levels) {
        int largest = Math.max(identity.valueBytes(levels), batchBytes);
        return identity.frameBytes(levels) - largest >= frameOverheadBytes;
    }

    private String named(FeatureLevels levels) {
        if (ordersCommands && !levels.covers(FeatureLevels.ORDER)) {
            return levels + ", and a library that cannot order commands";
        }
        FeatureLevels needed = isCatalog()
                ? FeatureLevels.HOSTS.raisedTo(new FeatureLevels(levelOfTypes, 0, 0, 0))
                : FeatureLevels.SERVICES;
        if ((servesRequests || isCatalog()) && !levels.covers(needed)) {
            return levels + ", and a library below feature level " + needed.level();
        }
        return levels + (usesEvents && !levels.covers(FeatureLevels.EVENTS) ? ", and a library without timers" : "");
    }

    /** Logs the members that block the upgrade. The message is repeated only when that list changes. */
    private void logBlockingMembers(FeatureLevels raised) {
        TreeMap<Integer, String> missing = new TreeMap<>();
        if (!raised.covers(identity.levels())) {
            Set<Integer> reached = connected.get();
            for (int other : others) {
                if (!reached.contains(other)) {
                    missing.put(other, "cannot be reached");
                } else if (!handshake.levels(other).covers(identity.levels())) {
                    missing.put(other, "has " + named(handshake.levels(other)));
                }
            }
        }
        String now = missing.toString();
        if (!missing.isEmpty() && !now.equals(waitsFor)) {
            LOG.info(
                    "node {} supports {}; the cluster stays at {} until every member supports the same: {}",
                    identity.node(),
                    identity.levels(),
                    agreed.now()
                            .raisedTo(new FeatureLevels(
                                    FeatureLevels.KNOWN, 0, 0, 0)), // Only the application's part is raised.
                    now);
        }
        waitsFor = now;
    }
}
