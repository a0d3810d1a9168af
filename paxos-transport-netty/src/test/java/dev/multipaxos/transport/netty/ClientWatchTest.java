package dev.multipaxos.transport.netty;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.transport.netty.ManualClient.Kind;
import dev.multipaxos.wire.client.ClientMessage.Locate;
import dev.multipaxos.wire.client.ClientMessage.Query;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a client's watches in simulated time. */
class ClientWatchTest {
    private final List<Object> seen = new ArrayList<>();

    private Watch watchFirstResult(SteppedClient client) {
        client.settle();
        Watch watch = client.watch(seen::add);
        client.loop.runFor(ofSeconds(1));
        assertThat(seen).containsExactly("state");
        return watch;
    }

    @ParameterizedTest
    @EnumSource
    void an_unchanged_watch_sends_one_query_every_five_seconds_and_nothing_else(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind);
                Watch watch = watchFirstResult(client)) {
            client.cluster.requests.clear();
            client.loop.runFor(ofMinutes(1));

            assertThat(client.cluster.requests)
                    .hasSizeBetween(11, 12)
                    .allMatch(request -> request.message() instanceof Query);
            assertThat(watch.ended()).isNotDone();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_leaves_a_member_that_is_cut_off_from_the_others(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind);
                Watch watch = watchFirstResult(client)) {
            List<ModelCluster.Request> requests = client.cluster.requests;
            client.cluster.isolated.add(requests.get(requests.size() - 1).member());
            client.cluster.state = "changed";
            client.loop.runFor(ofSeconds(12));

            assertThat(seen).containsExactly("state", "changed");
            assertThat(watch.ended()).isNotDone();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_does_not_alternate_between_two_near_members_that_cannot_serve_it(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind);
                Watch watch = watchFirstResult(client)) {
            client.cluster.isolated.addAll(List.of(1, 2)); // These members win every race in which they take part.
            client.cluster.state = "changed";
            client.loop.runFor(ofSeconds(17));

            assertThat(seen).containsExactly("state", "changed");
            assertThat(watch.ended()).isNotDone();
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("extended")
    void a_watch_continues_after_all_members_were_down_for_an_hour(Kind kind) {
        try (SteppedClient client = new SteppedClient(kind);
                Watch watch = watchFirstResult(client)) {
            ModelCluster.MEMBERS.forEach(client.cluster::stop);
            client.loop.runFor(ofMinutes(60));
            client.cluster.state = "changed";
            ModelCluster.MEMBERS.forEach(client.cluster::start);
            client.loop.runFor(ofSeconds(3));

            assertThat(seen).containsExactly("state", "changed");
            assertThat(watch.ended()).isNotDone();
        }
    }

    @Test
    void a_watch_does_not_return_to_a_failed_member_through_another_address() {
        try (SteppedClient client = new SteppedClient(Kind.PAXOS_CLIENT);
                Watch watch = watchFirstResult(client)) {
            client.network.listeners.put(2, client.network.listeners.get(1)); // Acts as a load balancer.
            client.cluster.isolated.add(1);
            client.cluster.state = "changed";
            client.loop.runFor(ofSeconds(12));

            assertThat(seen).containsExactly("state", "changed");
            assertThat(watch.ended()).isNotDone();
        }
    }

    @Test
    void a_watch_ends_instead_of_continuing_with_a_recreated_group() {
        try (SteppedClient client = new SteppedClient(Kind.HOST_CLIENT);
                Watch watch = watchFirstResult(client)) {
            client.cluster.recreateGroup();
            client.cluster.state = "empty";
            client.loop.runFor(ofSeconds(10));

            assertThat(seen).containsExactly("state");
            assertThatThrownBy(() -> watch.ended().getNow(null))
                    .cause()
                    .isInstanceOf(PaxosException.NotHere.class)
                    .hasMessageContaining("another group now has its name");
        }
    }

    @Test
    void a_closed_watch_leaves_no_traffic_behind() {
        try (SteppedClient client = new SteppedClient(Kind.HOST_CLIENT)) {
            watchFirstResult(client).close();
            client.loop.runFor(ofSeconds(1));
            client.cluster.requests.clear();
            client.loop.runFor(ofMinutes(1));

            assertThat(client.cluster.times(Query.class)).isEmpty();
            assertThat(client.cluster.times(Locate.class)).isEmpty();
        }
    }
}
