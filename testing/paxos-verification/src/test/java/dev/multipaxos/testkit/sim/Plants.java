package dev.multipaxos.testkit.sim;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Lists all planted (deliberate) bugs. Some are injected between the components of a node, and the others are mutations
 * of the source code.
 */
final class Plants {

    private static final List<Plant> ALL = Stream.of(
                    List.of(PlantedBug.values()),
                    CoreMutants.promisesAndVotes(),
                    CoreMutants.proposing(),
                    CoreMutants.learning(),
                    CoreMutants.standingStill(),
                    CoreMutants.rarelyNeeded(),
                    OuterMutants.gate(),
                    OuterMutants.codecs(),
                    OuterMutants.journal(),
                    OuterMutants.damage(),
                    RuntimeMutants.loop(),
                    RuntimeMutants.sessions(),
                    RuntimeMutants.calls(),
                    SnapshotMutants.taking(),
                    SnapshotMutants.trimming(),
                    SnapshotMutants.installing(),
                    DamageMutants.unknown(),
                    DamageMutants.rebuilding(),
                    DamageMutants.room(),
                    DamageMutants.identity(),
                    ForeignStateMutants.all(),
                    TermMutants.all(),
                    LeaseMutants.all(),
                    ReadMutants.all(),
                    LevelMutants.all(),
                    EventMutants.all(),
                    CopyMutants.all(),
                    ReplayMutants.all(),
                    AssuranceMutants.all(),
                    MemberMutants.deciding(),
                    MemberMutants.storages(),
                    MemberMutants.takeover(),
                    MemberMutants.reads(),
                    MemberMutants.left(),
                    MemberMutants.handshakes(),
                    MemberMutants.restarts(),
                    MemberMutants.changeRequests(),
                    LeakMutants.all(),
                    NettyMutants.all(),
                    EnduranceMutants.all(),
                    FlowMutants.links(),
                    FlowMutants.fitness(),
                    FlowMutants.overload(),
                    FlowMutants.relays(),
                    HostMutants.catalog(),
                    HostMutants.rest(),
                    HostMutants.sharing(),
                    SlotPathMutants.all(),
                    HostMutants.journal(),
                    PlacementMutants.all(),
                    PermissionMutants.all(),
                    BackupMutants.all(),
                    StoreMutants.all(),
                    RangeMutants.commits(),
                    RangeMutants.reads(),
                    RangeMutants.transfers(),
                    PendingMutants.all())
            .<Plant>flatMap(List::stream)
            .toList();

    private Plants() {}

    /** {@return the bugs that must be detected} */
    static List<Plant> caught() {
        return ALL.stream().filter(plant -> plant.pending().isEmpty()).toList();
    }

    /** {@return the bugs that cannot be detected yet} */
    static List<Plant> pending() {
        return ALL.stream().filter(plant -> !plant.pending().isEmpty()).toList();
    }

    /** {@return all mutations of the source code, including those that cannot be detected yet} */
    static Stream<Mutant> mutants() {
        return ALL.stream().filter(Mutant.class::isInstance).map(Mutant.class::cast);
    }

    /**
     * Finds a bug by name.
     *
     * @param name the name, in upper or lower case
     * @return the bug
     */
    static Plant named(String name) {
        return ALL.stream()
                .filter(plant -> plant.name().equals(name.toUpperCase(Locale.ROOT)))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no planted bug is named " + name));
    }
}
