package dev.multipaxos.runtime.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.execution.AgreedLevels;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Levels;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Raises the cluster's feature levels through the log. This happens once this node leads, needs higher levels than the
 * log records, and every member has announced support for them in its current run. Owned by the event loop.
 */
public final class Raising {
    private static final Logger LOG = NodeLog.of(Raising.class);

    private final NodeIdentity identity;
    private List<Integer> others;
    private final int batchBytes;
    private final int roomBytes;
    private final AgreedLevels agreed;
    private final boolean usesEvents;
    private final Handshake handshake;
    private final Supplier<Set<Integer>> connected;
    private Levels proposed = Levels.NONE; // The levels proposed since this node became leader.
    private boolean due = true; // Whether a check is due.
    private String waitsFor = "";
    private @Nullable AgreedLevels ofHosts;

    /**
     * Creates an instance.
     * @param identity this node and its supported levels
     * @param batchBytes the size at which this node closes a batch
     * @param roomBytes the maximum that members put into a frame in addition to the largest value
     * @param agreed the levels recorded in the log
     * @param usesEvents whether the state machine needs {@link Levels#EVENTS}
     * @param handshake provides the levels that the other members announced
     * @param connected supplies the reachable members
     */
    public Raising(
            NodeIdentity identity,
            int batchBytes,
            int roomBytes,
            AgreedLevels agreed,
            boolean usesEvents,
            Handshake handshake,
            Supplier<Set<Integer>> connected) {
        this.identity = identity;
        this.others = identity.founding().members().stream()
                .map(founder -> founder.node())
                .filter(node -> node != identity.node())
                .toList();
        this.batchBytes = batchBytes;
        this.roomBytes = roomBytes;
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

    /** Declares that the members run on hosts, which all support the catalog's levels and {@link Levels#EVENTS}. */
    public void trust(AgreedLevels catalog) {
        ofHosts = catalog;
    }

    private Levels ofAbsent() {
        return ofHosts == null ? Levels.NONE : ofHosts.now().raisedTo(Levels.EVENTS);
    }

    /** Forgets the proposed levels, which may never be chosen. */
    public void leaderChanged() {
        proposed = Levels.NONE;
        due = true;
    }

    /** Schedules a check, because peers may have announced new levels. Called periodically. */
    public void look() {
        due = true;
    }

    /** {@return a batch that must be proposed before all others; empty if there is none} */
    public Bytes next() {
        if (!due) {
            return Bytes.EMPTY;
        }
        due = false;
        Levels known = agreed.now().raisedTo(proposed);
        if (isNoMore(wanted(identity.levels()), known)) {
            return Bytes.EMPTY;
        }
        Levels raised = known.raisedTo(wanted(common(known)));
        say(raised);
        if (isNoMore(raised, known) || !handshake.mayRequire(raised)) {
            return Bytes.EMPTY;
        }
        proposed = raised;
        return Commands.encode(List.of(new Command(Command.Kind.RAISE, 0, 0, 0, raised.encode())));
    }

    /** {@return the levels to which the values in a message raise the cluster; null if none raises them} */
    public static @Nullable Levels raisedBy(Message message) {
        if (message instanceof Message.Accept accept) {
            return raisedBy(accept.value());
        } else if (message instanceof Message.Promise promise) {
            return raisedBy(promise.entries());
        }
        Levels raised = null;
        if (message instanceof Message.CatchUpReply reply) {
            for (Value value : reply.values()) {
                raised = higher(raised, raisedBy(value));
            }
        }
        return raised;
    }

    /** {@return the levels to which the votes raise the cluster; null if none raises them} */
    public static @Nullable Levels raisedBy(List<Message.Entry> votes) {
        Levels raised = null;
        for (Message.Entry vote : votes) {
            raised = higher(raised, raisedBy(vote.value()));
        }
        return raised;
    }

    /** {@return the levels to which a value raises the cluster; null if it does not raise them} */
    public static @Nullable Levels raisedBy(Value value) {
        if (value instanceof Value.Reconfigure change) {
            return Levels.of(change.members());
        } else if (value instanceof Value.Settled) {
            return Levels.MEMBERS;
        }
        return value instanceof Value.Batch batch ? Levels.raisedBy(batch.commands()) : null;
    }

    private static @Nullable Levels higher(@Nullable Levels one, @Nullable Levels other) {
        return one == null || other == null ? (one == null ? other : one) : one.raisedTo(other);
    }

    /**
     * The library level is raised only when a feature needs it. A state machine that uses events may be newer than
     * those of members that are not upgraded yet and could not handle events. All members must therefore reach its
     * version first.
     */
    private Levels wanted(Levels common) {
        boolean events = usesEvents
                && common.covers(Levels.EVENTS)
                && common.version() >= identity.levels().version();
        return events ? common.asRaised().raisedTo(Levels.EVENTS) : common.asRaised();
    }

    private static boolean isNoMore(Levels levels, Levels known) {
        return (!levels.covers(Levels.EVENTS) || known.covers(Levels.EVENTS))
                && levels.version() <= known.version()
                && levels.valueBytes() <= known.valueBytes()
                && levels.frameBytes() <= known.frameBytes();
    }

    /**
     * {@return the levels that all members support; {@link Levels#NONE} if one is offline or does not support raising
     * levels}
     */
    private Levels common(Levels known) {
        Set<Integer> reached = connected.get();
        Levels own = identity.levels();
        Levels common = own;
        boolean alike = true;
        for (int other : others) {
            Levels theirs = reached.contains(other) ? handshake.levels(other) : ofAbsent();
            common = common.common(theirs);
            alike &= theirs.valueBytes() == own.valueBytes() && theirs.frameBytes() == own.frameBytes();
        }
        if (common.level() == 0) {
            return Levels.NONE;
        }
        return alike || hasRoom(common.raisedTo(known))
                ? common
                : new Levels(common.level(), common.version(), known.valueBytes(), known.frameBytes());
    }

    /**
     * Checks that, when members have different limits, the smallest frame holds the largest message that the member
     * with the highest limits may send: its largest value plus the data that precedes it in a frame.
     */
    private boolean hasRoom(Levels levels) {
        int largest = Math.max(identity.valueBytes(levels), batchBytes);
        return identity.frameBytes(levels) - largest >= roomBytes;
    }

    private String named(Levels levels) {
        return levels + (usesEvents && !levels.covers(Levels.EVENTS) ? ", and a library without timers" : "");
    }

    /** Logs the members that block the upgrade, whenever they change. */
    private void say(Levels raised) {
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
                    agreed.now().raisedTo(new Levels(Levels.KNOWN, 0, 0, 0)), // Only the application's part is raised.
                    now);
        }
        waitsFor = now;
    }
}
