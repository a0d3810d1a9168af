package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.DamageScenario.COMMANDS_PER_SEGMENT;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.testkit.sim.DamagedMember.Layout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * One run of {@link DamagedFilesTest} in which files leave the path of a running member. Nothing is deleted, so no
 * acknowledged command may be lost, not even in a recovery. The seed selects everything that the case leaves open.
 */
final class MoveScenario {

    private static final String WROTE_ELSEWHERE = "wrote its data to another directory";

    /** What happens under the running member, and from which files it is started afterwards. */
    enum Move {
        /** The member starts without the segments, as if they had been deleted. */
        SEGMENTS_AWAY,
        /** The same for the snapshots. */
        SNAPSHOTS_AWAY,
        /** All files are moved away, and the member starts from them. */
        AWAY,
        /** They are moved back over the new files, while the member runs or after it has stopped. */
        AWAY_AND_BACK,
        /** The volume is unmounted, and mounted again while the member runs. It starts with or without the volume. */
        EMPTY_DIRECTORY,
        /** An earlier copy takes the directory's place. The member starts from either. */
        EARLIER_COPY
    }

    enum Moment {
        /** No command follows until the member has repaired itself. */
        IDLE,
        /** The next command needs a new segment. */
        SEGMENT_FILLS,
        /** Votes for a command that is not chosen yet are among the lost records. */
        IN_FLIGHT,
        /** The power fails while the member marks the segment that it leaves, or just afterwards. */
        CRASH_IN_MARK
    }

    /** A cell of the matrix. If only one member is affected, it is the last one, which may be a witness. */
    record Case(boolean isHost, Layout layout, Move move, Moment moment, boolean isOnAll)
            implements DamagedFilesTest.Case {

        @Override
        public void run(long seed) throws IOException {
            new MoveScenario(this, seed).run();
        }

        @Override
        public String toString() {
            return (isHost ? "hosts-" : "nodes-") + "moved-" + layout + "-" + move + "-" + moment
                    + (isOnAll ? "-all" : "-one");
        }
    }

    private interface Action {
        void on(DataDirectory directory) throws IOException;
    }

    private final Case what;
    private final SplittableRandom random;
    private final DamagedCluster cluster;
    private final List<DamagedMember> victims;

    /** Whether each member has left a directory from which it must be able to start. */
    private boolean hasWholeDirectory = true;

    private MoveScenario(Case what, long seed) {
        this.what = what;
        this.random = new SplittableRandom(seed * 31 + what.toString().hashCode());
        boolean isLarge = random.nextBoolean() || what.move() == Move.SNAPSHOTS_AWAY;
        this.cluster = new DamagedCluster(new DamagedMember.Setup(
                what.isHost(),
                what.layout(),
                random.nextBoolean(),
                isLarge ? DamageScenario.LARGE_BYTES : 0,
                new AddressNetwork(Duration.ZERO),
                random.split()));
        this.victims = List.copyOf(cluster.members.subList(what.isOnAll() ? 0 : 2, 3));
    }

    private void run() throws IOException {
        createHistory();
        switch (what.move()) {
            case SEGMENTS_AWAY -> each("move the segments away", directory -> directory.moveAway(".log"));
            case SNAPSHOTS_AWAY -> each("move the snapshots away", directory -> directory.moveAway(".snap"));
            default -> each("replace the directory", DataDirectory::swap);
        }
        if (what.moment() == Moment.CRASH_IN_MARK) {
            crash();
        } else {
            goOn();
        }
        startAndFollowAdvice();
        cluster.pass(DamageScenario.REPAIR_TIME);
        cluster.checkRepaired();
        stopAll(false);
        cluster.members.forEach(DamagedMember::start);
        cluster.check(cluster.heals(), "the cluster does not survive another restart");
    }

    private void createHistory() throws IOException {
        boolean isAged = random.nextBoolean() || what.move() == Move.SNAPSHOTS_AWAY;
        write(isAged ? 7 * COMMANDS_PER_SEGMENT : 1);
        cluster.snapshot();
        cluster.pass(Duration.ofSeconds(5));
        if (what.move() == Move.EARLIER_COPY) {
            each("take a copy", directory -> directory.elsewhere.become(directory.disk));
        }
        write(random.nextBoolean() ? 0 : random.nextInt(2 * COMMANDS_PER_SEGMENT));
        while (what.moment() == Moment.SEGMENT_FILLS
                && victims.get(0).directory.roomBytes() > NumberList.COMMAND_BYTES + 400) {
            write(1);
        }
    }

    private void goOn() throws IOException {
        write(what.moment() == Moment.SEGMENT_FILLS ? 3 : 0);
        if (what.moment() == Moment.IN_FLIGHT) {
            cluster.passWithCommandInFlight();
        }
        awaitRepair();
        boolean movesBackLater = what.move() == Move.AWAY_AND_BACK && random.nextBoolean();
        if (what.move() == Move.EMPTY_DIRECTORY) {
            each("mount the volume again", DataDirectory::swap);
            awaitRepair();
        } else if (what.move() == Move.AWAY_AND_BACK && !movesBackLater) {
            each("move the files back", DataDirectory::moveBack);
            awaitRepair();
        }
        if (!what.isOnAll()) {
            cluster.note("the second member misses commands");
            cluster.members.get(1).stop(true);
        }
        write(3);
        boolean isOrderly = random.nextBoolean();
        stopAll(isOrderly);
        if (movesBackLater) {
            each("move the files back", DataDirectory::moveBack);
            hasWholeDirectory = isOrderly; // Otherwise the only current manifest is overwritten.
        } else {
            chooseDirectory();
        }
    }

    private void crash() throws IOException {
        each("schedule a power loss", directory -> directory.disk.losePowerAfterMark(random.nextInt(16)));
        cluster.write(cluster.members.get(0));
        cluster.pass(Duration.ofSeconds(3));
        cluster.check(cluster.failed().equals(victims), "a member has marked nothing");
        stopAll(false);
        each("lose unsynced data", directory -> {
            directory.disk.losePower(random);
            directory.elsewhere.losePower(random);
        });
        hasWholeDirectory = false;
        if (what.move() == Move.AWAY_AND_BACK) {
            each("move the files back", DataDirectory::moveBack);
        }
        chooseDirectory();
    }

    private void chooseDirectory() throws IOException {
        boolean isEither = what.move() == Move.EMPTY_DIRECTORY || what.move() == Move.EARLIER_COPY;
        if (what.move() == Move.AWAY || (isEither && random.nextBoolean())) {
            each("start from the other directory", DataDirectory::swap);
        }
    }

    private void startAndFollowAdvice() throws IOException {
        for (DamagedMember member : cluster.members) {
            member.start();
            if (member.says(WROTE_ELSEWHERE)
                    && !member.directory.elsewhere.list().isEmpty()) {
                cluster.note("use the other directory: " + member.report());
                member.directory.swap();
                member.start();
            }
            cluster.check(
                    !hasWholeDirectory || !(member.hasFailed() || member.has(NodeHealth.Reason.REBUILDING)),
                    "a member that has repaired itself lacks data");
        }
        if (cluster.heals(!hasWholeDirectory)) {
            return;
        }
        cluster.check(!hasWholeDirectory, "the cluster does not heal by itself");
        if (what.isOnAll() && cluster.failed().isEmpty()) {
            cluster.check(
                    cluster.members.stream().anyMatch(member -> member.says("put the files back")),
                    "the cluster cannot serve, and no member says what to do");
            stopAll(true);
            each("put the files back", DataDirectory::moveBack);
            cluster.members.forEach(DamagedMember::start);
        } else if (what.isOnAll()) {
            recover();
        } else {
            cluster.check(victims.get(0).says("replace"), "a member stops without the advice to replace it");
            cluster.replace(victims.get(0));
        }
        cluster.check(cluster.heals(), "the advice does not help");
    }

    /** Follows the guide for members of which neither directory starts: joins the two, and recovers the cluster. */
    private void recover() throws IOException {
        cluster.check(
                cluster.members.stream().anyMatch(member -> member.says("paxos recover")),
                "the cluster cannot serve, and no member says what to do");
        cluster.members.forEach(member -> cluster.note("stop " + member.report()));
        stopAll(false);
        each("copy the original files over the new ones", directory -> {
            if (directory.isOriginalAtPath()) {
                directory.swap();
            }
            directory.moveBack();
        });
        cluster.check(
                cluster.recover(
                        victims.stream().map(member -> member.directory.disk).toList(), false),
                "the recovery refuses all directories");
    }

    private void awaitRepair() throws IOException {
        cluster.pass(DamageScenario.REPAIR_TIME);
        cluster.check(cluster.failed().isEmpty(), "a member has stopped");
        cluster.checkRepaired();
        if (!what.isOnAll() || !what.layout().hasWitness()) { // A leader keeps the log after a snapshot that it sends.
            each("verify the directory", DataDirectory::verify);
        }
    }

    private void write(int commands) {
        for (int left = commands; left > 0; left--) {
            cluster.check(cluster.write(cluster.members.get(0)), "a command fails");
        }
    }

    private void stopAll(boolean isOrderly) {
        cluster.note(isOrderly ? "stop all members" : "kill all members");
        cluster.members.forEach(member -> member.stop(isOrderly));
        cluster.pass(Duration.ofMillis(100));
    }

    private void each(String note, Action action) throws IOException {
        cluster.note(note);
        for (DamagedMember victim : victims) {
            action.on(victim.directory);
        }
    }
}
