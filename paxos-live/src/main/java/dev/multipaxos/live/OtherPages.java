package dev.multipaxos.live;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Asks the pages of other members what these say of themselves. */
final class OtherPages {
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    /**
     * What came of one.
     *
     * @param page its address; empty for this page's own node
     * @param said the member's own words, as JSON; empty if there was no answer
     * @param problem why there was none
     */
    record Said(String page, String said, String problem) {
        Map<String, Object> fields() {
            return Map.of("page", page, "said", said, "problem", problem);
        }
    }

    /** Those that were asked, all at once. */
    record Asked(List<CompletableFuture<Said>> all) {
        /** {@return what they said; waits a second at most} */
        List<Said> answers() {
            return all.stream().map(CompletableFuture::join).toList();
        }
    }

    private final List<Place> pages;
    private final Map<Place, CompletableFuture<Place>> lookups = new ConcurrentHashMap<>(); // the last of each page
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(PATIENCE)
            .build(); // its threads are daemons, and end when nobody holds it any more

    OtherPages(List<Place> pages) {
        this.pages = pages;
    }

    Asked ask() {
        return new Asked(pages.stream().map(this::ask).toList());
    }

    private CompletableFuture<Said> ask(Place page) {
        return locate(page)
                .thenApply(place -> HttpRequest.newBuilder(place.uri("/member"))
                        .timeout(PATIENCE)
                        .build())
                .thenCompose(request -> client.sendAsync(request, HttpResponse.BodyHandlers.ofString()))
                .thenApply(reply -> reply.statusCode() == 200
                        ? new Said(page.toString(), reply.body(), "")
                        : new Said(page.toString(), "", "it answers with status " + reply.statusCode()))
                .completeOnTimeout(
                        new Said(page.toString(), "", "no answer within a second"),
                        PATIENCE.toMillis(),
                        TimeUnit.MILLISECONDS)
                .exceptionally(failure -> new Said(page.toString(), "", "it cannot be reached"));
    }

    /** Replaces a name that the HTTP client refuses by its current address. A slow lookup delays no other page. */
    private CompletableFuture<Place> locate(Place page) {
        if (page.fitsUri()) {
            return CompletableFuture.completedFuture(page);
        }
        return lookups.compute(
                page,
                (same, last) -> last != null && !last.isDone()
                        ? last
                        : CompletableFuture.supplyAsync(() -> lookUp(page), OtherPages::runOnNewThread));
    }

    private static Place lookUp(Place page) {
        InetSocketAddress address = page.resolve();
        if (address.isUnresolved()) {
            throw new UncheckedIOException(new UnknownHostException(page.host()));
        }
        return page.at(address.getAddress());
    }

    private static void runOnNewThread(Runnable lookup) {
        Thread thread = new Thread(lookup, "paxos-live-resolver");
        thread.setDaemon(true);
        thread.start();
    }
}
