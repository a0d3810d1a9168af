package dev.multipaxos.live;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * The groups that a browser asks a host about. The report of a node does not depend on the query.
 *
 * @param search text that the names of the listed groups must contain, in any case; empty for all groups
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
