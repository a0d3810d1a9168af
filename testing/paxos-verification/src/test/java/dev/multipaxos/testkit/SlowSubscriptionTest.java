package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class SlowSubscriptionTest {
    private static final Duration DEADLINE = Duration.ofSeconds(10);
    private static final Duration PAGE_TRANSFER = Duration.ofSeconds(35);

    @Test
    void a_page_that_takes_longer_than_the_deadline_is_delivered() throws Exception {
        try (Cluster cluster = new Cluster(1).startAll()) {
            ChangeFeed<Long> direct = cluster.node(cluster.awaitLeader()).changeFeed();
            direct.openCursor("slow").get();
            cluster.node(1).propose(7L).get();
            ChangeFeed.Carrier slowLink = (request, deadline) -> isRead(request)
                            && deadline.compareTo(PAGE_TRANSFER) < 0
                    ? CompletableFuture.failedFuture(new PaxosException.Unavailable("no response before the deadline"))
                    : direct.carrier().send(request, deadline);
            CompletableFuture<Long> delivered = new CompletableFuture<>();

            Watch subscription = ChangeFeed.by(slowLink, Codec.int64(), DEADLINE)
                    .subscribe(
                            "slow", changes -> delivered.complete(changes.get(0).command()));
            try (subscription) {
                assertThat(delivered.get()).isEqualTo(7);
            }
        }
    }

    private static boolean isRead(Bytes request) {
        try {
            return FeedRequest.decode(request).slot() != 0;
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }
}
