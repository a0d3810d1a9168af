package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.sim.DamagedMember.Layout;
import dev.multipaxos.testkit.sim.DataDirectory.Damage;
import dev.multipaxos.testkit.sim.DataDirectory.FileKind;
import dev.multipaxos.testkit.sim.MoveScenario.Moment;
import dev.multipaxos.testkit.sim.MoveScenario.Move;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Damages each kind of file in each way, on a running or stopped member, on one member or on all, with and without
 * encryption, on nodes and on hosts. The members run the real storage in simulated time.
 * {@link MoveScenario} also moves files and replaces directories, in clusters with a witness and with stores.
 *
 * <p>If the promises and votes that safety needs survive, and the state exists on any member, the cluster must heal
 * without an operator. Otherwise a member may stop, and the test follows its advice. In both cases a new member then
 * joins, and every member restarts. No member may ever serve without an acknowledged command, unless a recovery has
 * reported that loss.
 *
 * <p>{@code -Dfiles.first=S} and {@code -Dfiles.seeds=N} select the seeds. {@code -Dfiles.cases=REGEX} selects cases by
 * the names that a failure prints, and {@code -Dfiles.sample=N} selects N of them at random.
 */
class DamagedFilesTest {
    private static final long FIRST_SEED = Long.getLong("files.first", 1);
    private static final int SEEDS = Integer.getInteger("files.seeds", 1);
    private static final int SAMPLE_SIZE = 30;

    /** A cell of a matrix. Its {@code toString} is its name. */
    interface Case {
        void run(long seed) throws IOException;
    }

    @Test
    void only_the_directory_in_which_a_member_went_on_can_start() {
        run(List.of(new MoveScenario.Case(false, Layout.WITNESS, Move.AWAY, Moment.SEGMENT_FILLS, true)));
    }

    @Test
    void members_replace_files_that_were_deleted() {
        run(List.of(
                new DamageScenario.Case(false, false, FileKind.COVERED_SEGMENT, Damage.DELETE, true, true),
                new DamageScenario.Case(false, false, FileKind.VERIFIED_SNAPSHOT, Damage.DELETE, false, false)));
    }

    @Test
    @Tag("slow")
    void a_sample_of_the_cases_heals_or_gives_advice_that_works() {
        run(sample(SAMPLE_SIZE));
    }

    @Test
    @Tag("extended")
    @Tag("search")
    void every_case_heals_or_gives_advice_that_works() {
        run(sample(Integer.getInteger("files.sample", Integer.MAX_VALUE)));
    }

    private static List<Case> sample(int size) {
        List<Case> cases = matrix();
        Collections.shuffle(cases, new Random(FIRST_SEED));
        return cases.subList(0, Math.min(size, cases.size()));
    }

    private static List<Case> matrix() {
        Pattern selected = Pattern.compile(System.getProperty("files.cases", ""));
        List<Case> cases = new ArrayList<>(damages());
        cases.addAll(moves());
        cases.removeIf(one -> !selected.matcher(one.toString()).find());
        return cases;
    }

    private static List<MoveScenario.Case> moves() {
        List<MoveScenario.Case> cases = new ArrayList<>();
        for (Layout layout : Layout.values()) {
            for (Move move : Move.values()) {
                for (Moment moment : Moment.values()) {
                    for (int bits = 0; bits < 4; bits++) {
                        cases.add(new MoveScenario.Case((bits & 2) > 0, layout, move, moment, (bits & 1) > 0));
                    }
                }
            }
        }
        cases.removeIf(one -> one.move() == Move.SNAPSHOTS_AWAY && one.moment() == Moment.CRASH_IN_MARK);
        return cases;
    }

    private static List<DamageScenario.Case> damages() {
        List<DamageScenario.Case> cases = new ArrayList<>();
        for (FileKind file : FileKind.values()) {
            for (Damage damage : Damage.values()) {
                for (int bits = 0; bits < 16; bits++) {
                    cases.add(new DamageScenario.Case(
                            (bits & 8) > 0, (bits & 4) > 0, file, damage, (bits & 2) > 0, (bits & 1) > 0));
                }
            }
        }
        // A host verifies each snapshot as soon as it has written it.
        cases.removeIf(one -> one.isHost() && one.file() == FileKind.UNVERIFIED_SNAPSHOT);
        cases.removeIf(one -> one.isRunning() && one.file() == FileKind.CLOSED);
        return cases;
    }

    private static void run(List<Case> cases) {
        List<String> failures = new ArrayList<>();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            for (Case one : cases) {
                try {
                    one.run(seed);
                } catch (IOException | RuntimeException | AssertionError e) {
                    failures.add("-Dfiles.first=" + seed + " -Dfiles.cases=" + one + ": " + e);
                }
            }
        }
        assertThat(cases).isNotEmpty();
        assertThat(failures)
                .withFailMessage(() -> failures.size() + " of " + SEEDS * cases.size() + " runs failed:\n\n"
                        + String.join("\n\n", failures))
                .isEmpty();
    }
}
