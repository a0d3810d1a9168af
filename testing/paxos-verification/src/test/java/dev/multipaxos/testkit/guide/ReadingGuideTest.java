package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateReader;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/reading.md}. */
class ReadingGuideTest {

    private final LocalNetwork network = new LocalNetwork(1);

    private PaxosNode<Lockers.Take, String> start(int id) {
        return PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .member(id, Membership.of("1=lockers-1:1", "2=lockers-2:2"))
                .storage(new MemoryStorage())
                .transport(network.transport(id))
                .start();
    }

    @Test
    @Timeout(60)
    void linearizable_bounded_staleness_and_bookmark_reads_see_earlier_writes() {
        try (PaxosNode<Lockers.Take, String> node = start(1);
                PaxosNode<Lockers.Take, String> another = start(2)) {
            node.propose(new Lockers.Take(7, "ann", 60)).join();
            StateReader<Lockers> lockers = node.reader(Lockers.class);
            int now = lockers.read(Consistency.LINEARIZABLE, state -> state.everTaken())
                    .join();
            int lately = lockers.read(Freshness.within(Duration.ofSeconds(1)), state -> state.everTaken())
                    .join();
            assertThat(now).isEqualTo(1);
            assertThat(lately).isEqualTo(1);

            Bookmark seen = new Bookmark();
            node.propose(new Lockers.Take(8, "bob", 60), seen).join();
            int own = another.reader(Lockers.class)
                    .read(Freshness.after(seen), state -> state.everTaken())
                    .join();
            assertThat(own).isEqualTo(2);
        }
    }
}
