package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Raises the cluster's feature levels through the log. The levels are four numbers: the library's level, the
 * application's version, and the maximum sizes of a value and of a frame. The levels are raised when three conditions
 * hold: this node leads, this node needs higher levels than those recorded in the log, and every member supports the
 * higher levels. A connected member has announced its levels; {@link #ofOffline} gives the rules for the others. Until
 * the levels are raised, a {@link FeatureGuard} holds back the commands that depend on them. Owned by the event loop.
 */
public final class FeatureLevelUpgrade implements Deadlines.Task {
    private static final OneLineLog LOG = NodeLog.of(FeatureLevelUpgrade.class);

    private final NodeIdentity identity;
    private List<Integer> others;
    private final int batchBytes;
    private final int frameOverheadBytes;
    private final ClusterFeatureLevels agreed;
    private final Handshake handshake;
    private final Supplier<Set<Integer>> connected;
    private volatile List<Feature> features = List.of(); // the features that the group uses, highest level first
    private FeatureLevels proposed = FeatureLevels.NONE; // The levels proposed since this node became leader.
    private boolean due = true; // Whether a check is due.
    private String waitsFor = "";
    private @Nullable ClusterFeatureLevels ofHosts;
    private LongSupplier instanceId = () -> InstanceId.UNKNOWN;
    private BooleanSupplier hasExecutedProposals = () -> false;
    private boolean hasCaughtUp; // Whether this node leads, and has executed the slots of all earlier leaders.

    /**
     * Creates an instance.
     *
     * @param identity this node and its supported levels
     * @param batchBytes the size at which this node stops adding commands to a batch
     * @param frameOverheadBytes the maximum number of bytes that a member's frame contains besides the largest value
     * @param agreed the levels recorded in the log
     * @param handshake provides the levels that the other members announced
     * @param connected supplies the reachable members
     */
    public FeatureLevelUpgrade(
            NodeIdentity identity,
            int batchBytes,
            int frameOverheadBytes,
            ClusterFeatureLevels agreed,
            Handshake handshake,
            Supplier<Set<Integer>> connected,
            Deadlines deadlines) {
        this.identity = identity;
        this.others = identity.otherInitialMembers();
        this.batchBytes = batchBytes;
        this.frameOverheadBytes = frameOverheadBytes;
        this.agreed = agreed;
        this.handshake = handshake;
        this.connected = connected;
        deadlines.whileActive(this);
        if (identity.group() == BootstrapConfig.CATALOG) {
            features = List.of(Feature.PLACEMENT, Feature.ofHosts(0));
        }
    }

    /** Handles a membership change. */
    public void follow(Register register) {
        List<Integer> nodes = new ArrayList<>(register.members().nodes());
        nodes.remove(Integer.valueOf(identity.node()));
        others = List.copyOf(nodes);
        due = true;
    }

    /**
     * Declares that the members run on hosts. Even an offline member is then known to support both {@link
     * FeatureLevels#EVENTS} and the levels that the hosts have agreed on in their catalog.
     */
    public void trust(ClusterFeatureLevels catalog) {
        ofHosts = catalog;
    }

    /** Makes the leader enable a feature as soon as its conditions hold. */
    public void want(Feature feature) {
        List<Feature> sorted = new ArrayList<>(features);
        int index = 0;
        while (index < sorted.size()
                && sorted.get(index).levels().level() > feature.levels().level()) {
            index++;
        }
        sorted.add(index, feature);
        features = List.copyOf(sorted);
        due = true;
    }

    private boolean uses(Feature feature) {
        return features.contains(feature);
    }

    /**
     * Lets this object recognize a new group.
     *
     * @param ofState supplies the {@link InstanceId} of the executed state, on any thread
     * @param isExecuted tells whether this node leads and has executed every slot that it knows of
     */
    public void observe(LongSupplier ofState, BooleanSupplier isExecuted) {
        instanceId = ofState;
        hasExecutedProposals = isExecuted;
    }

    /** {@return whether the state machine is ordered, but the executed log is not} Any thread may call this. */
    boolean lacksOrder() {
        return !agreed.now().covers(FeatureLevels.ORDER) && uses(Feature.ORDER);
    }

    /**
     * {@return whether the state machine uses events, and the executed log has neither enabled them nor opened a
     * session} Any thread may call this.
     */
    boolean lacksEventsAtStart() {
        return hasNoSession() && !agreed.now().covers(FeatureLevels.EVENTS) && uses(Feature.EVENTS);
    }

    private boolean hasNoSession() {
        return instanceId.getAsLong() == InstanceId.PENDING;
    }

    /** {@return whether this node leads, and has executed any raise that an earlier leader made} */
    boolean hasCaughtUp() {
        hasCaughtUp = hasCaughtUp || hasExecutedProposals.getAsBoolean();
        return hasCaughtUp;
    }

    /**
     * {@return the members that keep the group below the given levels, with the reasons; empty if nothing does} In that
     * case a leader proposes the raise before its next batch, unless it has already done so.
     */
    String obstacles(FeatureLevels needed) {
        FeatureLevels known = agreed.now().raisedTo(proposed);
        if (known.covers(needed)) {
            return "";
        } else if (wanted(common(known), known).covers(needed)) {
            due = true;
            return "";
        }
        return blockingMembers().toString();
    }

    /** Forgets the proposed levels, because after a leader change the proposal may never be chosen. */
    public void leaderChanged() {
        proposed = FeatureLevels.NONE;
        hasCaughtUp = false;
        due = true;
    }

    /** Schedules a check, because peers may have announced new levels. */
    @Override
    public void onDeadline(long nowNanos) {
        due = true;
    }

    /** {@return a batch that must be proposed before all others; empty if there is none} */
    public Bytes next() {
        if (!due) {
            return Bytes.EMPTY;
        }
        due = false;
        FeatureLevels known = agreed.now().raisedTo(proposed);
        if (isNoMore(wanted(identity.levels(), known), known)) {
            return Bytes.EMPTY;
        }
        FeatureLevels raised = known.raisedTo(wanted(common(known), known));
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
     * Returns the levels to propose, given the levels that all members support. Every group gets the levels from
     * {@link FeatureLevels#LOCKS} to {@link FeatureLevels#STANDARD}, and each {@link Feature} that it uses once that
     * feature's conditions hold.
     */
    private FeatureLevels wanted(FeatureLevels common, FeatureLevels known) {
        FeatureLevels wanted = common.asRaised();
        if (common.covers(FeatureLevels.LOCKS)) {
            wanted = wanted.raisedTo(common.common(FeatureLevels.STANDARD));
        }
        boolean hasOwnVersion = common.version() >= identity.levels().version();
        for (Feature feature : features) {
            boolean awaitsVersion = switch (feature.awaits()) {
                case NEVER -> false;
                case ALWAYS -> true;
                case FOR_EVENTS -> !known.covers(FeatureLevels.EVENTS) && uses(Feature.EVENTS);
            };
            if (common.covers(feature.levels()) && (hasOwnVersion || !awaitsVersion)) {
                wanted = wanted.raisedTo(feature.levels());
            }
        }
        return wanted;
    }

    /** The level that only permits a raise is no reason for one. */
    private static boolean isNoMore(FeatureLevels levels, FeatureLevels known) {
        return known.raisedTo(FeatureLevels.EVENTS.asRaised()).covers(levels);
    }

    /**
     * Returns the levels that an offline member is taken to support. If it returns with less, the other members refuse
     * it until it is upgraded.
     *
     * <ol>
     *   <li>It supports the level that it last announced, up to {@link FeatureLevels#STANDARD}, and normally nothing
     *       else, so that its application can be rolled back. On hosts, it also supports what {@link #trust} describes.
     *   <li>If the group is new, or lacks a feature that it needs, the member supports what it last announced.
     *   <li>If the group is new and this node has never met the member, the member runs the same library as this node.
     *       It also runs the same version of the application, unless the hosts' catalog records that version. If
     *       the group lacks a feature, this also holds for a member that this node has met only before its restart.
     * </ol>
     */
    private FeatureLevels ofOffline(int member, FeatureLevels known) {
        FeatureLevels levels =
                ofHosts == null ? FeatureLevels.NONE : ofHosts.now().raisedTo(FeatureLevels.EVENTS);
        boolean isNew = hasNoSession() && hasCaughtUp();
        boolean lacksFeature = features.stream().anyMatch(one -> one.trustsOffline() && !known.covers(one.levels()));
        if (isNew && !(lacksFeature ? handshake.hasAnnounced(member) : handshake.hasMet(member))) {
            FeatureLevels own = identity.levels();
            return levels.raisedTo(new FeatureLevels(own.level(), ofHosts == null ? own.version() : 0, 0, 0));
        }
        FeatureLevels announced = handshake.levels(member);
        return levels.raisedTo(isNew || lacksFeature ? announced : announced.common(FeatureLevels.STANDARD));
    }

    /** {@return the levels that all members support; {@link FeatureLevels#NONE} if nothing is known of a member} */
    private FeatureLevels common(FeatureLevels known) {
        Set<Integer> reached = connected.get();
        FeatureLevels own = identity.levels();
        FeatureLevels common = own;
        boolean alike = true;
        for (int other : others) {
            FeatureLevels theirs = reached.contains(other) ? handshake.levels(other) : ofOffline(other, known);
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

    private static String named(FeatureLevels levels) {
        return levels + ", and a library of feature level " + levels.level();
    }

    /** {@return the members that are not known to support this node's levels, with the reasons} */
    public Map<Integer, String> blockingMembers() {
        Map<Integer, String> missing = new TreeMap<>();
        Set<Integer> reached = connected.get();
        for (int other : others) {
            int named = ofHosts == null ? other : Placement.hostOf(other);
            if (!reached.contains(other)) {
                missing.put(named, "cannot be reached");
            } else if (!handshake.levels(other).covers(identity.levels())) {
                missing.put(named, "has " + named(handshake.levels(other)));
            }
        }
        return missing;
    }

    /** Logs the members that block the upgrade. The message is repeated only when that list changes. */
    private void logBlockingMembers(FeatureLevels raised) {
        Map<Integer, String> missing = raised.covers(identity.levels()) ? Map.of() : blockingMembers();
        String now = missing.toString();
        if (!missing.isEmpty() && !now.equals(waitsFor)) {
            if (uses(Feature.EVENTS) && !raised.covers(FeatureLevels.EVENTS) && !hasNoSession()) {
                LOG.warn("timers and sessionEnded stay disabled until every member is upgraded and running: {}", now);
            }
            FeatureLevels own = identity.levels();
            boolean differs = !raised.covers(wanted(own, raised).withNoneEnabled());
            LOG.log(
                    differs ? Level.INFO : Level.DEBUG,
                    "node {} supports {}, and feature level {}; the cluster stays at {}, and level {},"
                            + " until every member supports the same: {}",
                    identity.node(),
                    own,
                    own.level(),
                    agreed.now().raisedTo(FeatureLevels.STANDARD), // The text then describes only the application.
                    raised.level(),
                    now);
        }
        waitsFor = now;
    }
}
