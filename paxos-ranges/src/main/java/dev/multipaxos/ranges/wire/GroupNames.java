package dev.multipaxos.ranges.wire;

/** The group names of the directory and the ranges. These names are stored in the hosts' catalog. */
public final class GroupNames {

    /** The number that identifies the directory among the range numbers. */
    public static final int DIRECTORY = 0;

    /** The range that initially has all keys, and always has the lowest ones. */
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
