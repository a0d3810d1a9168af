package dev.multipaxos.live;

import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves a read-only web page that shows how a {@link Ranges} map is divided into ranges (spans of keys). For each
 * range, the page shows the start key, hosts, leader, request rate and size. It also shows splits as they happen. The
 * page calls {@link Ranges#status} at most once per second, and only while a browser has the page open. This class
 * requires {@code paxos-ranges}, which is not a transitive dependency of this module.
 *
 * <p>Addresses have the same form as for {@link LivePage}. Like that page, this page has no authentication. The page
 * shows no values. It shows a start key only if {@link Ranges#split} set it, and otherwise only the key's table,
 * because an automatic split begins a range at a stored key.
 *
 * <p>Each call of {@code status} costs one read per range. The page uses these terms:
 *
 * <ul>
 *   <li><i>Size</i> is the approximate heap usage of the range on each of its hosts.
 *   <li><i>Held</i> is the number of transactions that have locked keys in the range.
 *   <li><i>Decided</i> is the number of multi-range transactions that this range has decided to commit, but that the
 *       other ranges have not all finished.
 *   <li>A host is <i>stopped or unreachable</i> if another host cannot reach it, and it leads no range.
 * </ul>
 *
 * <p>Thread-safe. The page's threads do not keep the process alive.
 */
public final class RangesPage implements AutoCloseable {
    private final String page = PageServer.resource("ranges.html");
    private final RangeStatusCache survey;
    private final Supplier<List<Integer>> unreachable;
    private final PageServer server;

    RangesPage(Supplier<List<RangeStatus>> status, String address) {
        this(status, List::of, address);
    }

    private RangesPage(Supplier<List<RangeStatus>> status, Supplier<List<Integer>> unreachable, String address) {
        this.unreachable = unreachable;
        this.survey = new RangeStatusCache(status, System::nanoTime);
        this.server = PageServer.at(PageAddress.of(address), this::find);
    }

    /**
     * Starts a page that shows the ranges that a client is connected to.
     *
     * @param client a client, which the application may also use; the page and the client may be closed in either order
     * @param address the listen address, such as {@code 8080}
     * @return the running page
     * @throws IllegalArgumentException if the address is malformed
     * @throws UncheckedIOException if the page cannot listen on the address
     */
    // "requires transitive" would make every user of this module need paxos-ranges to compile.
    @SuppressWarnings("exports")
    public static RangesPage of(Ranges client, String address) {
        Objects.requireNonNull(client, "client");
        return new RangesPage(client::status, client::unreachableHosts, Objects.requireNonNull(address, "address"));
    }

    /** {@return the URI to open in a browser} */
    public URI address() {
        return server.address();
    }

    private PageServer.@Nullable Reply find(PageServer.Request request) {
        return switch (request.path()) {
            case "/" -> new PageServer.Reply(200, "text/html", page);
            case "/ranges" -> new PageServer.Reply(200, "application/json", Json.of(data()));
            default -> null;
        };
    }

    private Map<String, Object> data() {
        Map<String, Object> data = new HashMap<>(survey.poll());
        data.put("unreachable", unreachable.get());
        return data;
    }

    /** Stops the page immediately, even if browsers are connected. The client keeps running. */
    @Override
    public void close() {
        server.close();
        survey.close();
    }
}
