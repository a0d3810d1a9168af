package dev.multipaxos.wire;

import java.util.List;

/**
 * What changes the catalog. Each is harmless when it is repeated. {@code heard} are the hosts that its sender is in
 * touch with.
 */
public sealed interface CatalogCommand {

    /** A host has started. */
    record Announce(HostEntry host) implements CatalogCommand {}

    /** There shall be a group of this name, on so many hosts. */
    record Create(String type, String name, int replicas, List<Integer> heard) implements CatalogCommand {}

    /** A group shall end; by force its name is free at once. */
    record Remove(String name, boolean force) implements CatalogCommand {}

    /** A host will never again run a group that is being removed. */
    record Ended(int group, int host) implements CatalogCommand {}

    /** A group shall leave one host, and come to another. */
    record Move(String name, int from, int to) implements CatalogCommand {}

    /** The members of a group are those that were to stay when the placement with this number was the newest. */
    record Moved(int group, int number) implements CatalogCommand {}

    /** A host shall lead a group; 0 if any may. */
    record Prefer(String name, int host) implements CatalogCommand {}

    /** All groups shall leave a host. */
    record Retire(int host, List<Integer> heard) implements CatalogCommand {}

    /** The hosts shall have equally many groups. */
    record Spread(List<Integer> heard) implements CatalogCommand {}

    /**
     * What came of a command.
     *
     * @param number the group that was meant, or how many are moved
     * @param refusal why nothing was done; empty if it was
     * @param passing whether the same command may soon succeed
     */
    record Answer(int number, String refusal, boolean passing) {

        public static Answer done(int number) {
            return new Answer(number, "", false);
        }

        public static Answer refused(String why) {
            return new Answer(0, why, false);
        }

        public static Answer notYet(String why) {
            return new Answer(0, why, true);
        }
    }
}
