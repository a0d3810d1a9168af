package dev.multipaxos.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the supervision of background work in simulated time, on one thread. */
class SupervisorTest {
    private record Timer(long dueMillis, Runnable task) {}

    private record Run(Attempt attempt, CompletableFuture<Boolean> returned) {
        void fail(Throwable thrown) {
            attempt.fail(thrown);
            returned.complete(true);
        }
    }

    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueMillis));
    private final WorkProblems problems = new WorkProblems();
    private final List<Run> runs = new ArrayList<>();
    private final WorkOwner owner = new WorkOwner();
    private boolean isAwaited;
    private long nowMillis;
    private WorkScope.State state = WorkScope.State.READY;
    private @Nullable PaxosException gone;

    private final WorkScope scope = new WorkScope() {
        @Override
        public State check() {
            if (gone != null) {
                throw gone;
            }
            return state;
        }

        @Override
        public WorkOwner owner() {
            return owner;
        }

        @Override
        public WorkProblems problems() {
            return problems;
        }

        @Override
        public void schedule(long delayMillis, Runnable task) {
            timers.add(new Timer(nowMillis + delayMillis, task));
        }

        @Override
        public void startThread(String name, Runnable task) {
            task.run();
        }
    };

    private Supervisor start(String name) {
        Work work = new Work() {
            @Override
            public String name() {
                return name;
            }

            @Override
            public String threadName() {
                return name;
            }

            @Override
            public boolean waitsThroughOutages() {
                return true;
            }

            @Override
            public boolean isAwaited() {
                return isAwaited;
            }

            @Override
            public CompletableFuture<?> start(Attempt attempt) {
                runs.add(new Run(attempt, new CompletableFuture<>()));
                return last().returned();
            }
        };
        return new Supervisor(scope, work).start();
    }

    private Run last() {
        return runs.get(runs.size() - 1);
    }

    private void passSeconds(int seconds) {
        long endMillis = nowMillis + 1_000L * seconds;
        while (!timers.isEmpty() && timers.element().dueMillis() <= endMillis) {
            Timer next = timers.remove();
            nowMillis = next.dueMillis();
            next.task().run();
        }
        nowMillis = endMillis;
    }

    static Stream<Throwable> transientFailures() {
        return Stream.of(
                new CompletionException(new PaxosException.Overloaded("full")),
                new IllegalStateException(new ExecutionException(new PaxosException.Unavailable("no leader"))),
                new PaxosException.OutcomeUnknown("late"),
                new PaxosException.SessionExpired("expired", false),
                new PaxosException.DiskFull("full"),
                new PaxosException.NotHere("moved", List.of(2)),
                new PaxosException.NodeStopped("the replica has left", null, false),
                new IllegalStateException(new TimeoutException()),
                new Failures.Retried("the handler failed", new IOException()));
    }

    @ParameterizedTest
    @MethodSource("transientFailures")
    void work_that_keeps_failing_is_retried_and_reported_until_it_recovers(Throwable failure) {
        start("job");
        for (int i = 1; i <= 5; i++) {
            assertThat(problems.describe()).isEmpty();
            last().fail(failure);
            assertThat(runs).hasSize(i);
            passSeconds(5);
            assertThat(runs).hasSize(i + 1);
        }
        assertThat(problems.describe()).singleElement().asString().startsWith("job has failed 5 times in a row");
        passSeconds(30);
        assertThat(problems.describe()).isEmpty();
    }

    @Test
    void dead_work_is_reported_until_it_is_closed_or_registered_again() {
        Supervisor first = start("job");
        last().fail(new CompletionException(new IllegalStateException("a\nbug")));
        assertThatThrownBy(first.ended()::join).hasCauseInstanceOf(IllegalStateException.class);
        start("other");
        passSeconds(100);
        assertThat(runs).hasSize(2);
        assertThat(problems.describe())
                .containsExactly(
                        "job has stopped permanently: java.lang.IllegalStateException (details in the member's log)");

        Supervisor second = start("job");
        assertThat(problems.describe()).isEmpty();
        last().fail(new PaxosException.NotExecuted("a refusal that quotes the command"));
        first.close();
        assertThat(problems.describe())
                .singleElement()
                .asString()
                .contains("NotExecuted")
                .doesNotContain("quotes");
        second.close();
        assertThat(problems.describe()).isEmpty();
    }

    @Test
    void an_exception_after_the_term_is_a_normal_end_but_an_error_is_not() {
        Supervisor work = start("job");
        last().attempt().activeWhile(() -> false);
        last().fail(new IllegalStateException("the token is stale"));
        passSeconds(0);
        assertThat(runs).hasSize(2);
        last().attempt().end();
        last().fail(new AssertionError("a bug"));
        assertThat(work.ended()).isCompletedExceptionally();
    }

    @Test
    void a_run_that_does_not_return_delays_the_next_run_and_is_reported() {
        start("job");
        last().attempt().end();
        passSeconds(10);
        assertThat(runs).hasSize(1);
        assertThat(problems.describe()).singleElement().asString().contains("has not returned");
        last().returned().complete(true);
        passSeconds(0);
        assertThat(runs).hasSize(2);
        assertThat(problems.describe()).isEmpty();
    }

    @Test
    void work_waits_for_its_group_and_stops_when_the_group_is_removed() {
        state = WorkScope.State.MISSING;
        Supervisor work = start("job");
        passSeconds(5);
        assertThat(problems.describe()).isEmpty();
        passSeconds(10);
        assertThat(problems.describe()).singleElement().asString().contains("no group");
        state = WorkScope.State.WAITING;
        passSeconds(100);
        assertThat(problems.describe()).isEmpty();
        assertThat(runs).isEmpty();
        state = WorkScope.State.READY;
        passSeconds(1);
        assertThat(last().attempt().followsAbsence()).isTrue();

        gone = new PaxosException.NotHere("the group was removed", List.of());
        passSeconds(1);
        assertThat(last().attempt().isActive()).isFalse();
        assertThat(work.ended()).isNotDone();
        last().returned().complete(true);
        assertThatThrownBy(work.ended()::join).hasCauseInstanceOf(PaxosException.NotHere.class);
        assertThat(problems.describe()).singleElement().asString().endsWith("the group was removed");
        passSeconds(100);
        assertThat(timers).isEmpty();
    }

    @Test
    void work_that_calls_are_waiting_for_has_no_long_pauses() {
        Supervisor supervisor = start("job");
        for (int failures = 0; failures < 10; failures++) {
            passSeconds(6);
            last().fail(new PaxosException.Unavailable("no leader"));
        }
        int before = runs.size();

        isAwaited = true;
        supervisor.hurry();
        passSeconds(0);
        assertThat(runs).hasSize(before + 1);
        last().fail(new PaxosException.Unavailable("no leader"));
        passSeconds(1);
        assertThat(runs).hasSize(before + 2);

        supervisor.hurry();
        passSeconds(6);
        assertThat(runs).as("the runs after the replaced pause has ended too").hasSize(before + 2);
    }

    @Test
    void work_starts_only_when_its_owner_resumes_and_never_after_the_owner_was_closed() {
        owner.pause();
        Supervisor early = start("early");
        passSeconds(60);
        assertThat(runs).isEmpty();
        owner.resume();
        assertThat(runs).hasSize(1);

        owner.close(new PaxosException.NodeStopped("closed", null, false));
        Supervisor late = start("late");
        last().returned().complete(true);

        assertThat(runs).hasSize(1);
        assertThat(List.of(early.ended(), late.ended())).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(problems.describe()).isEmpty();
    }

    @Test
    void the_report_of_much_dead_work_is_short() {
        for (int i = 0; i < 100; i++) {
            start("job " + i);
            last().fail(new PaxosException.NotExecuted("x".repeat(10_000)));
        }
        assertThat(problems.describe()).hasSize(6).allMatch(text -> text.length() < 600);
        assertThat(problems.describe().get(5)).startsWith("95 more");
    }
}
