package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.ShortSessionService.SESSION_MILLIS;
import static dev.multipaxos.testkit.ShortSessionService.TIME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.transport.netty.PaxosClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests real clients that stay idle for longer than the session timeout and then send commands again. */
@Timeout(3_000)
class ExpiredSessionsTest {

    private static final int SEEDS = Integer.getInteger("network.seeds", 1);
    private static final int CLIENTS = 4;
    private static final int IDLE_PERIODS = 10;
    private static final int CALLS = 8; // Requests per client between two idle periods.

    /** Uses another client to advance the log time until every session that is idle now has expired. */
    private static void awaitSessionExpiry(PaxosClient<Long, Long> other) {
        long begun = time(other);
        while (time(other) <= begun + SESSION_MILLIS) {
            Thread.onSpinWait();
        }
    }

    /** Returns the log time. Retries if the client's own session has expired. */
    private static long time(PaxosClient<Long, Long> client) {
        while (true) {
            try {
                return client.propose(TIME, Cluster.LONG).join();
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(PaxosException.SessionExpired.class);
            }
        }
    }

    /**
     * Proposes commands until one succeeds. A session can expire before its first command. Each retry uses the next
     * number as its command, because the failed command may have been executed.
     *
     * @return the command that succeeded
     */
    private static long answered(PaxosClient<Long, Long> client, long first) {
        AtomicLong command = new AtomicLong(first - 1);
        Cluster.await(() -> {
            try {
                assertThat(client.propose(command.incrementAndGet(), Cluster.LONG)
                                .join())
                        .isEqualTo(1);
                return true;
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(PaxosException.SessionExpired.class);
                return false;
            }
        });
        return command.get();
    }

    @Test
    void an_idle_client_is_notified_of_its_expired_session_and_can_continue() throws Exception {
        try (ShortSessionService service = new ShortSessionService(new SplittableRandom(1));
                PaxosClient<Long, Long> silent = service.relays.client();
                PaxosClient<Long, Long> other = service.relays.client()) {
            long before = answered(silent, 100_000);
            awaitSessionExpiry(other);
            assertThatThrownBy(() -> silent.propose(2L, Cluster.LONG).join())
                    .hasCauseInstanceOf(PaxosException.SessionExpired.class);
            long after = answered(silent, 200_000);
            assertThat(service.stop(after)).containsEntry(before, 1L).doesNotContainKey(2L);
        }
    }

    @Test
    @Tag("slow")
    void over_a_faulty_network_each_command_is_executed_once_or_its_caller_gets_a_failure() throws Exception {
        for (long seed = 1; seed <= SEEDS; seed++) {
            run(seed);
        }
    }

    private static void run(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        List<PaxosClient<Long, Long>> clients = new ArrayList<>();
        try (ShortSessionService service = new ShortSessionService(random.split())) {
            List<Caller> callers = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                PaxosClient<Long, Long> client = service.relays.client();
                clients.add(client);
                callers.add(new Caller(i * 1_000_000L, random.split(), client::propose));
            }
            service.relays.enableFaults();
            for (int i = 0; i < IDLE_PERIODS; i++) {
                for (int j = 0; j < CALLS; j++) {
                    for (Caller caller : callers) {
                        caller.call();
                    }
                }
                int struck = 1 + random.nextInt(Relays.SIZE);
                if (random.nextInt(3) == 0) {
                    service.crash(struck);
                } else {
                    service.relays.cut(struck); // Requests are still pending.
                }
                awaitSessionExpiry(clients.get(random.nextInt(CLIENTS)));
            }
            service.relays.heal();
            for (Caller caller : callers) {
                caller.endAll();
            }
            long last = answered(clients.get(0), -1_000_000);
            Map<Long, Long> executed = service.stop(last);
            callers.forEach(caller -> caller.verify(executed));
        } finally {
            clients.forEach(PaxosClient::close);
        }
    }
}
