package com.example.boxoffice;

import com.example.boxoffice.Request.Action;
import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Workload;
import java.util.SplittableRandom;

class BoxOfficeTest {

    @ClusterTest
    void all_members_sell_the_same_tickets(ClusterSimulation cluster) {
        cluster.run(new Bookings());
    }

    /** Two guests compete for the same four seats. */
    static class Bookings implements Workload<Request, String> {

        @Override
        public StateMachine<Request, String> stateMachine() {
            return new BoxOffice();
        }

        @Override
        public Codec<Request> commands() {
            return Request.CODEC;
        }

        @Override
        public Codec<String> answers() {
            return Codec.utf8();
        }

        @Override
        public Request command(SplittableRandom random) {
            return new Request(
                    random.nextBoolean() ? Action.BOOK : Action.CANCEL,
                    "A" + random.nextInt(4),
                    random.nextBoolean() ? "ann" : "bob");
        }
    }
}
