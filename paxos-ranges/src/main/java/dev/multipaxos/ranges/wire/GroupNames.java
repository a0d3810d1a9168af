package dev.multipaxos.ranges.wire;

/** How the directory and the ranges are called on their hosts. These names stand in the hosts' catalog. */
public final class GroupNames {

    /** The directory goes by this number where ranges go by theirs. */
    public static final int DIRECTORY = 0;

    /** This range has all keys in the beginning, and the lowest ones for ever. */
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
