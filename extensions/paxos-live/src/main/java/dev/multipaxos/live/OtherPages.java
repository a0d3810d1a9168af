package dev.multipaxos.live;

import dev.multipaxos.util.Delays;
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

/** Fetches the status reports of other members from their live pages. */
final class OtherPages {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /**
     * The result of a request to one page.
     *
     * @param page the page's address; empty for this page's own node
     * @param body the body of the response; empty if the request failed
     * @param problem the reason why the request failed
     */
    record MemberPageResponse(String page, String body, String problem) {
        Map<String, Object> fields() {
            return Map.of("page", page, "said", body, "problem", problem);
        }
    }

    /** The concurrent requests to all pages. */
    record PendingPageResponses(List<CompletableFuture<MemberPageResponse>> all) {
        /** {@return the results of the requests} The method waits for at most one second. */
        List<MemberPageResponse> awaitResponses() {
            return all.stream().map(CompletableFuture::join).toList();
        }
    }

    private final List<PageAddress> pages;
    // the latest lookup per page
    private final Map<PageAddress, CompletableFuture<PageAddress>> lookups = new ConcurrentHashMap<>();
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(TIMEOUT)
            .build(); // The client's threads are daemons, and end once the client is no longer referenced.

    OtherPages(List<PageAddress> pages) {
        this.pages = pages;
    }

    /** Requests a path, with its query string, from all pages. */
    PendingPageResponses fetch(String target) {
        return new PendingPageResponses(
                pages.stream().map(page -> fetch(page, target)).toList());
    }

    private CompletableFuture<MemberPageResponse> fetch(PageAddress page, String target) {
        CompletableFuture<MemberPageResponse> response = locate(page)
                .thenApply(pageAddress -> HttpRequest.newBuilder(pageAddress.uri(target))
                        .timeout(TIMEOUT)
                        .build())
                .thenCompose(request -> client.sendAsync(request, HttpResponse.BodyHandlers.ofString()))
                .thenApply(reply -> reply.statusCode() == 200
                        ? new MemberPageResponse(page.toString(), reply.body(), "")
                        : new MemberPageResponse(
                                page.toString(), "", "the page responded with status " + reply.statusCode()));
        return Delays.completeOnTimeout(
                        response,
                        new MemberPageResponse(page.toString(), "", "no response within a second"),
                        TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS)
                .exceptionally(failure -> new MemberPageResponse(page.toString(), "", "the page is unreachable"));
    }

    /**
     * If the HTTP client would reject the page's host name, resolves that name to its current IP address. A slow lookup
     * does not delay the requests to other pages.
     */
    private CompletableFuture<PageAddress> locate(PageAddress page) {
        if (page.fitsUri()) {
            return CompletableFuture.completedFuture(page);
        }
        return lookups.compute(
                page,
                (same, last) -> last != null && !last.isDone()
                        ? last
                        : CompletableFuture.supplyAsync(() -> lookUp(page), OtherPages::runOnNewThread));
    }

    private static PageAddress lookUp(PageAddress page) {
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
