package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a client reads from the nearest member and never violates the requested freshness. */
class ReadsOverTcpTest {

    private static Service<Long, Long> service() throws IOException {
        return new Service<>(Counter::new, id -> Codec.int64(), Codec.int64());
    }

    @Test
    @Tag("slow")
    void a_client_sees_its_own_writes_and_the_acknowledged_writes_of_other_clients() throws Exception {
        try (Service<Long, Long> service = service();
                PaxosClient<Long, Long> other = service.newClient()) {
            Bookmark seen = new Bookmark();
            for (long sum = 1; sum <= 50; sum++) {
                service.client.propose(1L, seen).join();
                for (Freshness freshness : List.of(
                        Freshness.after(Bookmark.at(seen.slot())),
                        Freshness.of(Consistency.QUORUM),
                        Freshness.of(Consistency.LINEARIZABLE).andAfter(seen))) {
                    assertThat(other.read(freshness, 0L).join())
                            .as(freshness.toString())
                            .isEqualTo(sum);
                }
            }
            assertThat(other.read(Freshness.within(Duration.ofMinutes(1)), 0L).join())
                    .isPositive();
        }
    }

    @Test
    void reads_fail_over_when_their_member_stops() throws Exception {
        try (Service<Long, Long> service = service()) {
            Bookmark seen = new Bookmark();
            service.client.propose(7L, seen).join();
            for (int stopped = 1; stopped <= 3; stopped++) {
                service.without(
                        stopped,
                        () -> assertThat(service.client
                                        .read(Freshness.after(seen), 0L)
                                        .join())
                                .isEqualTo(7));
                service.awaitLeader();
            }
        }
    }
}
