package dev.multipaxos.ranges.wire;

import java.util.regex.Pattern;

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
    private static final Pattern NAME = Pattern.compile(DIRECTORY_TYPE + "|" + PREFIX + "[0-9]+");

    private GroupNames() {}

    public static String of(int group) {
        return group == DIRECTORY ? DIRECTORY_TYPE : PREFIX + group;
    }

    /** {@return whether the name is that of the directory or of a range} */
    public static boolean isOfRanges(String name) {
        return NAME.matcher(name).matches();
    }

    /** {@return the number of the range that has this name} */
    public static int range(String name) {
        return Integer.parseInt(name.substring(PREFIX.length()));
    }
}
