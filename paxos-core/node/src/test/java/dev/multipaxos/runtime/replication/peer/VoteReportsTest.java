package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.runtime.replication.peer.VoteReports.Electorate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Member 1 was elected by the former members. The new ones need all three promises, but only one vote. */
class VoteReportsTest {
    private static final Configuration MEMBERS = new Configuration(new Quorums(3, 3, 1), 1, 2, 3);

    private final Map<Integer, LinkState> links = new HashMap<>();
    private final VoteReports reports = new VoteReports(links);

    private void connect(int peer) {
        LinkState link = new LinkState(100_000_000, 1_000_000_000, 0);
        link.onConnected(probe -> {}, 0);
        links.put(peer, link);
    }

    private String obstacle(boolean isChanging) {
        return reports.commitObstacle(1, 1, 1, new Electorate(MEMBERS, isChanging, any -> true), member -> member);
    }

    @Test
    void a_leader_needs_the_quorum_of_phase_1_only_during_a_membership_change() {
        connect(2);
        assertThat(obstacle(false)).isEmpty();
        assertThat(obstacle(true)).contains("lacks a quorum, because members [3]");

        connect(3);
        assertThat(obstacle(true)).isEmpty();
    }

    @Test
    void the_leader_tells_its_followers_whom_it_reaches_only_during_the_change() {
        connect(2);
        Register changing = new Register(9, Configuration.majority(1, 2), MEMBERS, SlotRanges.of(1, 3), List.of());

        assertThat(reports.report(1, false, changing).voters()).containsExactly(1, 2);
        assertThat(reports.report(1, false, Register.founded(MEMBERS)).voters()).isEmpty();
    }
}
