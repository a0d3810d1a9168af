package dev.multipaxos.ranges.upkeep;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.ScriptedGroups;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the leader of a range that the directory no longer lists. */
class RangeMaintainerTest implements Hosting {

    private final Summary.Builder summary = Summary.newBuilder().setKeys(Span.NONE.toKeys());
    private final List<Integer> removed = new ArrayList<>();

    @Test
    void an_emptied_range_stays_until_its_commits_are_finished() {
        ScriptedGroups groups = new ScriptedGroups(request -> switch (request.getKindCase()) {
            case DESCRIBE -> completedFuture(Response.newBuilder().setSummary(summary));
            case KNOWS -> completedFuture(Messages.response(Status.DONE));
            default -> failedFuture(new PaxosException.Unavailable("the participant has no majority"));
        });
        Policy policy = new Policy(1 << 20, 1_000, Duration.ofMinutes(1), Duration.ofMinutes(1));
        RangeMaintainer rangeMaintainer =
                new RangeMaintainer(new Caller(groups, null, Duration.ofSeconds(1)), this, policy, 2);

        summary.addDecisions(
                Decision.newBuilder().setTransaction(7).setTimestamp(1).addParticipants(3));
        rangeMaintainer.tick(led().get(0));
        rangeMaintainer.tick(led().get(0));
        assertThat(removed).isEmpty();

        summary.clearDecisions();
        rangeMaintainer.tick(led().get(0));
        assertThat(removed).containsExactly(2);
    }

    @Override
    public List<Led> led() {
        return List.of(new Led(2, 1, false));
    }

    @Override
    public CompletableFuture<?> create(int group) {
        throw new AssertionError("range maintenance must not create a group");
    }

    @Override
    public CompletableFuture<?> remove(int range) {
        return completedFuture(removed.add(range));
    }
}
