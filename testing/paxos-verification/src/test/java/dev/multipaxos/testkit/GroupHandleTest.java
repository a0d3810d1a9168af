package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.testkit.CalledGroup.Caller;
import dev.multipaxos.testkit.CalledGroup.Way;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the same tests against all four ways to call a group: {@code PaxosNode}, {@code PaxosGroup}, {@code PaxosClient}
 * and {@code HostClient}. The group counts its commands. All tests for one of these ways share one group, so no test
 * can assume that the count starts at 0.
 */
@ParameterizedClass
@EnumSource(Way.class)
@Timeout(120)
class GroupHandleTest {
    private static final Duration BRIEF = Duration.ofMillis(100);
    private static @Nullable CalledGroup shared;

    private final boolean isRemote;

    private final CalledGroup members = requireNonNull(shared);
    private final List<Caller> callers = new ArrayList<>();
    private int leader;
    private int follower;
    private Caller caller;
    private GroupHandle<String, Long> group;
    private long start;

    GroupHandleTest(Way way) {
        isRemote = way == Way.PAXOS_CLIENT || way == Way.HOST_CLIENT;
    }

    @BeforeParameterizedClassInvocation
    static void startMembers(Way way, @TempDir Path directory) {
        shared = new CalledGroup(way, directory);
    }

    @AfterParameterizedClassInvocation
    static void stopMembers() {
        requireNonNull(shared).close();
    }

    @BeforeEach
    void connect() {
        members.restartAll();
        leader = members.leader();
        follower = leader % 3 + 1;
        caller = caller(follower);
        group = caller.group();
        start = group.propose("opens the session").join();
    }

    @AfterEach
    void closeClients() {
        if (isRemote) {
            callers.forEach(each -> each.close().run());
        }
    }

    private Caller caller(int member) {
        callers.add(members.caller(member));
        return callers.get(callers.size() - 1);
    }

    private void stopMajority() {
        CalledGroup.MEMBERS.stream().filter(id -> id != follower).forEach(members::stop);
    }

    private static Throwable failure(CompletableFuture<?> call) {
        return requireNonNull(call.handle((result, failure) -> failure).join(), "the call succeeded");
    }

    @Test
    void commands_are_executed_once_and_a_watch_continues_across_a_failover() {
        List<Long> watched = new CopyOnWriteArrayList<>();
        List<Long> results = new ArrayList<>();
        try (Watch watch = caller.watches().watch("count", watched::add)) {
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> members.stop(leader));
            for (boolean isLast = false; !isLast; ) {
                isLast = stopped.isDone();
                results.addAll(Hosts.all(20, i -> group.propose("add")));
            }
            long end = start + results.size();

            assertThat(results.stream().sorted())
                    .isEqualTo(LongStream.rangeClosed(start + 1, end).boxed().toList());
            assertThat(caller.count()).isEqualTo(end);
            await(() -> watched.contains(end));
            assertThat(watched).isSorted().doesNotHaveDuplicates();
            assertThat(watch.ended()).isNotDone();
        }
    }

    @Test
    @Tag("slow")
    void each_kind_of_read_is_as_fresh_as_it_promises() {
        for (Consistency each : List.of(Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.QUORUM)) {
            long written = members.member(leader).propose("add").join();
            assertThat(caller.count(Freshness.of(each))).as("%s", each).isEqualTo(written);
        }
        long written = members.member(leader).propose("add").join();
        assertThat(caller.count(Freshness.within(Duration.ofNanos(1)))).isEqualTo(written);
        assertThat(caller.count(Freshness.within(Duration.ofHours(1)))).isBetween(start, written);
        await(() -> caller.count(Freshness.of(Consistency.LOCAL)) == written);
    }

    /** A bookmark records the last slot that a caller has seen. A read with a bookmark waits for that slot. */
    @Test
    void a_bookmark_provides_read_your_writes_in_other_processes() {
        Caller other = caller(follower % 3 + 1);
        Bookmark seen = new Bookmark();
        for (int round = 0; round < 3; round++) {
            long written = group.propose("add", seen).join();
            assertThat(other.count(Freshness.after(Bookmark.parse(seen.token()))))
                    .isEqualTo(written);
            written = group.propose("add", seen, LONG).join();
            assertThat(other.count(Freshness.after(Bookmark.at(seen.slot())))).isEqualTo(written);
        }
        Bookmark read = new Bookmark();
        other.count(Freshness.of(Consistency.LINEARIZABLE).andAfter(read));
        assertThat(read.slot()).isGreaterThanOrEqualTo(seen.slot());
    }

    @Test
    void a_read_with_a_bookmark_ahead_of_the_log_sees_every_acknowledged_command() {
        Bookmark ahead = new Bookmark();
        group.propose("add", ahead).join();
        ahead.raise(1_000_000);

        for (Freshness each : List.of(
                Freshness.of(Consistency.LOCAL),
                Freshness.of(Consistency.LINEARIZABLE),
                Freshness.of(Consistency.QUORUM),
                Freshness.within(Duration.ofDays(1)))) {
            long written = group.propose("add", ahead).join();
            assertThat(caller.count(each.andAfter(ahead))).isEqualTo(written);
        }
    }

    @Test
    @Tag("slow")
    void without_a_majority_a_bookmark_ahead_of_the_log_fails_with_an_error_that_names_the_slot() {
        Bookmark ahead = new Bookmark();
        group.propose("add", ahead).join();
        ahead.raise(1_000_000);
        stopMajority();

        assertThat(failure(caller.reads().read(Freshness.after(ahead), "count", Duration.ofMillis(300))))
                .isInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("the bookmark requires slot 1000000");
    }

    @Test
    void a_watch_delivers_the_current_result_and_changes_until_it_is_closed() {
        List<Long> closed = new CopyOnWriteArrayList<>();
        List<Long> open = new CopyOnWriteArrayList<>();
        Watch first = caller.watches().watch("count", closed::add);
        Watch second = caller.watches().watch("count", open::add);
        await(() -> closed.contains(start));
        group.propose("add").join();
        await(() -> closed.contains(start + 1));

        first.close();
        group.propose("add").join();
        await(() -> open.contains(start + 2));
        second.close();

        assertThat(first.ended()).isCompleted();
        assertThat(closed).containsExactly(start, start + 1);
    }

    @Test
    void invalid_calls_fail_without_effect() {
        assertThatThrownBy(() -> group.propose("x".repeat(CalledGroup.VALUE_BYTES + 1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("valueBytes");
        assertThatThrownBy(() -> group.propose("add", Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> caller.reads().read(Freshness.of(Consistency.LOCAL), "count", Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(failure(group.propose(CalledGroup.MALFORMED))).isInstanceOf(PaxosException.NotExecuted.class);
        assertThat(failure(caller.reads().read(Freshness.of(Consistency.LINEARIZABLE), "fail", LONG)))
                .hasMessageContaining("no such query");

        assertThat(group.propose("x".repeat(CalledGroup.VALUE_BYTES)).join()).isEqualTo(start + 1);
    }

    /** Commands that are still pending complete when the majority returns. */
    @Test
    @Tag("slow")
    void calls_time_out_or_are_rejected_without_a_majority() {
        Bookmark seen = new Bookmark();
        group.propose("add", seen).join();
        members.member(follower)
                .reader(CalledGroup.Tally.class)
                .read(Freshness.after(seen), tally -> 0)
                .join();
        stopMajority();

        assertThat(caller.count(Freshness.after(seen))).isEqualTo(start + 1);
        for (Freshness each : List.of(
                Freshness.of(Consistency.LINEARIZABLE),
                Freshness.of(Consistency.QUORUM),
                Freshness.within(Duration.ofNanos(1)))) {
            assertThat(failure(caller.reads().read(each, "count", BRIEF)))
                    .isInstanceOf(PaxosException.Unavailable.class);
        }
        PaxosException late = (PaxosException) failure(group.propose("add", BRIEF));
        assertThat(late).isInstanceOfAny(PaxosException.Unavailable.class, PaxosException.OutcomeUnknown.class);

        List<CompletableFuture<Long>> accepted = new ArrayList<>();
        CompletableFuture<Long> next = group.propose("add");
        for (; !next.isDone() && accepted.size() <= CalledGroup.PENDING_CALLS; next = group.propose("add")) {
            accepted.add(next);
        }
        assertThat(failure(next)).isInstanceOf(PaxosException.Overloaded.class);

        members.restartAll();
        assertThat(accepted.stream().map(CompletableFuture::join)).isNotEmpty().doesNotHaveDuplicates();
        long certain = start + 1 + accepted.size();
        assertThat(caller.count()).isBetween(certain, certain + (late.mayHaveBeenApplied() ? 1 : 0));
    }

    @Test
    void closing_ends_pending_calls_watches_and_later_calls() {
        stopMajority();
        CompletableFuture<Long> pending = caller.reads().read(Freshness.of(Consistency.LINEARIZABLE), "count", LONG);
        Watch watch = caller.watches().watch("count", count -> {});

        caller.close().run();

        assertThat(failure(pending)).isInstanceOf(PaxosException.NodeStopped.class);
        assertThat(failure(watch.ended())).isInstanceOf(PaxosException.NodeStopped.class);
        assertThat(failure(caller.watches().watch("count", count -> {}).ended()))
                .isInstanceOf(PaxosException.NodeStopped.class);
        assertThat(failure(group.propose("add")))
                .isInstanceOfSatisfying(
                        PaxosException.NodeStopped.class,
                        stopped -> assertThat(stopped.mayHaveBeenApplied()).isFalse());
    }

    @Test
    void calls_continue_after_a_member_has_transferred_the_leadership_and_taken_a_snapshot() {
        LocalGroup<String, Long> member = members.member(follower);

        LeadershipTransfer.complete(() -> member.transferLeadership(follower).join() == follower);
        assertThat(group.propose("add").join()).isEqualTo(start + 1);
        LeadershipTransfer.complete(() -> {
            int before = members.leader();
            int after = member.transferLeadership().join();
            return after != before && CalledGroup.MEMBERS.contains(after);
        });
        assertThat(failure(member.transferLeadership(9))).hasMessageContaining("9 is not a member");
        assertThat(member.lastSlots(1).join()).hasSize(1);
        assertThat(member.snapshot().join()).isPositive();
        assertThat(group.propose("add").join()).isEqualTo(start + 2);
    }
}
