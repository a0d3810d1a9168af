package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms;
import org.junit.jupiter.api.Test;

/** Tests when a member sends a client's watch away, so that the client moves it to another member. */
class WatchHandoverTest {
    private static final int BYTES = 20;

    /** Watches the number of commands at one member, as the Netty client does, until the member refuses. */
    private static final class Watcher {
        private static final long CONNECTION = 1;

        private final ResourceCluster cluster;
        private final ResourceProcess member;
        private int group; // on a host, the id of the group
        private long queries;
        private long known = Digest.NOTHING;
        private int results;
        private boolean isRefused;

        Watcher(ResourceCluster cluster, int id) {
            this.cluster = cluster;
            this.member = cluster.node(id);
            member.transport().connectClient(CONNECTION, this::onFrame);
            if (member instanceof ResourceHost) {
                send(new ClientMessage.Locate(1, "0"));
            } else {
                ask();
            }
            cluster.await("the watch has a result", () -> results > 0);
            cluster.pass(500 * MILLI);
        }

        private void ask() {
            send(new ClientMessage.Query(++queries, new ReadTerms(ReadTerms.Guarantee.QUORUM), known, Bytes.EMPTY));
        }

        private void send(ClientMessage message) {
            Bytes head = ClientCodec.head(message);
            Bytes body = ClientCodec.body(message);
            Bytes frame = SimulatedTransport.frame(group == 0 ? head : ClientCodec.routedHead(group, head, body), body);
            cluster.network().sendFromClient(member, CONNECTION, frame);
        }

        private void onFrame(Bytes frame) {
            ClientMessage message;
            try {
                message = ClientCodec.decode(frame);
            } catch (WireException e) {
                throw new AssertionError(e);
            }
            if (message instanceof ClientMessage.Routed routed) {
                onFrame(routed.frame());
            } else if (message instanceof ClientMessage.Located located) {
                group = located.group();
                ask();
            } else if (message instanceof ClientMessage.NotLeader refusal) {
                isRefused |= refusal.id() == queries;
            } else if (message instanceof ClientMessage.QueryResult result && result.id() == queries) {
                if (result.status() == Status.OK) {
                    known = Digest.of(result.payload());
                    results++;
                }
                ask();
            }
        }

        boolean isRefusedWithin(long micros) {
            return cluster.passUntil(micros, () -> isRefused);
        }
    }

    /** Starts a cluster, and returns its leader or a follower. */
    private static int start(ResourceCluster cluster, boolean isLeader) {
        cluster.roundTrip(80 * MILLI);
        cluster.start();
        return isLeader ? cluster.leader() : cluster.others(cluster.leader()).get(0);
    }

    private static void checkPartition(ResourceCluster cluster, boolean isLeader) {
        int member = start(cluster, isLeader);
        Watcher watcher = new Watcher(cluster, member);

        cluster.network().isolate(member);

        assertThat(watcher.isRefusedWithin(3_500 * MILLI)).isTrue();
    }

    @Test
    void a_partitioned_follower_refuses_a_watch() {
        EfficiencyTrial.run((trial, cluster) -> checkPartition(cluster, false));
    }

    @Test
    void a_partitioned_leader_refuses_a_watch() {
        EfficiencyTrial.run((trial, cluster) -> checkPartition(cluster, true));
    }

    private static void checkLag(ResourceCluster cluster, long applyMicros) {
        int member = start(cluster, false);
        Watcher watcher = new Watcher(cluster, member);

        cluster.node(member).applyMicros = applyMicros;
        new OpenLoopClient(cluster, cluster::leader, BYTES, 50);

        assertThat(watcher.isRefusedWithin(4_500 * MILLI)).isTrue();
    }

    @Test
    void a_member_that_falls_behind_refuses_a_watch() {
        EfficiencyTrial.run((trial, cluster) -> checkLag(cluster, 60 * MILLI));
    }

    @Test
    void a_member_whose_state_machine_hangs_refuses_a_watch() {
        EfficiencyTrial.run((trial, cluster) -> checkLag(cluster, ResourceProcess.FOREVER));
    }

    @Test
    void a_watch_stays_when_all_members_are_equally_slow_and_far() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(300 * MILLI);
            cluster.start();
            Watcher watcher =
                    new Watcher(cluster, cluster.others(cluster.leader()).get(0));

            cluster.applyCost(200 * MILLI);
            new OpenLoopClient(cluster, cluster::leader, BYTES, 4);

            assertThat(watcher.isRefusedWithin(15 * SECOND)).isFalse();
            assertThat(watcher.results).isGreaterThan(10);
        });
    }

    @Test
    void a_watch_stays_during_a_command_that_is_expensive_everywhere() {
        EfficiencyTrial.run((trial, cluster) -> {
            Watcher watcher = new Watcher(cluster, start(cluster, false));

            cluster.applyCost(4 * SECOND);
            cluster.propose(cluster.leader(), 0, BYTES);

            assertThat(watcher.isRefusedWithin(7 * SECOND)).isFalse();
            assertThat(watcher.results).isEqualTo(2);
        });
    }

    @Test
    void a_watch_stays_when_the_leader_fails() {
        EfficiencyTrial.run((trial, cluster) -> {
            Watcher watcher = new Watcher(cluster, start(cluster, false));
            cluster.pass(2 * SECOND);

            cluster.network().isolate(cluster.leader());

            assertThat(watcher.isRefusedWithin(7 * SECOND)).isFalse();
        });
    }
}
