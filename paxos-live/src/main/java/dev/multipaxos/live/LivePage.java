package dev.multipaxos.live;

import dev.multipaxos.PaxosNode;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves a web page that shows a running cluster: the members, the leader and its ballot, the last slots of each
 * member's log with their votes, and elections as they happen. The page is read-only and does not show the content of
 * commands. While no browser has the page open, the only cost to the node is a counter.
 *
 * <p>An address has the form {@code PORT} or {@code HOST:PORT}. With only a port, the page is reachable only from this
 * machine. Port 0 selects any free port. There is no authentication: any client that can connect can read the page. A
 * page on {@code localhost} responds only to requests that address it by a local name.
 *
 * <p>Thread-safe. The page's threads do not keep the process alive.
 */
public final class LivePage implements AutoCloseable {
    private final @Nullable MemberView member;
    private final OtherPages others;
    private final PageServer server;
    private final String page;

    private LivePage(@Nullable PaxosNode<?, ?> node, String address, String[] others) {
        PageAddress pageAddress = PageAddress.of(address);
        this.others = new OtherPages(Stream.of(others).map(PageAddress::of).toList());
        this.page = PageServer.resource("live.html");
        this.member = node == null ? null : new MemberView(node);
        try {
            this.server = PageServer.at(pageAddress, this::find);
        } catch (UncheckedIOException e) {
            if (member != null) {
                member.close();
            }
            throw e;
        }
    }

    /**
     * Starts a page that shows a node. The page also shows the state that the pages of other members report.
     *
     * @param node a node in this process; the page and the node may be closed in either order
     * @param address the listen address, such as {@code 8081}
     * @param others the addresses of the other members' pages; if a member does not report its own state, the page
     *     marks that member's state as second-hand
     * @return the running page
     * @throws IllegalArgumentException if an address is malformed
     * @throws UncheckedIOException if the page cannot listen on the address
     */
    public static LivePage of(PaxosNode<?, ?> node, String address, String... others) {
        return new LivePage(Objects.requireNonNull(node, "node"), address, others);
    }

    /**
     * Starts a page in a process that has no node. The page shows the state that the members' pages report.
     *
     * @param address the listen address, such as {@code 8080}
     * @param members the addresses of the members' pages
     * @return the running page
     * @throws IllegalArgumentException if an address is malformed
     * @throws UncheckedIOException if the page cannot listen on the address
     */
    public static LivePage ofMembers(String address, String... members) {
        return new LivePage(null, address, members);
    }

    /** {@return the URI to open in a browser} */
    public URI address() {
        return server.address();
    }

    private PageServer.@Nullable Reply find(String path) {
        return switch (path) {
            case "/" -> new PageServer.Reply(200, "text/html", page);
            // The pages of other members poll this path.
            case "/member" -> member == null ? null : json(Json.of(member.report()));
            case "/cluster" -> json(cluster());
            default -> null;
        };
    }

    /**
     * Embeds each member's report as a separate string, so that a malformed report does not affect the other reports.
     */
    private String cluster() {
        OtherPages.PendingPageResponses pendingPageResponses =
                others.fetch(); // The requests run while this node's state is read.
        List<OtherPages.MemberPageResponse> own = member == null
                ? List.of()
                : List.of(new OtherPages.MemberPageResponse("", Json.of(member.report()), ""));
        return Json.of(Stream.concat(own.stream(), pendingPageResponses.awaitResponses().stream())
                .map(OtherPages.MemberPageResponse::fields)
                .toList());
    }

    private static PageServer.Reply json(String text) {
        return new PageServer.Reply(200, "application/json", text);
    }

    /** Stops the page immediately, even if browsers are connected. The node keeps running. */
    @Override
    public void close() {
        server.close();
        if (member != null) {
            member.close();
        }
    }
}
