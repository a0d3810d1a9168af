package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Plants a bug for each of the simulator's checks that concern replays, and expects that check to fail. */
@Tag("extended")
class ReplayInvariantsTest {

    private static final Mutant FORMATS_MIXED_IN_REPLAY =
            bug("cluster/startup/ReplayCheck", "stored.format() == begin.format() && ", "");
    private static final Mutant DIGESTS_ALL_DIFFER =
            bug("state/execution/DigestAccumulator", "resultsDigest + slot + hash", "resultsDigest + hashCode()");
    private static final Mutant JAVA_VERSION_IGNORED = bug("group/GroupOpener", "wiring.javaVersion()", "25");
    private static final Mutant EARLIER_SLOTS_DROPPED = bug("state/execution/RunningChecksum", "hash += ", "hash = ");
    private static final Mutant SNAPSHOT_WITH_EMPTY_SUM = bug(
            "state/execution/RunningChecksum",
            "at(slot).appendTo(",
            "new ResponseChecksum(format, run, build, from, slot, 0).appendTo(");
    private static final Mutant CHECKSUM_READ_LATE = bug(
            "replication/journal/JournalWriter",
            "takeIfNew(checksum), promised)",
            "takeIfNew(responses.get()), promised)");
    private static final Mutant LAST_CHECKSUM_OMITTED =
            bug("replication/journal/StorageShutdown", "writer.finishResponses()", "false");
    private static final Mutant LOG_FROM_FIRST_SLOT =
            bug("group/PeerMessageDispatcher", "parts.snapshot().snapshots.hasVerified()", "false");

    private static Mutant bug(String type, String original, String replacement) {
        return Mutant.runtime(type, type + ": " + original, "", original, replacement);
    }

    static List<Arguments> checks() {
        return List.of(
                arguments("nodes", "replay: ", FORMATS_MIXED_IN_REPLAY),
                arguments("hosts", "replay: ", FORMATS_MIXED_IN_REPLAY),
                arguments("hostsForMinutes", "copies: ", DIGESTS_ALL_DIFFER),
                arguments("nodes", "checksums: .* no member has started with that format", JAVA_VERSION_IGNORED),
                arguments("nodes", "checksums: ", EARLIER_SLOTS_DROPPED),
                arguments("hosts", "checksums: ", EARLIER_SLOTS_DROPPED),
                arguments("nodes", "checksums: .* to its snapshot", SNAPSHOT_WITH_EMPTY_SUM),
                arguments("hosts", "checksums: .* to its snapshot", SNAPSHOT_WITH_EMPTY_SUM),
                arguments("nodes", "checksums are chosen: ", CHECKSUM_READ_LATE),
                arguments("hosts", "checksums are chosen: ", CHECKSUM_READ_LATE),
                arguments("nodes", "checksums after a close: ", LAST_CHECKSUM_OMITTED),
                arguments("hosts", "checksums after a close: ", LAST_CHECKSUM_OMITTED),
                arguments("nodes", "first slot: ", LOG_FROM_FIRST_SLOT),
                arguments("hosts", "first slot: ", LOG_FROM_FIRST_SLOT));
    }

    @ParameterizedTest
    @MethodSource("checks")
    void each_check_catches_its_planted_bug(String search, String check, Mutant bug) {
        assertThat(bug.foundBy("testkit.sim.ReplayInvariantsTest." + search)
                        .plant(0)
                        .apply(0))
                .containsPattern("event=\\d+: " + check);
    }

    // ---- the searches, which run in the class loader of a planted bug, and end at the first violation

    void nodes() {
        search("force=ROLLING_RESTART", 5_000, 100);
    }

    void hosts() {
        search("groups=2..4,force=ROLLING_RESTART", 4_000, 15);
    }

    /** The members of a hosted group compare their replicas only every one to two minutes. */
    void hostsForMinutes() {
        search("groups=1,faults=none", 250_000, 3);
    }

    private static void search(String config, long events, int seeds) {
        LongStream.iterate(1_000_001, seed -> seed + 1)
                .filter(Swarm::variesResponses)
                .limit(seeds)
                .forEach(seed -> new Simulation(seed, SimulationConfig.parse(config)).run(events));
    }
}
