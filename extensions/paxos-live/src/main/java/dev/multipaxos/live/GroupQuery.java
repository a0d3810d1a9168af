package dev.multipaxos.live;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * Selects the groups that a host's report shows to a browser. A node runs only one group, so its report ignores the
 * query.
 *
 * @param search text that the names of the listed groups must contain, ignoring case; empty for all groups
 * @param group the name of the group whose details are wanted; empty for none
 */
record GroupQuery(String search, String group) {

    static GroupQuery of(PageServer.Request request) {
        return new GroupQuery(request.parameter("search"), request.parameter("group"));
    }

    /** {@return the query string, including its question mark; empty if the query asks for nothing special} */
    String encoded() {
        return search.isEmpty() && group.isEmpty() ? "" : "?search=" + encode(search) + "&group=" + encode(group);
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
