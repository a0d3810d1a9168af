package dev.multipaxos.ranges.client;

import static dev.multipaxos.ranges.client.SimulatedRanges.bytes;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.GroupNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Calls that meet a split or merge. */
class MovingKeysTest {

    private static final Duration ROUND_TRIP = Duration.ofMillis(10);
    private static final Duration DEADLINE = Duration.ofMinutes(5);

    private final SimulatedRanges ranges = new SimulatedRanges(ROUND_TRIP);
    private final RangeAdmin admin = new RangeAdmin(ranges.client().caller);

    private static CompletableFuture<Boolean> readAndWrite(ClientTransaction transaction, String key) {
        Attempt attempt = transaction.attempt();
        return attempt.get(bytes(key), null)
                .thenCompose(old -> {
                    attempt.put(bytes(key), bytes("value"), null);
                    return transaction.commit();
                })
                .thenCompose(committed -> committed ? completedFuture(true) : readAndWrite(transaction, key));
    }

    /** Starts a transaction on another key every 2 ms until the change ends, and returns the longest duration. */
    private Duration longestCall(RangeClient client, CompletableFuture<?> change) {
        Groups clock = client.caller.groups;
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        while (!change.isDone()) {
            long start = clock.nanoTime();
            calls.add(readAndWrite(client.transaction(), "z" + calls.size())
                    .thenApply(committed -> clock.nanoTime() - start));
            ranges.pass(Duration.ofMillis(2));
        }
        ranges.await(change);
        return Duration.ofNanos(ranges.await(Futures.all(calls)).stream().reduce(0L, Math::max));
    }

    @Test
    void a_split_or_merge_adds_only_a_few_round_trips_to_a_transaction() {
        RangeClient client = ranges.client();
        ranges.await(readAndWrite(client.transaction(), "a"));
        Duration bound = ROUND_TRIP.multipliedBy(6); // An undisturbed transaction takes two.

        assertThat(longestCall(client, admin.split(bytes("m"), DEADLINE))).isLessThan(bound);
        assertThat(longestCall(client, admin.merge(bytes("m"), DEADLINE))).isLessThan(bound);
    }

    @Test
    void waiting_for_a_split_adds_no_entries_to_the_log_of_the_directory() {
        ranges.split("b");
        List<Request> commands = new ArrayList<>();
        RangeClient client = ranges.client(ranges.new Link() {
            @Override
            public CompletableFuture<Response> propose(int group, Request command) {
                commands.add(command);
                return super.propose(group, command);
            }
        });
        ranges.await(new RangeAdmin(client.caller).split(bytes("m"), DEADLINE));

        assertThat(commands).as("the request and its confirmation").hasSize(2);
    }

    @Test
    void a_client_that_followed_a_split_finds_the_keys_after_they_have_moved_back() {
        RangeClient client = ranges.client();
        ranges.await(readAndWrite(client.transaction(), "z"));
        longestCall(client, admin.split(bytes("m"), DEADLINE));
        ranges.await(admin.merge(bytes("m"), DEADLINE));

        client.routes.forget(GroupNames.FIRST);
        assertThat(ranges.await(client.get(bytes("z"))).value()).contains(bytes("value"));
        assertThat(ranges.await(client.routes.find(bytes("z"))).range()).isEqualTo(GroupNames.FIRST);
    }
}
