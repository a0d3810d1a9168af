package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.wire.FeatureLevels;

/**
 * A feature that a group enables by raising its level, and only if it uses the feature.
 *
 * @param levels what all members must support
 * @param awaits the condition on the application's version
 * @param trustsOffline whether an offline member counts with what it last announced, while the group lacks the feature
 */
public record Feature(FeatureLevels levels, Awaits awaits, boolean trustsOffline) {

    /** When a feature must wait until all members run this node's version of the application, or a later one. */
    public enum Awaits {
        NEVER,
        ALWAYS,
        /** The feature's level includes events, so it waits if it would enable events that the state machine uses. */
        FOR_EVENTS
    }

    /** Timers and the ends of sessions. An older state machine could not handle them. */
    public static final Feature EVENTS = new Feature(FeatureLevels.EVENTS, Awaits.ALWAYS, true);

    public static final Feature SERVICES = new Feature(FeatureLevels.SERVICES, Awaits.ALWAYS, true);

    public static final Feature ORDER = new Feature(FeatureLevels.ORDER, Awaits.FOR_EVENTS, true);

    public static final Feature PLACEMENT = new Feature(FeatureLevels.PLACEMENT, Awaits.NEVER, false);

    /** {@return the feature of the hosts' catalog that requires this level of all hosts, for a group type} */
    public static Feature ofHosts(int level) {
        FeatureLevels levels = FeatureLevels.HOSTS.raisedTo(new FeatureLevels(level, 0, 0, 0));
        return new Feature(levels, Awaits.NEVER, false);
    }
}
