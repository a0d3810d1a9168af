package dev.multipaxos.ranges.upkeep;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Page;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.client.ScriptedGroups;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MaintenanceTest {

    private static final long AHEAD_MICROS = 300_000_000;
    private static final Duration LONG = Duration.ofDays(1);

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private static final class LeadsFirstRange implements Hosting {
        @Override
        public List<Led> led() {
            return List.of(new Led(GroupNames.FIRST, 1, true));
        }

        @Override
        public CompletableFuture<?> create(int group) {
            throw new AssertionError("all groups exist");
        }

        @Override
        public CompletableFuture<?> remove(int range) {
            throw new AssertionError("no range is empty");
        }
    }

    @Test
    void a_new_client_starts_its_view_at_the_clock_of_a_range_that_is_ahead() {
        DirectoryMachine directory = new DirectoryMachine(Interval::getDefaultInstance, () -> true);
        // The range's clock must be reported to the directory even while a split or merge is stuck. The query for
        // transfers therefore never completes here.
        ScriptedGroups groups = new ScriptedGroups(request -> request.hasTransfers()
                ? new CompletableFuture<>()
                : completedFuture(
                        switch (request.getKindCase()) {
                            case DESCRIBE ->
                                Response.newBuilder()
                                        .setClock(AHEAD_MICROS)
                                        .setSummary(Summary.newBuilder().setKeys(Span.ALL.toKeys()));
                            case READ ->
                                Response.newBuilder()
                                        .setTimestamp(request.getRead().getAt());
                            case HEAR -> directory.apply(new At(1, Instant.EPOCH), request).toBuilder();
                            default -> directory.query(request).toBuilder();
                        }));

        new Maintenance(new Caller(groups, null, LONG), new LeadsFirstRange(), new Policy(1 << 20, 1_000, LONG, LONG))
                .tick();

        Page first = new RangeClient(new Caller(groups, null, LONG))
                .view()
                .read(Span.ALL, 1)
                .join();
        assertThat(first.timestamp()).isEqualTo(AHEAD_MICROS);
    }
}
