package dev.multipaxos.live;

import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A page for a browser that shows ranges at work: where each begins, which hosts have it and which leads it, its calls
 * and bytes, and splits as they happen. It can only be looked at. While somebody looks it calls {@link Ranges#status}
 * at most once a second, and otherwise never. It needs {@code paxos-ranges}, which this module does not bring along.
 *
 * <p>Addresses are those of {@link LivePage}, and there is no password either. The page shows no values, but the key at
 * which each range begins.
 *
 * <p>Thread-safe. Its threads do not keep a process alive.
 */
public final class RangesPage implements AutoCloseable {
    private final String page = PageServer.resource("ranges.html");
    private final RangeSurvey survey;
    private final PageServer server;

    RangesPage(Supplier<List<RangeStatus>> status, String address) {
        this.survey = new RangeSurvey(status, System::nanoTime);
        this.server = PageServer.at(Place.of(address), this::find);
    }

    /**
     * Shows the ranges that a client reaches.
     *
     * @param client a client, which the application may use as well. Close the page before it, or after
     * @param address where to listen, such as {@code 8080}
     * @return the page, which answers now
     * @throws IllegalArgumentException if the address cannot be read
     * @throws UncheckedIOException if it cannot listen there
     */
    @SuppressWarnings("exports") // with "requires transitive", nobody could compile against this module without ranges
    public static RangesPage of(Ranges client, String address) {
        Objects.requireNonNull(client, "client");
        return new RangesPage(client::status, Objects.requireNonNull(address, "address"));
    }

    /** {@return what to open in a browser} */
    public URI address() {
        return server.address();
    }

    private PageServer.@Nullable Reply find(String path) {
        return switch (path) {
            case "/" -> new PageServer.Reply(200, "text/html", page);
            case "/ranges" -> new PageServer.Reply(200, "application/json", Json.of(survey.look()));
            default -> null;
        };
    }

    /** Ends the page at once, whoever looks at it. The client goes on. */
    @Override
    public void close() {
        server.close();
        survey.close();
    }
}
