package dev.multipaxos.ranges.wire;

/**
 * The group names of the ranges and of the directory, which maps keys to ranges. These names are stored in the catalog,
 * which lists the groups of the hosts.
 */
public final class GroupNames {

    /** The group number of the directory. Every other group number identifies a range. */
    public static final int DIRECTORY = 0;

    /** The number of the first range. This range initially owns all keys, and it always owns the lowest keys. */
    public static final int FIRST = 1;

    public static final String DIRECTORY_TYPE = "ranges/directory";
    public static final String RANGE_TYPE = "ranges/range";

    private static final String PREFIX = "ranges/";

    private GroupNames() {}

    public static String of(int group) {
        return group == DIRECTORY ? DIRECTORY_TYPE : PREFIX + group;
    }

    /** {@return the number of the range that has this name} */
    public static int range(String name) {
        return Integer.parseInt(name.substring(PREFIX.length()));
    }
}
