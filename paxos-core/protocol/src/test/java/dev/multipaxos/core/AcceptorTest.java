package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Rejected;
import dev.multipaxos.driver.Driver;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which values an acceptor accepts and how it responds. All requests go to node 2. */
class AcceptorTest {

    private static final Parameters SMALL = new Parameters(4, 8, 5, 25, 1, 1024, 1024, 0);
    private static final Ballot PROMISED = new Ballot(5, 1);

    private final Cluster cluster = new Cluster(Configuration.majority(1, 2, 3), SMALL);

    private List<Message> answers(int from, Message request) {
        cluster.network.clear();
        cluster.step(2, new Input.Received(from, request));
        return cluster.network.stream().map(Cluster.Flight::message).toList();
    }

    @Test
    void a_request_below_the_promised_ballot_is_rejected_with_that_ballot() {
        answers(1, new Prepare(PROMISED, 1));
        assertThat(answers(3, new Prepare(new Ballot(4, 3), 1))).containsExactly(new Rejected(PROMISED));
        assertThat(answers(3, new Accept(new Ballot(4, 3), 1, value("a"), 0))).containsExactly(new Rejected(PROMISED));
        assertThat(cluster.replica(2).promised()).isEqualTo(PROMISED);
    }

    @Test
    void votes_at_two_ballots_in_one_loop_iteration_are_sent_in_separate_messages() {
        Driver driver = cluster.node(2).driver();
        driver.handle(new Input.Received(1, new Accept(PROMISED, 1, value("a"), 0)));
        driver.handle(new Input.Received(3, new Accept(new Ballot(6, 3), 2, value("b"), 0)));
        driver.endTurn();
        assertThat(cluster.network)
                .filteredOn(flight -> flight.message() instanceof Accepted)
                .extracting(Cluster.Flight::to, flight -> ((Accepted) flight.message()).ballot())
                .containsExactly(tuple(1, PROMISED), tuple(3, new Ballot(6, 3)));
    }

    @Test
    void would_store_predicts_whether_an_accept_is_written_to_disk() {
        answers(1, new Accept(PROMISED, 1, value("a"), 0));
        for (Accept accept : List.of(
                new Accept(PROMISED, 1, value("a"), 0),
                new Accept(new Ballot(4, 3), 2, value("below the promise"), 0),
                new Accept(PROMISED, 8, value("the last place"), 0),
                new Accept(PROMISED, 9, value("beyond the ring"), 0),
                new Accept(new Ballot(6, 3), 1, value("another leader's"), 0))) {
            int before = cluster.node(2).disk.size();
            boolean predicted = cluster.replica(2).wouldStore(accept);
            answers(accept.ballot().node(), accept);
            assertThat(cluster.node(2).disk.size() > before).as("%s", accept).isEqualTo(predicted);
        }
    }
}
