package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.FakeCluster.ResponseMode;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the client against a fake cluster whose members misbehave. */
@Timeout(90)
@Tag("long")
class PaxosClientTest extends LeakChecked {

    private FakeCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new FakeCluster(4);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private PaxosClient.Builder<String, String> builder(int... servers) {
        String[] addresses = new String[servers.length];
        for (int i = 0; i < servers.length; i++) {
            addresses[i] = cluster.address(servers[i]);
        }
        return PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(addresses)
                .retryInterval(Duration.ofMillis(200))
                .deadline(Duration.ofSeconds(30));
    }

    /** Builds a client that does not retry when a response is slow, for tests that count submissions or sessions. */
    private PaxosClient.Builder<String, String> patient(int... servers) {
        return builder(servers).retryInterval(Duration.ofHours(1)).connectDeadline(Duration.ofHours(1));
    }

    private void await(String what, BooleanSupplier condition) throws InterruptedException {
        cluster.await(what, condition);
    }

    private static Throwable failure(CompletableFuture<String> call) throws Exception {
        try {
            throw new AssertionError("succeeded with " + call.get(30, TimeUnit.SECONDS));
        } catch (ExecutionException e) {
            return Objects.requireNonNull(e.getCause());
        }
    }

    /**
     * Proposes commands until a call fails with DiskFull. Several calls may be needed, because a call fails with
     * another exception if, at its deadline, the command is in flight or no member has been contacted yet.
     */
    private static Throwable diskFull(PaxosClient<String, String> client) throws Exception {
        Throwable why = failure(client.propose("refused", Duration.ofMillis(500)));
        while (!(why instanceof PaxosException.DiskFull)) {
            why = failure(client.propose("refused", Duration.ofMillis(500)));
        }
        return why;
    }

    private void assertEachExecutedOnce(int count) {
        List<String> executed = cluster.executed();
        assertThat(executed).hasSize(count).doesNotHaveDuplicates();
    }

    @Test
    void commands_return_results_and_closing_the_client_ends_the_session() throws Exception {
        try (PaxosClient<String, String> client = patient(1).start()) {
            assertThat(cluster.opened).isZero();
            assertThat(client.propose("a").get()).isEqualTo("a#1");
            assertThat(client.propose("b").get()).isEqualTo("b#2");
            assertThat(cluster.sessionCount()).isEqualTo(1);
        }
        await("the session to end", () -> cluster.sessionCount() == 0);
        assertThat(cluster.opened).isEqualTo(1);
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("paxos-client"));
    }

    @Test
    void commands_have_sequence_numbers_and_acknowledge_earlier_results() throws Exception {
        try (PaxosClient<String, String> client = patient(1).start()) {
            for (int i = 1; i <= 5; i++) {
                client.propose("" + i).get();
            }
        }
        List<Command> applied = cluster.commands().stream()
                .filter(c -> c.kind() == Command.Kind.APPLY)
                .toList();
        assertThat(applied).extracting(Command::sequence).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(applied).extracting(Command::acknowledgedBelow).containsExactly(1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void concurrent_commands_are_batched_into_few_frames() throws Exception {
        try (PaxosClient<String, String> client =
                builder(1).inFlight(20_000, 64 << 20).start()) {
            client.propose("first").get();
            long before = cluster.frames;
            List<CompletableFuture<String>> calls = new ArrayList<>();
            for (int i = 0; i < 20_000; i++) {
                calls.add(client.propose("command " + i)); // Commands beyond the session window wait in the client.
            }
            for (CompletableFuture<String> call : calls) {
                call.get(60, TimeUnit.SECONDS);
            }
            assertThat(cluster.frames - before).isLessThan(10_000);
            assertEachExecutedOnce(20_001);
            assertThat(cluster.commands()).allMatch(c -> c.sequence() - c.acknowledgedBelow() < Limits.SESSION_WINDOW);
        }
    }

    @Test
    void the_leader_is_found_from_any_member() throws Exception {
        cluster.lead(3);
        try (PaxosClient<String, String> client = builder(1).start()) {
            assertThat(client.propose("a").get()).isEqualTo("a#1");
            assertThat(client.read(Consistency.LINEARIZABLE, "size").get()).isEqualTo("size=1@3");
        }
    }

    @Test
    void the_client_follows_a_leader_that_changes_under_load() throws Exception {
        int count = 5_000;
        try (PaxosClient<String, String> client = patient(1, 2, 3).start()) {
            List<CompletableFuture<String>> calls = new ArrayList<>();
            Random random = new Random(5);
            for (int i = 0; i < count; i++) {
                CompletableFuture<String> call = client.propose("c" + i);
                calls.add(call);
                if (i % 100 == 99) {
                    call.get();
                    int next = 1 + random.nextInt(3);
                    if (random.nextBoolean()) {
                        cluster.announce(next);
                    } else {
                        cluster.lead(next);
                    }
                }
            }
            for (int i = 0; i < count; i++) {
                assertThat(calls.get(i).get()).startsWith("c" + i + "#");
            }
        }
        assertEachExecutedOnce(count);
        assertThat(cluster.opened).isEqualTo(1);
    }

    @Test
    void calls_wait_until_a_leader_is_known() throws Exception {
        cluster.lead(0);
        try (PaxosClient<String, String> client = builder(1, 2).start()) {
            CompletableFuture<String> call = client.propose("a");
            CompletableFuture<String> read = client.read(Consistency.LINEARIZABLE, "size");
            await("several attempts", () -> cluster.frames >= 8);
            assertThat(call).isNotDone();
            cluster.lead(2);
            assertThat(call.get()).isEqualTo("a#1");
            assertThat(read.get()).endsWith("@2");
        }
        assertEachExecutedOnce(1);
    }

    @Test
    @Tag("slow")
    void a_command_is_retried_after_a_lost_response_and_executed_once() throws Exception {
        try (PaxosClient<String, String> client = builder(1, 2, 3).start()) {
            client.propose("a").get();
            cluster.member(1).responseMode = ResponseMode.EXECUTES_WITHOUT_RESPONSE;
            CompletableFuture<String> call = client.propose("b");
            await("the command to be executed", () -> cluster.executed.size() == 2);
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            assertThat(call.get()).isEqualTo("b#2");

            cluster.member(1).responseMode = ResponseMode.EXECUTES_WITHOUT_RESPONSE;
            CompletableFuture<String> other = client.propose("c");
            await("the command to be executed", () -> cluster.executed.size() == 3);
            cluster.lead(2);
            assertThat(other.get()).isEqualTo("c#3");
        }
        assertEachExecutedOnce(3);
    }

    @Test
    void pending_commands_complete_after_the_member_restarts() throws Exception {
        try (PaxosClient<String, String> client = builder(1).start()) {
            client.propose("a").get();
            cluster.member(1).responseMode = ResponseMode.EXECUTES_WITHOUT_RESPONSE;
            List<CompletableFuture<String>> calls = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                calls.add(client.propose("b" + i));
            }
            await("the commands to be executed", () -> cluster.executed.size() == 101);
            cluster.restart(1);
            for (int i = 0; i < 100; i++) {
                assertThat(calls.get(i).get()).startsWith("b" + i + "#");
            }
        }
        assertEachExecutedOnce(101);
    }

    @Test
    @Tag("slow")
    void late_duplicate_and_reordered_responses_are_tolerated() throws Exception {
        cluster.member(1).responseMode = ResponseMode.ANSWERS;
        try (PaxosClient<String, String> client = builder(1).start()) {
            client.propose("first").get();
            cluster.member(1).responseMode = ResponseMode.ANSWERS_LATE_TWICE_AND_SHUFFLED;
            List<CompletableFuture<String>> calls = new ArrayList<>();
            for (int i = 0; i < 2_000; i++) {
                calls.add(client.propose("c" + i));
            }
            for (int i = 0; i < 2_000; i++) {
                assertThat(calls.get(i).get()).startsWith("c" + i + "#");
            }
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
        }
        assertEachExecutedOnce(2_001);
    }

    @Test
    void a_command_with_an_unknown_outcome_is_retried() throws Exception {
        try (PaxosClient<String, String> client = builder(1).start()) {
            client.propose("a").get();
            cluster.member(1).responseMode = ResponseMode.REPORTS_UNKNOWN;
            CompletableFuture<String> call = client.propose("b");
            long before = cluster.frames;
            await("another attempt", () -> cluster.frames >= before + 2);
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            assertThat(call.get()).isEqualTo("b#2");
        }
    }

    @Test
    void after_a_deferred_command_all_later_commands_are_resent_together() throws Exception {
        Object monitor = cluster;
        try (PaxosClient<String, String> client = patient(1).start()) {
            client.propose("1").get();
            FakeCluster.Member leader = cluster.member(1);
            leader.responseMode = ResponseMode.EXECUTES_WITHOUT_RESPONSE;
            List<CompletableFuture<String>> calls =
                    List.of(client.propose("2"), client.propose("3"), client.propose("4"), client.propose("5"));
            await("the commands to arrive", () -> cluster.executed.size() == 5);

            synchronized (monitor) {
                long session = cluster.commands.get(1).session();
                cluster.commands.clear();
                leader.responseMode = ResponseMode.ANSWERS;
                for (Result result : List.of(
                        new Result(session, 3, Status.UNKNOWN, Bytes.EMPTY),
                        new Result(session, 2, Status.OK, Bytes.utf8("2#2")),
                        new Result(session, 4, Status.UNKNOWN, Bytes.EMPTY))) {
                    leader.send(leader.connections.get(0), new ClientMessage.Results(List.of(result)));
                }
            }

            assertThat(calls.get(3).get()).isEqualTo("5#5");
            synchronized (monitor) {
                assertThat(cluster.commands).extracting(Command::sequence).containsExactly(3L, 4L, 5L);
                assertThat(cluster.commands)
                        .extracting(Command::acknowledgedBelow)
                        .containsOnly(3L);
            }
        }
    }

    @Test
    void the_client_fails_over_from_a_stopped_member() throws Exception {
        try (PaxosClient<String, String> client = builder(1, 2).start()) {
            client.propose("a").get();
            cluster.member(1).responseMode = ResponseMode.HAS_STOPPED;
            CompletableFuture<String> call = client.propose("b");
            await("the command to be executed", () -> cluster.executed.size() == 2);
            cluster.lead(2);
            assertThat(call.get()).isEqualTo("b#2");
        }
        assertEachExecutedOnce(2);
    }

    @Test
    void an_expired_session_is_reported_and_replaced_without_repeating_a_command() throws Exception {
        try (PaxosClient<String, String> client = patient(1).start()) {
            client.propose("a").get();
            cluster.expireSessions();
            Throwable first = failure(client.propose("b"));
            assertThat(first).isInstanceOf(PaxosException.SessionExpired.class);
            assertThat(((PaxosException) first).mayHaveBeenApplied()).isFalse();
            assertThat(client.propose("c").get()).isEqualTo("c#2");

            cluster.member(1).responseMode = ResponseMode.EXECUTES_WITHOUT_RESPONSE;
            CompletableFuture<String> lost = client.propose("d");
            await("the command to be executed", () -> cluster.executed.size() == 3);
            cluster.expireSessions();
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            cluster.announce(1); // The client sends the pending command again.
            Throwable second = failure(lost);
            assertThat(second).isInstanceOf(PaxosException.SessionExpired.class);
            assertThat(((PaxosException) second).mayHaveBeenApplied()).isTrue();
        }
        assertThat(cluster.executed()).containsExactly("a", "c", "d");
        assertThat(cluster.opened).isEqualTo(2);
    }

    @Test
    void an_idle_session_is_kept_alive() throws Exception {
        try (PaxosClient<String, String> client =
                patient(1).keepAliveInterval(Duration.ofMillis(50)).start()) {
            client.propose("a").get();
            await("keep-alives", () -> cluster.keptAlive >= 3);
            cluster.expireSessions();
            await(
                    "a keep-alive for the expired session",
                    () -> cluster.commands.stream()
                                    .filter(c -> c.kind() == Command.Kind.KEEP_ALIVE)
                                    .count()
                            > cluster.keptAlive);
            client.read(Consistency.LINEARIZABLE, "size").get(); // This response arrives after the expiry notice.
            assertThat(client.propose("b").get()).isEqualTo("b#2");
        }
    }

    @Test
    void an_overloaded_member_rejects_a_command_without_executing_it() throws Exception {
        try (PaxosClient<String, String> client = patient(1).start()) {
            client.propose("a").get();
            cluster.member(1).responseMode = ResponseMode.IS_OVERLOADED;
            Throwable failure = failure(client.propose("b"));
            assertThat(failure).isInstanceOf(PaxosException.Overloaded.class);
            assertThat(failure(client.read(Consistency.LINEARIZABLE, "size")))
                    .isInstanceOf(PaxosException.Overloaded.class);
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            assertThat(client.propose("c").get()).isEqualTo("c#2");
        }
        assertThat(cluster.executed()).containsExactly("a", "c");
    }

    @Test
    @Tag("slow")
    void when_all_disks_are_full_calls_fail_with_disk_full_until_a_member_has_space_again() throws Exception {
        try (PaxosClient<String, String> client = builder(1).start()) {
            client.propose("before").get();
            cluster.members.values().forEach(member -> member.responseMode = ResponseMode.IS_FULL);
            int greeted = cluster.member(2).handshakes;
            CompletableFuture<String> patient = client.propose("patient");
            await("a connection to another member", () -> cluster.member(2).handshakes > greeted);
            assertThat(diskFull(client))
                    .isInstanceOfSatisfying(
                            PaxosException.DiskFull.class,
                            e -> assertThat(e.mayHaveBeenApplied()).isFalse())
                    .hasMessageContaining(" is full: no member accepted the command")
                    .hasMessageContaining("Free up space");
            cluster.member(3).responseMode = ResponseMode.ANSWERS;
            cluster.lead(3);
            assertThat(patient.get(60, TimeUnit.SECONDS)).isEqualTo("patient#2");
        }
    }

    @Test
    void a_client_without_a_session_also_gets_disk_full() throws Exception {
        cluster.members.values().forEach(member -> member.responseMode = ResponseMode.IS_FULL);
        try (PaxosClient<String, String> client = builder(1, 2, 3, 4).start()) {
            assertThat(diskFull(client)).hasMessageContaining(" is full");
        }
    }

    @Test
    void a_single_node_with_a_full_disk_rejects_commands_immediately_until_it_has_space() throws Exception {
        try (FakeCluster alone = new FakeCluster(1);
                PaxosClient<String, String> client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                        .servers(alone.address(1))
                        .deadline(Duration.ofHours(1))
                        .retryInterval(Duration.ofHours(1))
                        .start()) {
            alone.member(1).responseMode = ResponseMode.IS_FULL;
            for (int i = 0; i < 20; i++) {
                assertThat(failure(client.propose("refused"))).isInstanceOf(PaxosException.DiskFull.class);
            }
            alone.member(1).responseMode = ResponseMode.ANSWERS;
            client.propose("a").get(60, TimeUnit.SECONDS);
            alone.member(1).responseMode = ResponseMode.EXECUTES_WITHOUT_RESPONSE;
            CompletableFuture<String> unanswered = client.propose("b");
            alone.await("the command to be executed", () -> alone.executed.size() == 2);
            alone.member(1).responseMode = ResponseMode.IS_FULL;
            for (int i = 0; i < 5; i++) {
                assertThat(failure(client.propose("refused"))).isInstanceOf(PaxosException.DiskFull.class);
            }
            alone.member(1).responseMode = ResponseMode.ANSWERS;
            alone.announce(1); // The client sends the pending command again.
            assertThat(unanswered.get(60, TimeUnit.SECONDS)).isEqualTo("b#2");
        }
    }

    @Test
    void an_invalid_command_fails_as_not_executed_without_affecting_other_commands() throws Exception {
        try (PaxosClient<String, String> client = patient(1).start()) {
            CompletableFuture<String> before = client.propose("a");
            CompletableFuture<String> refused = client.propose("nonsense");
            CompletableFuture<String> behind = client.propose("b");
            assertThat(failure(refused))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("no command");
            assertThat(before.get()).isEqualTo("a#1");
            assertThat(behind.get()).isEqualTo("b#2");
        }
    }

    @Test
    void a_very_long_deadline_does_not_overflow() throws Exception {
        try (PaxosClient<String, String> client = builder(1).inFlight(1, 1_000).start()) {
            for (int i = 1; i <= 3; i++) {
                assertThat(client.propose("a", Duration.ofSeconds(Long.MAX_VALUE))
                                .get(30, TimeUnit.SECONDS))
                        .isEqualTo("a#" + i);
            }
        }
    }

    @Test
    void pending_calls_are_limited_by_count_and_bytes() throws Exception {
        cluster.member(1).responseMode = ResponseMode.IGNORES;
        try (PaxosClient<String, String> client = builder(1).inFlight(3, 1_000).start()) {
            List<CompletableFuture<String>> open =
                    List.of(client.propose("a"), client.propose("b"), client.propose("c"));
            Throwable fourth = failure(client.propose("d"));
            assertThat(fourth)
                    .isInstanceOf(PaxosException.Overloaded.class)
                    .hasMessageContaining("3 of 3 calls and 3 of 1000 bytes are pending");
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            for (CompletableFuture<String> call : open) {
                call.get();
            }
            assertThat(failure(client.propose("x".repeat(1_001)))).isInstanceOf(PaxosException.Overloaded.class);
            assertThat(client.propose("e").get()).isEqualTo("e#4");
        }
    }

    @Test
    @Tag("slow")
    void a_timeout_reports_whether_the_command_may_have_been_executed() throws Exception {
        try (PaxosClient<String, String> client = patient(1).start()) {
            client.propose("a").get();
            cluster.member(1).responseMode = ResponseMode.IGNORES;
            long before = cluster.frames;
            Throwable sent = failure(client.propose("b", Duration.ofMillis(100)));
            assertThat(sent).isInstanceOf(PaxosException.OutcomeUnknown.class);
            assertThat(((PaxosException) sent).mayHaveBeenApplied()).isTrue();
            await("the command to be ignored", () -> cluster.frames > before);
            assertThat(failure(client.read(Consistency.LINEARIZABLE, "size", Duration.ofMillis(100))))
                    .isInstanceOf(PaxosException.Unavailable.class);

            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            cluster.lead(2);
            cluster.leaderIsKnown = false;
            cluster.member(2).transport.close();
            // Each command is refused repeatedly. Some may be in flight when their deadline passes, but not all.
            List<CompletableFuture<String>> refused = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                refused.add(client.propose("c" + i, Duration.ofMillis(300 + 20 * i)));
            }
            List<Throwable> ends = new ArrayList<>();
            for (CompletableFuture<String> call : refused) {
                ends.add(failure(call));
            }
            assertThat(ends)
                    .hasOnlyElementsOfTypes(PaxosException.Unavailable.class, PaxosException.OutcomeUnknown.class)
                    .hasAtLeastOneElementOfType(PaxosException.Unavailable.class);

            cluster.lead(1);
            assertThat(client.propose("d").get()).isEqualTo("d#2");
        }
        assertThat(cluster.executed()).containsExactly("a", "d");
    }

    @Test
    void without_a_reachable_server_a_call_fails_with_the_last_connection_error() throws Exception {
        cluster.close();
        try (PaxosClient<String, String> client = builder(1).start()) {
            Throwable why;
            do { // The first connection attempt may end after the deadline of a call.
                why = failure(client.propose("a", Duration.ofMillis(200)));
            } while (String.valueOf(why.getMessage()).endsWith("no server was reached yet"));
            assertThat(why)
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("the command was not executed and will not be")
                    .hasMessageContaining("Last error: " + cluster.address(1))
                    .hasMessageContaining("Connection refused");
        }
    }

    @Test
    void local_reads_need_no_leader_and_report_a_failed_query() throws Exception {
        cluster.lead(0);
        try (PaxosClient<String, String> client = builder(1).start()) {
            assertThat(client.read(Consistency.LOCAL, "size").get()).isEqualTo("size=0@1");
            assertThat(failure(client.read(Consistency.LOCAL, "bad")))
                    .isInstanceOf(PaxosException.QueryFailed.class)
                    .hasMessageContaining("no such question");
        }
    }

    /** A server is unusable if it refuses the connection, or if it belongs to another group or cluster. */
    @Test
    void unusable_servers_are_logged_and_skipped() throws Exception {
        cluster.member(1).refusal = "no clients today";
        cluster.member(2).group = 9;
        try (PaxosClient<String, String> client = patient(1, 2, 3).start()) {
            cluster.lead(3);
            assertThat(client.propose("a").get()).isEqualTo("a#1");
            assertThat(loggedTimes(Level.WARN, "it refused the connection: no clients today"))
                    .isEqualTo(1);
            assertThat(loggedTimes(Level.WARN, "cannot use server " + cluster.address(2) + ": it serves group 9"))
                    .isEqualTo(1);
            cluster.member(4).cluster = 78;
            cluster.announce(4);
            await("the attempt", () -> cluster.member(4).handshakes > 0);
            cluster.lead(3);
            assertThat(client.propose("b").get()).isEqualTo("b#2");
            assertThat(loggedTimes(Level.WARN, "it belongs to a different cluster"))
                    .isPositive();
        }
    }

    @Test
    void close_immediately_fails_pending_and_later_calls() throws Exception {
        PaxosClient<String, String> client = builder(1).start();
        client.propose("a").get();
        cluster.member(1).responseMode = ResponseMode.IGNORES;
        CompletableFuture<String> sent = client.propose("b");
        long before = cluster.frames;
        await("the command to arrive", () -> cluster.frames >= before);
        CompletableFuture<String> fromCallback = client.read(Consistency.LOCAL, "x")
                .handle((answer, failure) -> {
                    // This call must not hang, whichever thread runs the callback.
                    client.close();
                    return "told";
                });
        client.close();
        assertThat(failure(sent)).isInstanceOf(PaxosException.NodeStopped.class);
        assertThat(fromCallback.get()).isEqualTo("told");
        assertThat(failure(client.propose("c"))).isInstanceOf(PaxosException.NodeStopped.class);
        client.close();
    }

    /** Runs code in a callback of a call, on the client's I/O thread. */
    private <T> CompletableFuture<T> whenAnswered(PaxosClient<String, String> client, Callable<T> code)
            throws Exception {
        cluster.member(1).responseMode = ResponseMode.IGNORES;
        long before = cluster.frames;
        CompletableFuture<Boolean> onIoThread = new CompletableFuture<>();
        CompletableFuture<T> result = client.propose("first").thenApply(answer -> {
            // If the I/O thread is delayed, the client's watchdog runs the callback on another thread.
            onIoThread.complete(!Thread.currentThread().getName().equals("paxos-client-callbacks"));
            if (!onIoThread.join()) {
                return null;
            }
            try {
                return code.call();
            } catch (RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        await("the command to arrive", () -> cluster.frames > before);
        cluster.member(1).responseMode = ResponseMode.ANSWERS;
        return onIoThread.get(30, TimeUnit.SECONDS) ? result : whenAnswered(client, code);
    }

    @Test
    @Tag("extended")
    void blocking_on_a_call_on_the_io_thread_fails_immediately_and_suggests_an_alternative() throws Exception {
        try (PaxosClient<String, String> client = builder(1).start()) {
            List<Callable<String>> waits = List.of(
                    () -> client.propose("a").join(),
                    () -> client.propose("b").get(),
                    () -> client.propose("c").get(1, TimeUnit.HOURS),
                    () -> client.propose("d").thenApply(answer -> answer).join());
            for (Callable<String> wait : waits) {
                assertThatThrownBy(() -> whenAnswered(client, wait).join())
                        .hasCauseInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("paxos-client-")
                        .hasMessageContaining("thenCompose");
            }
            assertThat(client.propose("e").get()).startsWith("e#");
        }
    }

    @Test
    void a_callback_that_waits_indirectly_for_a_call_is_unblocked_at_the_deadline_of_that_call() throws Exception {
        try (PaxosClient<String, String> client = builder(1).start()) {
            CompletableFuture<Throwable> waited = whenAnswered(
                    client,
                    () -> CompletableFuture.allOf(client.propose("a", Duration.ofMillis(100)))
                            .handle((answer, failure) -> failure)
                            .join());
            assertThat(waited.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(PaxosException.Unavailable.class);
            assertThat(client.propose("b").get(30, TimeUnit.SECONDS)).startsWith("b#");
        }
    }

    @Test
    void a_callback_that_waits_for_an_earlier_call_is_unblocked_and_later_callbacks_run() throws Exception {
        try (PaxosClient<String, String> client = builder(1).start()) {
            client.propose("session").get();
            cluster.member(1).responseMode = ResponseMode.IGNORES;
            CompletableFuture<String> sent = client.propose("sent", Duration.ofSeconds(1));
            CountDownLatch over = new CountDownLatch(1);
            CompletableFuture<String> behind = sent.handle((answer, failure) -> {
                over.countDown();
                return "told";
            });
            cluster.member(1).responseMode = ResponseMode.ANSWERS;
            CompletableFuture<Boolean> waits = client.read(Consistency.LOCAL, "size")
                    .thenApply(answer -> {
                        try {
                            return over.await(30, TimeUnit.SECONDS);
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                    });
            assertThat(waits.get(40, TimeUnit.SECONDS)).isTrue();
            assertThat(behind.get()).isEqualTo("told");
        }
    }

    @Test
    void an_error_thrown_while_decoding_a_result_reaches_the_caller() throws Exception {
        Codec<String> answers = Codec.of(answer -> answer.getBytes(StandardCharsets.UTF_8), bytes -> {
            throw new NoClassDefFoundError("of an answer");
        });
        try (PaxosClient<String, String> client = PaxosClient.builder(Codec.utf8(), answers)
                .servers(cluster.address(1))
                .start()) {
            for (int i = 0; i < 2; i++) {
                assertThat(failure(client.propose("a"))).isInstanceOf(NoClassDefFoundError.class);
            }
        }
    }

    @Test
    void close_releases_a_callback_that_waits_for_a_call() throws Exception {
        PaxosClient<String, String> client = builder(1).start();
        CountDownLatch waits = new CountDownLatch(1);
        CompletableFuture<Throwable> waited = whenAnswered(client, () -> {
            CompletableFuture<?> all = CompletableFuture.allOf(client.propose("a", Duration.ofDays(1)));
            waits.countDown();
            return all.handle((answer, failure) -> failure).join();
        });
        waits.await();
        client.close();
        assertThat(waited.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("paxos-client"));
    }

    @Test
    void all_invalid_settings_are_reported_in_one_exception() {
        assertThatThrownBy(() -> PaxosClient.builder(Codec.utf8(), Codec.utf8())
                        .servers("here", "localhost:0")
                        .deadline(Duration.ZERO)
                        .retryInterval(Duration.ofDays(2))
                        .inFlight(0, 0)
                        .frameBytes(1)
                        .group(0)
                        .start())
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessageContaining("'here' has no port")
                .hasMessageContaining("port 0")
                .hasMessageContaining("deadline PT0S")
                .hasMessageContaining("retryInterval PT48H")
                .hasMessageContaining("0 calls")
                .hasMessageContaining("0 bytes")
                .hasMessageContaining("frameBytes 1")
                .hasMessageContaining("valueBytes 1048576")
                .hasMessageContaining("group 0");
    }

    @Test
    void invalid_arguments_throw_immediately() throws Exception {
        PaxosClient.Builder<Bytes, Bytes> builder = PaxosClient.builder(Codec.bytes(), Codec.bytes())
                .servers(cluster.address(1))
                .valueBytes(1_000);
        try (PaxosClient<Bytes, Bytes> client = builder.start()) {
            assertThatThrownBy(() -> client.propose(Bytes.wrap(new byte[1_001])))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("the command or query has 1001 bytes; this client sends at most 1000");
            assertThatThrownBy(() -> client.propose(Bytes.EMPTY, Duration.ZERO))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }
}
