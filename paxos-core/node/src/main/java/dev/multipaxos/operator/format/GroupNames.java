package dev.multipaxos.operator.format;

import dev.multipaxos.wire.PeerText;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats messages about groups. */
public final class GroupNames {
    /** A message lists at most this many groups. */
    private static final int LISTED_MAX = 20;

    private GroupNames() {}

    public static String quote(String name) {
        return "group " + PeerText.quoted(name);
    }

    public static String count(int groups) {
        return groups + (groups == 1 ? " group" : " groups");
    }

    /**
     * {@return one indented line per group, for at most {@link #LISTED_MAX} groups} The map holds a remark for each
     * group name.
     */
    public static String lines(Map<String, String> remarks) {
        return new TreeMap<>(remarks)
                        .entrySet().stream()
                                .limit(LISTED_MAX)
                                .map(one -> "\n  " + quote(one.getKey()) + ": " + one.getValue())
                                .collect(Collectors.joining())
                + (remarks.size() > LISTED_MAX ? "\n  and " + (remarks.size() - LISTED_MAX) + " more" : "");
    }
}
