package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.MetadataUpdate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps commands out of the log while the group lacks the feature level that their guarantee depends on ({@code
 * docs/decisions/0091}). There are two rules:
 *
 * <ol>
 *   <li>Below {@link FeatureLevels#ORDER}, an ordered state machine gets a command only if no earlier command of the
 *       session is pending. Such a command cannot overtake another.
 *   <li>Below {@link FeatureLevels#EVENTS}, a new group whose state machine uses events opens no session. A group that
 *       has had sessions is being upgraded from a state machine without events, and keeps serving as that one did.
 * </ol>
 *
 * <p>Owned by the event loop, except for {@link #problem}.
 */
public final class FeatureGuard {
    /** A guard that lets every command pass. */
    public static final FeatureGuard NONE = new FeatureGuard(null);

    private static final String REMEDY = ". Start and upgrade all members, or remove those that are lost";

    private final @Nullable FeatureLevelUpgrade upgrade;
    // The members that prevented the raise at the last review, with the reasons; empty if none did.
    private volatile String obstacles = "";

    public FeatureGuard(@Nullable FeatureLevelUpgrade upgrade) {
        this.upgrade = upgrade;
    }

    /** {@return whether a session may have only one pending command} */
    public boolean limitsToOneCommand() {
        return upgrade != null && upgrade.lacksOrder();
    }

    /** {@return whether a session is opened only if the leader can enable events first} */
    public boolean limitsSessions() {
        return upgrade != null && upgrade.lacksEventsAtStart();
    }

    /**
     * Decides on the leader whether the sender must send a frame again. That is so if the frame has a command that
     * cannot enter the log now, but probably can in a moment. Otherwise {@link #problem} decides on each command.
     *
     * @param commands a reader before the first command, where it stays
     */
    public boolean defers(CommandReader commands) {
        if (upgrade == null || !review() || (!obstacles.isEmpty() && upgrade.hasCaughtUp())) {
            return false;
        }
        boolean hasProblem = false;
        while (!hasProblem && commands.next()) {
            hasProblem = problem(commands) != null;
        }
        commands.rewind();
        return hasProblem;
    }

    /** {@return why a received command must not enter the log; null if it may} Any thread may call this. */
    public @Nullable String problem(CommandReader command) {
        if (command.kind() == Command.Kind.OPEN) {
            return eventsProblem();
        }
        return command.kind() == Command.Kind.APPLY
                        && command.session() != MetadataUpdate.SESSION
                        && command.sequence() > Math.max(1, command.acknowledgedBelow())
                ? orderProblem()
                : null;
    }

    /** {@return whether the leader must not open its own session now} */
    public boolean refusesSession() {
        return review() && eventsProblem() != null;
    }

    /** {@return why this node's calls wait for a feature level; null if they do not} */
    public @Nullable String whyCallsWait() {
        if (!review() || obstacles.isEmpty()) {
            return null;
        }
        return limitsSessions() ? eventsProblem() : orderProblem();
    }

    /** Updates {@link #obstacles}, and returns whether a level is missing. */
    private boolean review() {
        boolean lacksEvents = limitsSessions();
        if (upgrade == null || !(lacksEvents || limitsToOneCommand())) {
            return false;
        }
        obstacles = upgrade.obstacles(lacksEvents ? FeatureLevels.EVENTS : FeatureLevels.ORDER);
        return true;
    }

    private @Nullable String eventsProblem() {
        String members = obstacles;
        return members.isEmpty() || !limitsSessions()
                ? null
                : "the state machine uses timers or sessionEnded, which a new group enables only if every member"
                        + " runs the leader's version of the application: " + members + REMEDY;
    }

    private @Nullable String orderProblem() {
        return limitsToOneCommand()
                ? "the state machine is an OrderedStateMachine, and a caller can have only one pending command until"
                        + " every member supports feature level " + FeatureLevels.ORDER.level() + ": " + obstacles
                        + REMEDY
                : null;
    }
}
