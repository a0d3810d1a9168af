package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a client after an accidental second bootstrap. In this scenario, all initial members have been replaced. Their
 * old machines are then started with the original command line and empty data directories. That start bootstraps a
 * second cluster with the same cluster id, at addresses that clients still know.
 */
@Timeout(90)
@Tag("long")
class SecondBootstrapClientTest extends LeakChecked {
    private static final int CONNECTION_ATTEMPTS = 4;

    private FakeCluster real;
    private FakeCluster second;
    private PaxosClient<String, String> client;

    /** Sets up a client that has seen a membership change, and then stops the client's cluster. */
    @BeforeEach
    void open() throws Exception {
        real = new FakeCluster(1);
        second = new FakeCluster(1);
        client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(real.address(1), second.address(1))
                // A timeout during the setup would move the client to the second cluster too early.
                .retryInterval(Duration.ofHours(1))
                .connectDeadline(Duration.ofHours(1))
                .deadline(Duration.ofSeconds(60))
                .start();
        assertThat(client.propose("a").get()).isEqualTo("a#1");
        real.change(77, 1, 2, 3);
        assertThat(client.propose("b").get()).isEqualTo("b#2"); // The client has now seen the change.
        real.member(1).transport.close();
    }

    @AfterEach
    void close() {
        client.close();
        real.close();
        second.close();
    }

    private void awaitRefusalsOfTheSecond() throws InterruptedException {
        int before = second.member(1).handshakes;
        second.await(
                "repeated connection attempts of the client",
                () -> second.member(1).handshakes >= before + CONNECTION_ATTEMPTS);
    }

    private void requireNoAnswerBeforeTheFirstIsBack() throws Exception {
        CompletableFuture<String> written = client.propose("c");
        CompletableFuture<String> read = client.read(Consistency.LINEARIZABLE, "r");
        CompletableFuture<String> leaderless = client.read(Consistency.QUORUM, "r");
        awaitRefusalsOfTheSecond();
        assertThat(leaderless).isNotDone();
        assertThat(written).isNotDone();
        assertThat(read).isNotDone();
        real.restart(1);
        assertThat(written.get()).isEqualTo("c#3");
        assertThat(read.get()).startsWith("r=");
        assertThat(leaderless.get()).matches("r=[23].*");
    }

    /** The server is outdated because it lacks a membership change that the client has seen. */
    @Test
    void an_outdated_server_gets_no_writes_or_up_to_date_reads() throws Exception {
        requireNoAnswerBeforeTheFirstIsBack();
    }

    @Test
    void a_server_that_may_only_be_lagging_serves_local_reads() throws Exception {
        assertThat(client.read(Consistency.LOCAL, "r").get()).isEqualTo("r=0@1");
        requireNoAnswerBeforeTheFirstIsBack();
    }

    @Test
    @Tag("slow")
    void a_server_with_a_different_first_membership_change_serves_no_requests() throws Exception {
        second.change(88, 1, 2, 3);
        second.change(89, 1, 2);
        second.change(90, 1);
        // The client might not learn of the three changes above until it reconnects.
        awaitRefusalsOfTheSecond();
        assertThatThrownBy(() -> client.read(Consistency.LOCAL, "r", Duration.ofSeconds(2))
                        .join())
                .hasCauseInstanceOf(PaxosException.Unavailable.class);
        real.restart(1);
        assertThat(client.read(Consistency.LOCAL, "r").join()).isEqualTo("r=2@1");
    }
}
