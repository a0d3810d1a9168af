package dev.multipaxos.testkit.sim;

import dev.multipaxos.testkit.sim.DataDirectory.Damage;
import dev.multipaxos.testkit.sim.DataDirectory.FileKind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** One run of {@link DamagedFilesTest}. The seed selects everything that the {@link Case} leaves open. */
final class DamageScenario {
    /** The time within which a running member must replace a file that has vanished or changed its size. */
    static final Duration REPAIR_TIME = Duration.ofSeconds(20);

    static final int COMMANDS_PER_SEGMENT = DamagedMember.SEGMENT_BYTES / NumberList.COMMAND_BYTES;
    static final int LARGE_BYTES = 70_000; // A host stores a snapshot of this size as a file.

    /** A cell of the matrix. */
    record Case(boolean isHost, boolean isEncrypted, FileKind file, Damage damage, boolean isRunning, boolean isOnAll)
            implements DamagedFilesTest.Case {

        @Override
        public void run(long seed) throws IOException {
            new DamageScenario(this, seed).run();
        }

        @Override
        public String toString() {
            return (isHost ? "hosts-" : "nodes-") + (isEncrypted ? "encrypted-" : "plain-") + file + "-" + damage
                    + (isRunning ? "-running" : "-stopped") + (isOnAll ? "-all" : "-one");
        }
    }

    private final Case what;
    private final SplittableRandom random;
    private final boolean hasUnverified;
    private final boolean isScrubbed;
    private final DamagedCluster cluster;
    private List<SimulatedDisk> backup = List.of();
    private boolean wasStoppedOrderly;
    private boolean canPutBack;

    DamageScenario(Case what, long seed) {
        this.what = what;
        this.random = new SplittableRandom(seed * 31 + what.toString().hashCode());
        this.hasUnverified = random.nextBoolean() || what.file() == FileKind.UNVERIFIED_SNAPSHOT;
        this.isScrubbed = random.nextBoolean();
        boolean isLarge = random.nextBoolean() || what.file() == FileKind.VERIFIED_SNAPSHOT;
        this.cluster = new DamagedCluster(new DamagedMember.Setup(
                what.isHost(),
                DamagedMember.Layout.FULL,
                what.isEncrypted(),
                isLarge ? LARGE_BYTES : 0,
                new AddressNetwork(Duration.ZERO),
                random.split()));
        cluster.note("unverified snapshot: " + hasUnverified + ", scrubbed: " + isScrubbed + ", large: " + isLarge);
    }

    // ---- the rule

    /** {@return whether the member can notice the damage while it still has everything in memory} */
    private boolean isNoticedInTime() {
        boolean keepsSize = what.damage() == Damage.ZERO_PAGE || what.damage() == Damage.ROLL_BACK;
        return what.isRunning() && (!keepsSize || isScrubbed);
    }

    /** {@return whether a damaged member can still tell what it has promised, and its votes in undecided slots} */
    private boolean votesSurvive() {
        return isNoticedInTime()
                || what.damage() == Damage.DUPLICATE
                || switch (what.file()) {
                    case ACTIVE_SEGMENT -> false;
                    // Later batches repeat a node's promise. An idle group of a host writes no later batch.
                    case SEALED_SEGMENT -> !what.isHost();
                    // These files say which segments and which member to expect. They hold their content twice, and
                    // an orderly stop copies them.
                    case MANIFEST, IDENTITY -> what.damage() == Damage.ZERO_PAGE || wasStoppedOrderly;
                    default -> true;
                };
    }

    /** {@return whether some member still has every acknowledged command} */
    private boolean stateSurvives() {
        return !what.isOnAll()
                || isNoticedInTime()
                || what.damage() == Damage.DUPLICATE
                || switch (what.file()) {
                    case ACTIVE_SEGMENT, SEALED_SEGMENT -> false;
                    case VERIFIED_SNAPSHOT -> hasUnverified && !what.isHost(); // Hosts have no unverified ones.
                    default -> true;
                };
    }

    // ---- the run

    void run() throws IOException {
        createHistory();
        List<DamagedMember> all = List.copyOf(cluster.members);
        int first = random.nextInt(3);
        DamagedMember victim = all.get(first);
        List<DamagedMember> victims = what.isOnAll() ? all : List.of(victim);
        if (what.isRunning()) {
            damageRunning(victims);
        } else if (what.isOnAll() || random.nextBoolean()) {
            damageStopped(victims);
        } else {
            damageLastWitness(victim, all.get((first + 1) % 3), all.get((first + 2) % 3));
        }
        expectHealing("the damage");
        canPutBack = false;

        cluster.replace(cluster.members.get((first + 1) % 3));
        expectHealing("a new member has joined");
        for (int i = 0; i < 3; i++) {
            restart(List.of(cluster.members.get(i)));
            expectHealing("the restart of one member");
        }
        restart(cluster.members);
        expectHealing("the restart of all members");
    }

    /** Runs the cluster until each directory has every kind of file, and earlier versions of them. */
    private void createHistory() throws IOException {
        write(3 * COMMANDS_PER_SEGMENT);
        cluster.snapshot();
        write(3 * COMMANDS_PER_SEGMENT + random.nextInt(COMMANDS_PER_SEGMENT));
        cluster.snapshot();
        restart(cluster.members); // This verifies the snapshots.
        cluster.check(cluster.heals(), "the cluster does not restart without damage");
        write(COMMANDS_PER_SEGMENT + random.nextInt(COMMANDS_PER_SEGMENT));
        if (hasUnverified) {
            cluster.snapshot();
        }
        write(1 + random.nextInt(COMMANDS_PER_SEGMENT));
        for (int left = 4 * COMMANDS_PER_SEGMENT; left > 0 && !allHaveTheFile(); left--) {
            write(1);
        }
        backup = List.of(cluster.members.get(0).directory.disk.copy());
    }

    private boolean allHaveTheFile() throws IOException {
        for (DamagedMember member : cluster.members) {
            if (member.directory.filesOf(what.file()).isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private void write(int commands) throws IOException {
        boolean needsVersions = what.damage() == Damage.ROLL_BACK || what.damage() == Damage.DUPLICATE;
        for (int left = commands; left > 0; left--) {
            for (DamagedMember member : cluster.members) {
                if (needsVersions && left % 8 == 1) {
                    member.directory.remember();
                }
            }
            cluster.check(cluster.write(cluster.members.get(0)), "a command fails without damage");
        }
    }

    private void restart(List<DamagedMember> members) throws IOException {
        boolean isOrderly = random.nextBoolean();
        cluster.note((isOrderly ? "restart " : "kill and start ")
                + members.stream().map(member -> member.address).toList());
        for (DamagedMember member : members) {
            member.stop(isOrderly);
            member.directory.remember();
        }
        cluster.pass(Duration.ofMillis(100));
        members.forEach(DamagedMember::start);
    }

    private void damage(List<DamagedMember> victims) throws IOException {
        for (DamagedMember member : victims) {
            cluster.note(member.address + ": " + member.directory.damage(what.file(), what.damage(), random));
        }
    }

    private void damageRunning(List<DamagedMember> victims) throws IOException {
        damage(victims);
        if (isScrubbed || random.nextBoolean()) { // The scrubber reads only sealed segments.
            cluster.note("a segment is written");
            for (int i = 0; i < COMMANDS_PER_SEGMENT; i++) {
                cluster.write(cluster.members.get(i % 3));
            }
        }
        if (isScrubbed) {
            cluster.members.forEach(DamagedMember::scrub);
        }
        cluster.pass(REPAIR_TIME);
        cluster.checkRepaired();
        if (random.nextBoolean() && cluster.failed().isEmpty()) {
            restart(cluster.members); // The repair must have reached the disks without any further cause.
        }
    }

    private void damageStopped(List<DamagedMember> victims) throws IOException {
        wasStoppedOrderly = switch (what.file()) {
            // After a crash, a journal that has lost its end looks like one whose last writes never happened.
            case ACTIVE_SEGMENT -> true;
            case CLOSED -> true;
            case SPARE_SEGMENT -> false; // An orderly stop deletes the spare segments.
            default -> random.nextBoolean();
        };
        cluster.note(wasStoppedOrderly ? "an orderly stop" : "a kill");
        victims.forEach(member -> member.stop(wasStoppedOrderly));
        damage(victims);
        canPutBack = true;
        cluster.pass(Duration.ofMillis(100));
        victims.forEach(DamagedMember::start);
    }

    /** Damages the only running member that has voted for the last commands. */
    private void damageLastWitness(DamagedMember victim, DamagedMember absent, DamagedMember lagging)
            throws IOException {
        cluster.note(lagging.address + " misses commands, and then " + absent.address + " is down");
        lagging.stop(true);
        for (int left = 3; left > 0 || victim.directory.filesOf(what.file()).isEmpty(); left--) {
            cluster.check(cluster.write(victim), "a command fails without damage");
        }
        absent.stop(true);
        damageStopped(List.of(victim));
        lagging.start();
        cluster.write(lagging);
        absent.start();
    }

    /** Checks the rule, and follows the advice of the members that have stopped. */
    private void expectHealing(String after) throws IOException {
        for (int attempt = 0; !cluster.heals(!stateSurvives()); attempt++) {
            cluster.check(!votesSurvive() || !stateSurvives(), "the cluster does not heal by itself after " + after);
            cluster.check(attempt < 3, "the advice does not help after " + after);
            List<DamagedMember> failed = cluster.failed();
            if (failed.size() == 1 && (stateSurvives() || othersServe())) {
                cluster.check(
                        failed.get(0).says("replace", "call retire("),
                        "a member stops without the advice to replace it");
                cluster.replace(failed.get(0));
            } else {
                recover();
            }
        }
    }

    private boolean othersServe() {
        return cluster.members.stream().filter(cluster::write).count() == 2;
    }

    private void recover() throws IOException {
        cluster.check(what.isOnAll(), "the damage of one member has stopped the cluster");
        cluster.check(
                cluster.members.stream().anyMatch(member -> member.says("restore a backup", "recover")),
                "the cluster cannot serve, and no member says what to do");
        cluster.members.forEach(member -> cluster.note("stop " + member.report()));
        cluster.members.forEach(member -> member.stop(false));
        List<SimulatedDisk> disks =
                cluster.members.stream().map(member -> member.directory.disk).toList();
        if (cluster.recover(disks, !stateSurvives())) {
            return;
        }
        cluster.check(
                !what.file().name().endsWith("SEGMENT") || what.isHost(),
                "recover refuses all directories, although they have a snapshot");
        if (canPutBack) {
            cluster.note("put the files back");
            for (DamagedMember member : cluster.members) {
                member.directory.putBack();
                member.start();
            }
        } else {
            cluster.check(cluster.recover(backup, true), "the backup is refused");
        }
    }
}
