package dev.multipaxos.wire.catalog;

import java.util.List;

/**
 * A command that changes the catalog. Every command is idempotent. If a command has a {@code heard} field, that field
 * lists the hosts that the sender can reach.
 *
 * <p>The catalog starts in format 1, and {@link Upgrade} switches it to format 2. {@code Upgrade} may be proposed only
 * when the catalog's log has reached feature level 9. {@link Resize}, {@link Cancel}, {@link Dropped} and {@link
 * Repair} may be proposed only after {@code Upgrade}. {@link CreatePlaced}, {@link Place}, {@link Failed} and {@link
 * Replace} also need feature level 15. What they store makes the catalog's format 3.
 */
public sealed interface CatalogCommand {

    /** Reports that a host has started. */
    record Announce(HostEntry host) implements CatalogCommand {}

    /**
     * Creates a group on {@code replicas} hosts.
     *
     * @param isDefault whether the application has not specified a number of replicas. In that case, {@code replicas}
     *     is the lower of the default number and the number of hosts. The group then grows when hosts join. Format 1 of
     *     the catalog ignores this field
     * @param seed identifies the backup data that the group starts with, if any. Such data requires format 2
     */
    record Create(String type, String name, int replicas, List<Integer> heard, boolean isDefault, GroupEntry.Seed seed)
            implements CatalogCommand {

        public Create(String type, String name, int replicas, List<Integer> heard, boolean isDefault) {
            this(type, name, replicas, heard, isDefault, GroupEntry.Seed.NONE);
        }
    }

    /** Removes a group. With {@code force}, the group's name becomes available again immediately. */
    record Remove(String name, boolean force) implements CatalogCommand {}

    /** Reports, during the removal of a group, that the given host will never run that group again. */
    record Ended(int group, int host) implements CatalogCommand {}

    /** Moves a group from one host to another. */
    record Move(String name, int from, int to) implements CatalogCommand {}

    /**
     * Reports that a move is complete: the group's members now match its remaining placements. {@code number}
     * identifies the move ({@link GroupEntry.Change#number}).
     */
    record Moved(int group, int number) implements CatalogCommand {}

    /** Sets the preferred leader of a group; 0 means no preference. */
    record Prefer(String name, int host) implements CatalogCommand {}

    /** Moves all groups off a host. */
    record Retire(int host, List<Integer> heard) implements CatalogCommand {}

    /** Rebalances the groups evenly across the hosts. */
    record Spread(List<Integer> heard) implements CatalogCommand {}

    /** Switches the catalog to format 2. {@code initialHosts} are the hosts that bootstrapped the cluster. */
    record Upgrade(List<Integer> initialHosts) implements CatalogCommand {}

    /** Changes the number of a group's replicas. */
    record Resize(String name, int replicas, List<Integer> heard) implements CatalogCommand {}

    /**
     * Cancels the move of a group, so that the group goes back to its former hosts. The result is 0 if the group is not
     * moving.
     */
    record Cancel(String name) implements CatalogCommand {}

    /**
     * Reports that a group's log has permanently removed a member. The report is needed if a move is cancelled too
     * late: the catalog wants to keep the old replica, but the group has already removed it.
     */
    record Dropped(int group, int member) implements CatalogCommand {}

    /** Adds the replicas that groups lack, and moves replicas out of zones whose loss would stop a group. */
    record Repair(List<Integer> heard) implements CatalogCommand {}

    /** Creates a placed group on the given hosts, which are in ascending order. */
    record CreatePlaced(String type, String name, List<Integer> hosts, GroupEntry.Seed seed)
            implements CatalogCommand {}

    /** Moves a group to the given hosts, which are in ascending order, and makes it a placed group. */
    record Place(String name, List<Integer> hosts) implements CatalogCommand {}

    /** Reports that the new replica of a moving group has stopped. */
    record Failed(int group, GroupEntry.Failure failure) implements CatalogCommand {}

    /** Records which host is about to replace another, and so inherits its placed groups. */
    record Replace(int host, int successor) implements CatalogCommand {}

    /**
     * The result of a command.
     *
     * @param number the id of the affected group, or the number of groups being moved
     * @param refusal why the command was rejected; empty on success
     * @param passing whether the rejection is transient, so that a retry may soon succeed
     */
    record CatalogResult(int number, String refusal, boolean passing) {

        public static CatalogResult done(int number) {
            return new CatalogResult(number, "", false);
        }

        public static CatalogResult refused(String why) {
            return new CatalogResult(0, why, false);
        }

        public static CatalogResult notYet(String why) {
            return new CatalogResult(0, why, true);
        }
    }
}
