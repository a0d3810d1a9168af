package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Workload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the durable state machine of {@code docs/guide/durable-state.md} fulfils its contract. */
@Timeout(120)
class VisitsTest {

    private static final int LIVES = 10;
    private static final int CUTS = 5;
    private static final int VISITS_MAX = 300;

    private final SplittableRandom random = new SplittableRandom(1);

    @TempDir
    private Path directory;

    private Path file;

    @BeforeEach
    void choose() {
        file = directory.resolve("visits");
    }

    @Test
    void every_visit_counts_once_although_crashes_lose_unsynced_writes() throws IOException {
        MemoryStorage disk = new MemoryStorage();
        long count = 0;
        int losses = 0;
        for (int life = 1; life <= LIVES; life++) {
            Visits visits = new Visits(file);
            try (visits;
                    PaxosNode<String, Long> node = PaxosNode.builder(visits, Codec.utf8(), Codec.int64())
                            .member(1, Membership.of("1=local:1"))
                            .storage(disk)
                            .transport(new LocalNetwork(1).transport(1))
                            .retention(Retention.defaults()
                                    .withSnapshotEveryBytes(2_000)
                                    .withKeepBytes(0))
                            .start()) {
                for (int left = random.nextInt(VISITS_MAX); left > 0; left--) {
                    assertThat(node.propose("/index").join()).isEqualTo(++count);
                }
            }
            losses += crash(visits.durableSlot()) ? 1 : 0;
        }
        assertThat(losses).as("crashes that lost data").isPositive();
    }

    /**
     * Simulates a crash that loses part of the unsynced data: the end of the file is truncated or zeroed. The method
     * tries a few random positions for the cut. If none of them falls within the unsynced data, the file is left
     * unchanged.
     *
     * @return whether data was lost
     */
    private boolean crash(long durableSlot) throws IOException {
        byte[] written = Files.readAllBytes(file);
        for (int attempt = 0; attempt < CUTS; attempt++) {
            int kept = random.nextInt(written.length + 1);
            byte[] left = Arrays.copyOf(Arrays.copyOf(written, kept), random.nextBoolean() ? kept : written.length);
            if (slot(left) >= durableSlot) {
                Files.write(file, left);
                return kept < written.length;
            }
        }
        return false;
    }

    /** {@return the slot that {@code open} finds in a file with this content} */
    private long slot(byte[] content) throws IOException {
        Path copy = Files.write(directory.resolve("copy"), content);
        try (Visits visits = new Visits(copy)) {
            return visits.open(entry -> {});
        }
    }

    /** A workload that visits three pages. */
    private static class Visitors implements Workload<String, Long> {

        @Override
        public StateMachine<String, Long> stateMachine(Place place) {
            return new Visits(place.directory().resolve("visits"));
        }

        @Override
        public StateMachine<String, Long> stateMachine() {
            throw new UnsupportedOperationException("this state machine needs a Place");
        }

        @Override
        public Codec<String> commands() {
            return Codec.utf8();
        }

        @Override
        public Codec<Long> answers() {
            return Codec.int64();
        }

        @Override
        public String command(SplittableRandom random) {
            return "/" + random.nextInt(3);
        }

        @Override
        public boolean snapshotsAreCanonical() {
            return true;
        }
    }

    @ClusterTest(seeds = 4)
    void visits_are_counted_once_on_every_member(ClusterSimulation cluster) {
        cluster.run(new Visitors());
    }

    @ClusterTest(seeds = 4)
    void visits_survive_power_failures(ClusterSimulation cluster) {
        cluster.faults(Fault.KILL, Fault.POWER_LOSS, Fault.POWER_LOSS_OF_ALL, Fault.POWER_LOSS_AT_START);
        cluster.run(new Visitors());
    }

    @Test
    void installing_a_snapshot_replaces_the_state_and_the_library_entries() throws IOException {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        try (Visits other = new Visits(directory.resolve("other"))) {
            other.open(entry -> {});
            other.apply(null, "/new");
            other.snapshot().writeTo(snapshot);
        }
        Entry old = new Entry(Bytes.utf8("old"), Bytes.utf8("session"));
        Entry sent = new Entry(Bytes.utf8("sent"), Bytes.utf8("session"));
        try (Visits visits = new Visits(file)) {
            visits.open(entry -> {});
            visits.apply(null, "/old");
            visits.executed(1, List.of(old));
            visits.install(7, List.of(sent), new ByteArrayInputStream(snapshot.toByteArray()));
            assertThat(visits.durableSlot()).isEqualTo(7);
        }
        try (Visits visits = new Visits(file)) {
            List<Entry> entries = new ArrayList<>();
            assertThat(visits.open(entries::add)).isEqualTo(7);
            assertThat(entries).containsExactly(sent);
            assertThat(visits.apply(null, "/new")).isEqualTo(2);
            assertThat(visits.apply(null, "/old")).isEqualTo(1);
        }
    }
}
