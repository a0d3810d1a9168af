package dev.multipaxos.live;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves a web page that shows a running cluster: its condition and how many more failures it tolerates, the members,
 * the leader and its ballot, the last slots of each member's log with their votes, and elections as they happen. The
 * page is read-only and does not show the content of commands. While no browser has the page open, the page only
 * records the node's recent events. For {@linkplain PaxosHost hosts}, the page shows each host with its health, and the
 * groups.
 *
 * <p>The page of a node or a host also answers probes. {@code /live} and {@code /ready} respond with status 200 or 503,
 * according to {@link NodeHealth#isLive} and {@link NodeHealth#isReady}. {@code /health} responds with the problems as
 * JSON.
 *
 * <p>An address has the form {@code PORT} or {@code HOST:PORT}. If the host is omitted, the page is reachable only from
 * this machine. Port 0 selects any free port. There is no authentication: any client that can connect can read the
 * page. A page on {@code localhost} responds only to requests that address it by a local name. A host name may contain
 * {@code _}, as Docker Compose names do; {@link #address} then contains the IP address instead.
 *
 * <p><b>What the page reveals.</b> The pages poll each other for the complete status of each node or host. Everyone who
 * can open a page can read that status, which includes the names of certificates, the ids of encryption keys and the
 * directories of stores. The status has no commands, queries or responses. Of an exception from the state machine or a
 * codec, it has only the class.
 *
 * <p><b>Reading the page.</b> A check mark means that the leader counted this member's vote. The leader stops counting
 * once it has a majority, so later votes have no mark. The members are polled one at a time, a few milliseconds apart,
 * so under load a follower may appear to be ahead of its leader. The page of hosts lists up to 50 groups: those with
 * problems first, and then the busiest. It shows the state of each group's worst replica, and a group as lagging at 100
 * slots or more.
 *
 * <p>Thread-safe. The page's threads do not keep the process alive.
 */
public final class LivePage implements AutoCloseable {
    private final @Nullable ProcessView member;
    private final OtherPages others;
    private final PageServer server;
    private final String nodesPage = page("live.html");
    private final String hostsPage = page("hosts.html");
    private final VerdictReport verdict = new VerdictReport();

    private LivePage(Supplier<@Nullable ProcessView> view, String address, String[] others) {
        PageAddress pageAddress = PageAddress.of(address);
        this.others = new OtherPages(Stream.of(others).map(PageAddress::of).toList());
        this.member = view.get();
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
     * Starts a page that shows a node. The page also fetches and shows reports from the other members' pages.
     *
     * @param node a node in this process; the page and the node may be closed in either order
     * @param address the listen address, such as {@code 8081}
     * @param others the addresses of the other members' pages; if a member's page does not respond, this page shows
     *     only which other members can still reach that member
     * @return the running page
     * @throws IllegalArgumentException if an address is malformed
     * @throws UncheckedIOException if the page cannot listen on the address
     */
    public static LivePage of(PaxosNode<?, ?> node, String address, String... others) {
        Objects.requireNonNull(node, "node");
        return new LivePage(() -> new MemberView(node), address, others);
    }

    /**
     * Starts a page that shows a host and its groups. The page also fetches and shows reports from the other hosts'
     * pages. It shows the names of groups and the exceptions that stopped them, and does not wake idle groups.
     *
     * @param host a host in this process; the page and the host may be closed in either order
     * @param address the listen address, such as {@code 8081}
     * @param others the addresses of the other hosts' pages; a group is shown if one of its hosts reports it
     * @return the running page
     * @throws IllegalArgumentException if an address is malformed
     * @throws UncheckedIOException if the page cannot listen on the address
     */
    public static LivePage of(PaxosHost host, String address, String... others) {
        Objects.requireNonNull(host, "host");
        return new LivePage(() -> new HostView(host), address, others);
    }

    /**
     * Starts a page in a process that has no node or host. The page fetches and shows reports from the members' pages.
     * The members may be nodes or hosts.
     *
     * @param address the listen address, such as {@code 8080}
     * @param members the addresses of the members' pages
     * @return the running page
     * @throws IllegalArgumentException if an address is malformed
     * @throws UncheckedIOException if the page cannot listen on the address
     */
    public static LivePage ofMembers(String address, String... members) {
        return new LivePage(() -> null, address, members);
    }

    private static String page(String resource) {
        return PageServer.resource(resource).replace("<!-- verdict.html -->", PageServer.resource("verdict.html"));
    }

    /** {@return the URI to open in a browser} */
    public URI address() {
        return server.address();
    }

    private PageServer.@Nullable Reply find(PageServer.Request request) {
        return switch (request.path()) {
            case "/" -> new PageServer.Reply(200, "text/html", member instanceof HostView ? hostsPage : nodesPage);
            // A page in a process without a node or host does not know in advance whether the members are hosts. If
            // their reports show that they are, the browser loads this path.
            case "/hosts" -> new PageServer.Reply(200, "text/html", hostsPage);
            case "/cluster" -> json(cluster(GroupQuery.of(request)));
            case "/verdict" -> json(Json.of(verdict.fields(collect("/status", ProcessView::statusText))));
            default -> member == null ? null : findOwn(member, request);
        };
    }

    private static PageServer.@Nullable Reply findOwn(ProcessView own, PageServer.Request request) {
        return switch (request.path()) {
            // The pages of other members poll these two paths.
            case "/member" -> json(Json.of(own.report(GroupQuery.of(request))));
            case "/status" -> new PageServer.Reply(200, "text/plain", own.statusText());
            case "/live" -> HealthReport.probe(own.health(), NodeHealth::isLive);
            case "/ready" -> HealthReport.probe(own.health(), NodeHealth::isReady);
            case "/health" -> json(Json.of(HealthReport.fields(own.health())));
            default -> null;
        };
    }

    /**
     * Embeds each member's report as a separate string, so that a malformed report does not affect the other reports.
     */
    private String cluster(GroupQuery query) {
        return Json.of(collect("/member" + query.encoded(), own -> Json.of(own.report(query))).stream()
                .map(OtherPages.MemberPageResponse::fields)
                .toList());
    }

    /** {@return the response of this process's node or host, if any, and the other pages' responses} */
    private List<OtherPages.MemberPageResponse> collect(String target, Function<ProcessView, String> respond) {
        OtherPages.PendingPageResponses pending = others.fetch(target); // The requests run while this node is read.
        List<OtherPages.MemberPageResponse> own =
                member == null ? List.of() : List.of(new OtherPages.MemberPageResponse("", respond.apply(member), ""));
        return Stream.concat(own.stream(), pending.awaitResponses().stream()).toList();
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
