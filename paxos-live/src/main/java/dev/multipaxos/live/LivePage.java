package dev.multipaxos.live;

import dev.multipaxos.PaxosNode;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A page for a browser that shows a cluster at work: the members, who leads, at which ballot, the last slots of each
 * member's log with the votes, and elections as they happen. It can only be looked at, holds no commands, and costs a
 * node nothing but a counter while nobody looks.
 *
 * <p>An address is {@code PORT}, which only this machine reaches, or {@code HOST:PORT}; port 0 is any that is free.
 * Whoever can reach the page can read it: there is no password. A page on {@code localhost} answers only browsers that
 * call it by such a name.
 *
 * <p>Thread-safe. Its threads do not keep a process alive.
 */
public final class LivePage implements AutoCloseable {
    private final @Nullable MemberView member;
    private final OtherPages others;
    private final PageServer server;
    private final String page;

    private LivePage(@Nullable PaxosNode<?, ?> node, String address, String[] others) {
        Place place = Place.of(address);
        this.others = new OtherPages(Stream.of(others).map(Place::of).toList());
        this.page = PageServer.resource("live.html");
        this.member = node == null ? null : new MemberView(node);
        try {
            this.server = PageServer.at(place, this::find);
        } catch (UncheckedIOException e) {
            if (member != null) {
                member.close();
            }
            throw e;
        }
    }

    /**
     * Shows a node, and what the pages of other members say.
     *
     * @param node a node of this process. Close the page before it, or after
     * @param address where to listen, such as {@code 8081}
     * @param others the addresses of the other members' pages; what they do not say themselves is shown as hearsay
     * @return the page, which answers now
     * @throws IllegalArgumentException if an address cannot be read
     * @throws UncheckedIOException if it cannot listen there
     */
    public static LivePage of(PaxosNode<?, ?> node, String address, String... others) {
        return new LivePage(Objects.requireNonNull(node, "node"), address, others);
    }

    /**
     * Shows what the pages of members say, from a process without a node.
     *
     * @param address where to listen, such as {@code 8080}
     * @param members the addresses of the members' pages
     * @return the page, which answers now
     * @throws IllegalArgumentException if an address cannot be read
     * @throws UncheckedIOException if it cannot listen there
     */
    public static LivePage ofMembers(String address, String... members) {
        return new LivePage(null, address, members);
    }

    /** {@return what to open in a browser} */
    public URI address() {
        return server.address();
    }

    private PageServer.@Nullable Reply find(String path) {
        return switch (path) {
            case "/" -> new PageServer.Reply(200, "text/html", page);
            case "/member" -> member == null ? null : json(Json.of(member.look())); // what other pages ask for
            case "/cluster" -> json(cluster());
            default -> null;
        };
    }

    /** What every member says, as its own text: one that cannot be read spoils nothing else. */
    private String cluster() {
        OtherPages.Asked asked = others.ask(); // they answer while this node is looked at
        List<OtherPages.Said> own =
                member == null ? List.of() : List.of(new OtherPages.Said("", Json.of(member.look()), ""));
        return Json.of(Stream.concat(own.stream(), asked.answers().stream())
                .map(OtherPages.Said::fields)
                .toList());
    }

    private static PageServer.Reply json(String text) {
        return new PageServer.Reply(200, "application/json", text);
    }

    /** Ends the page at once, whoever looks at it. The node goes on. */
    @Override
    public void close() {
        server.close();
        if (member != null) {
            member.close();
        }
    }
}
