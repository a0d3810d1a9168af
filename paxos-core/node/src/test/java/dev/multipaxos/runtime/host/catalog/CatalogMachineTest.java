package dev.multipaxos.runtime.host.catalog;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.Announce;
import dev.multipaxos.wire.catalog.CatalogCommand.Cancel;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;
import dev.multipaxos.wire.catalog.CatalogCommand.Create;
import dev.multipaxos.wire.catalog.CatalogCommand.Dropped;
import dev.multipaxos.wire.catalog.CatalogCommand.Ended;
import dev.multipaxos.wire.catalog.CatalogCommand.Move;
import dev.multipaxos.wire.catalog.CatalogCommand.Moved;
import dev.multipaxos.wire.catalog.CatalogCommand.Prefer;
import dev.multipaxos.wire.catalog.CatalogCommand.Remove;
import dev.multipaxos.wire.catalog.CatalogCommand.Repair;
import dev.multipaxos.wire.catalog.CatalogCommand.Resize;
import dev.multipaxos.wire.catalog.CatalogCommand.Retire;
import dev.multipaxos.wire.catalog.CatalogCommand.Spread;
import dev.multipaxos.wire.catalog.CatalogCommand.Upgrade;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.catalog.HostEntry.Role;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the catalog, which lists all groups and places their replicas on hosts. The tests cover format 2, which adds
 * zones, witnesses and resizing, and the upgrade to that format. A witness host votes but runs no state machines,
 * whereas a full host runs them.
 */
class CatalogMachineTest {

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private static final At AT = new At(1, Instant.EPOCH);

    private Catalog catalog = new Catalog();
    private CatalogMachine machine = new CatalogMachine(catalog);
    private final List<Integer> heard = new ArrayList<>();

    private CatalogResult apply(CatalogCommand command) {
        return machine.apply(AT, CatalogMachine.COMMANDS.decode(CatalogMachine.COMMANDS.encode(command)));
    }

    private int done(CatalogCommand command) {
        CatalogResult answer = apply(command);
        assertThat(answer.refusal()).isEmpty();
        return answer.number();
    }

    private static Announce announce(int id, String zone, Role role) {
        List<String> types = role == Role.WITNESS ? List.of() : List.of("t");
        return new Announce(new HostEntry(id, id, types, 100, false, zone, role));
    }

    /** Adds one host for each zone. An upper-case zone stands for a witness. */
    private void join(String... zones) {
        for (String zone : zones) {
            int id = catalog.hosts().size() + 1;
            boolean isWitness = zone.matches("[A-Z]");
            done(announce(id, zone.toLowerCase(Locale.ROOT), isWitness ? Role.WITNESS : Role.FULL));
            heard.add(id);
        }
    }

    private void bootstrap(String... zones) {
        done(new Upgrade(List.of(1)));
        join(zones);
    }

    private GroupEntry create(String name) {
        done(new Create("t", name, Math.min(3, catalog.hosts().size()), heard, true));
        return group(name);
    }

    private GroupEntry group(String name) {
        return requireNonNull(catalog.group(name));
    }

    private void finishMoves() {
        catalog.groups()
                .forEach(group -> done(new Moved(group.id(), group.change().number())));
        assertThat(catalog.moves()).isZero();
    }

    private Collection<String> problems() {
        return PlacementSurvey.of(catalog, heard).problems().values();
    }

    private void assertThreeZonesEach() {
        Zones zones = new Zones(catalog);
        assertThat(catalog.groups())
                .allSatisfy(group -> assertThat(group.hosts().stream().map(zones::of))
                        .hasSize(3)
                        .doesNotHaveDuplicates());
    }

    private byte[] snapshot() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        machine.snapshot().writeTo(out);
        return out.toByteArray();
    }

    // ---- placed groups

    private void place(String name, Integer... hosts) {
        done(new CatalogCommand.CreatePlaced("t", name, List.of(hosts), GroupEntry.Seed.NONE));
    }

    @Test
    void a_placed_group_stays_in_one_zone_which_is_reported() {
        bootstrap("a", "a", "a", "b", "c");
        place("g", 1, 2, 3);

        assertThat(done(new Repair(heard))).isZero();
        assertThat(done(new CatalogCommand.Spread(heard))).isZero();
        assertThat(create("g").hosts()).containsExactly(1, 2, 3);
        assertThat(problems()).anyMatch(problem -> problem.contains("moves only with setHosts"));

        done(new Resize("g", 3, heard));
        assertThat(group("g").isPlaced()).isFalse();
    }

    @Test
    void a_placed_group_needs_known_hosts_with_its_type_and_a_majority_of_full_replicas() {
        bootstrap("a", "b", "W");
        place("g", 1, 2, 3);

        assertThat(apply(new CatalogCommand.Place("g", List.of(1, 3))).refusal())
                .contains("witness");
        assertThat(apply(new CatalogCommand.Place("g", List.of(1, 9))).refusal())
                .contains("no host 9");
        assertThat(apply(new CatalogCommand.CreatePlaced("other", "h", List.of(1), GroupEntry.Seed.NONE))
                        .refusal())
                .contains("other");
        assertThat(group("g").isMoving()).isFalse();
    }

    @Test
    void a_host_with_placed_groups_is_retired_only_in_favour_of_its_successor() {
        bootstrap("", "", "", "", "");
        place("g", 1, 2, 3);
        assertThat(apply(new CatalogCommand.Retire(3, heard)).refusal()).contains("\"g\"", "setHosts");

        done(new CatalogCommand.Replace(3, 5));
        done(new CatalogCommand.Retire(3, heard));

        assertThat(group("g").hosts()).containsExactly(1, 2, 5);
        assertThat(group("g").isPlaced()).isTrue();
    }

    @Test
    void a_growing_group_needs_no_further_hosts_and_a_failed_host_is_not_tried_again_until_it_restarts() {
        bootstrap("", "");
        create("g");
        join("");
        assertThat(done(new Repair(heard))).isOne();
        assertThat(problems()).isEmpty();

        int member = requireNonNull(group("g").on(3)).member();
        done(new CatalogCommand.Failed(group("g").id(), new GroupEntry.Failure(member, "it threw")));
        finishMoves();
        assertThat(group("g").hosts()).containsExactly(1, 2);
        assertThat(done(new Repair(heard))).isZero();
        assertThat(problems()).singleElement().asString().contains("have stopped on hosts [3]");

        done(announce(3, "", Role.FULL));
        assertThat(done(new Repair(heard))).isOne();
    }

    // ---- the upgrade

    @Test
    void the_old_format_ignores_new_settings_and_refuses_new_commands() {
        join("a", "W");

        done(new Create("t", "g", 1, heard, true));

        assertThat(catalog.hosts()).allMatch(host -> host.zone().isEmpty() && host.role() == Role.UNKNOWN);
        assertThat(group("g").wanted()).isOne();
        assertThat(apply(announce(1, "", Role.WITNESS)).refusal()).isEmpty();
        assertThat(apply(new Resize("g", 2, heard)).passing()).isTrue();
    }

    /**
     * Format 1 did not store the wanted number of replicas. If a group has fewer than three replicas and was created on
     * all initial hosts, the upgrade assumes that there were too few hosts for it. Only such a group grows.
     */
    @Test
    void after_the_upgrade_a_small_group_grows_only_if_it_may_have_lacked_hosts() {
        join("");
        create("early");
        done(new Create("t", "single", 1, heard, false));
        join("", "");
        done(new Create("t", "chosen", 1, heard, false));

        done(new Upgrade(List.of(1)));
        assertThat(done(new Repair(heard))).as("the zones are not known yet").isZero();
        assertThat(apply(new Create("t", "new", 3, heard, false)).refusal())
                .contains("host 1 has not finished joining");
        heard.forEach(id -> done(announce(id, "", Role.FULL)));
        assertThat(done(new Repair(heard))).isEqualTo(2);
        done(new Create("t", "single", 1, heard, false));

        assertThat(group("early").hosts()).containsExactly(1, 2, 3);
        assertThat(group("chosen").hosts()).containsExactly(2);
        assertThat(group("single").hosts())
                .as("the application has repeated its number")
                .containsExactly(1);
        assertThat(group("single").wanted()).isOne();
    }

    @Test
    void moves_that_began_in_format_1_can_be_cancelled() {
        join("", "", "", "", "");
        create("g");
        done(new Move("g", 3, 4));
        done(new Move("g", 1, 5));
        done(new Upgrade(List.of(1)));

        done(new Cancel("g"));
        finishMoves();

        assertThat(group("g").placements()).map(Placement::member).containsExactly(1, 2, 3);
    }

    // ---- sizes

    @Test
    void creating_an_existing_group_fails_if_a_different_number_of_replicas_is_requested() {
        bootstrap("", "", "");
        int id = done(new Create("t", "g", 2, heard, false));

        assertThat(create("g").id()).isEqualTo(id);
        assertThat(done(new Create("t", "g", 2, heard, false))).isEqualTo(id);
        assertThat(apply(new Create("t", "g", 3, heard, false)).refusal()).contains("with 2 as", "setReplicas");
        assertThat(apply(new Resize("g", 4, heard)).refusal()).contains("needs 4 hosts, and only [1, 2, 3]");
        assertThat(group("g").wanted()).isEqualTo(2);
    }

    @Test
    void a_group_grows_only_onto_reachable_hosts() {
        bootstrap("");
        create("g");
        join("", "");
        assertThat(problems()).singleElement().asString().contains("1 group has fewer replicas than wanted");

        done(new Repair(List.of(1, 3)));
        finishMoves();
        assertThat(group("g").hosts()).containsExactly(1, 3);
        done(new Repair(heard));
        assertThat(List.of(group("g").actual(), group("g").wanted())).containsExactly(2, 3);
        finishMoves();

        assertThat(group("g").hosts()).containsExactly(1, 2, 3);
        assertThat(problems()).isEmpty();
    }

    /** Also checks that cancelling the resize restores the former number of replicas. */
    @Test
    void a_shrinking_group_keeps_its_reachable_and_preferred_hosts() {
        bootstrap("", "", "", "", "");
        done(new Create("t", "g", 5, heard, false));
        done(new Prefer("g", 5));

        done(new Resize("g", 2, List.of(3, 4, 5)));
        assertThat(group("g").hosts()).containsExactly(3, 5);
        done(new Cancel("g"));
        finishMoves();

        assertThat(group("g").hosts()).hasSize(5);
        assertThat(group("g").wanted()).isEqualTo(5);
        assertThat(done(new Cancel("g"))).as("nothing is left to cancel").isZero();
    }

    /** The group is removed while it grows from one host to three. Its first host alone might still be a quorum. */
    @Test
    void the_name_of_a_growing_group_stays_reserved_while_its_former_hosts_may_serve() {
        bootstrap("", "", "");
        int id = done(new Create("t", "g", 1, heard, false));
        done(new Resize("g", 3, heard));
        done(new Remove("g", false));

        done(new Ended(id, 2));
        done(new Ended(id, 3));
        assertThat(catalog.group("g")).isNotNull();
        done(new Ended(id, 1));
        assertThat(catalog.group("g")).isNull();
    }

    /** A resize to one replica was cancelled, but the group's log may already have carried it out. */
    @Test
    void the_name_of_a_group_stays_reserved_while_a_smaller_configuration_may_be_in_effect() {
        bootstrap("", "", "");
        int id = create("g").id();
        done(new Resize("g", 1, heard));
        done(new Cancel("g"));
        done(new Remove("g", false));

        done(new Ended(id, 2));
        done(new Ended(id, 3));

        assertThat(catalog.group("g")).isNotNull();
    }

    @Test
    void retiring_hosts_shrinks_a_group_that_has_grown_but_not_below_its_initial_size() {
        bootstrap("");
        create("g");
        join("");
        done(new Repair(heard));
        finishMoves();
        create("pair");
        assertThat(apply(new Retire(1, heard)).refusal()).contains("no other can take its place in group \"pair\"");
        done(new Remove("pair", true));

        done(new Retire(1, heard));

        assertThat(group("g").hosts()).containsExactly(2);
        assertThat(group("g").wanted()).isEqualTo(3);
    }

    // ---- cancellation

    @Test
    void a_member_id_is_not_reused_after_a_cancelled_move() {
        bootstrap("", "", "", "");
        create("g");
        done(new Move("g", 3, 4));
        int first = group("g").newest().member();
        done(new Cancel("g"));
        finishMoves();

        done(new Move("g", 3, 4));

        assertThat(group("g").newest().member()).isNotEqualTo(first);
    }

    /** A move from a host to the same host is a rebuild: it replaces the host's replica with an empty one. */
    @Test
    void a_cancellation_does_not_bring_back_a_replica_that_a_rebuild_has_deleted() {
        bootstrap("", "", "", "");
        create("g");
        done(new Move("g", 3, 3));
        done(new Move("g", 3, 4));

        done(new Cancel("g"));

        assertThat(group("g").staying()).map(Placement::member).containsExactly(1, 2, 10_003);
    }

    @Test
    void a_move_away_from_a_retired_host_cannot_be_cancelled() {
        bootstrap("", "", "", "");
        create("g");
        done(new Retire(3, heard));

        assertThat(apply(new Cancel("g")).refusal()).contains("hosts [3] are retired");
        assertThat(apply(new Move("g", 4, 3)).refusal()).contains("host 3 is retired");
    }

    /**
     * After the cancellation, a moving group returns to the host that has its data, and a growing group keeps its
     * former size.
     */
    @Test
    void retiring_a_host_cancels_the_changes_that_would_add_a_replica_to_it() {
        bootstrap("", "", "", "", "");
        create("moving");
        done(new Create("t", "growing", 4, List.of(1, 2, 3, 5), false));
        done(new Move("moving", 3, 4));
        done(new Resize("growing", 5, heard));

        assertThat(done(new Retire(4, heard))).isEqualTo(2);

        assertThat(group("moving").staying()).map(Placement::member).containsExactly(1, 2, 3);
        assertThat(group("growing").hosts()).containsExactly(1, 2, 3, 5);
        assertThat(apply(new Retire(5, heard)).refusal()).contains("no other can take its place", "setReplicas");
    }

    // ---- zones

    @Test
    void replicas_stay_in_different_zones_when_groups_are_created_or_spread_or_a_host_is_retired() {
        bootstrap("a", "a", "a", "b", "c");
        for (int i = 0; i < 12; i++) {
            create("g" + i);
        }
        assertThreeZonesEach();
        assertThat(problems()).singleElement().asString().contains("zone \"a\" has 3 of the 5 hosts");
        join("b", "c");

        done(new Spread(heard));
        finishMoves();
        assertThreeZonesEach();
        assertThat(catalog.staying().values()).containsExactly(4, 4, 4, 6, 6, 6, 6);
        done(new Retire(4, heard));
        finishMoves();

        assertThreeZonesEach();
    }

    @Test
    void a_group_that_is_created_while_a_zone_is_down_gets_a_replica_there() {
        bootstrap("a", "a", "b", "b", "c", "c");
        heard.removeAll(List.of(5, 6));

        assertThat(create("g").hosts()).containsExactly(1, 3, 5);
    }

    @Test
    void a_move_is_refused_if_the_loss_of_one_zone_could_then_stop_the_group() {
        bootstrap("a", "a", "b", "c");
        create("g");

        assertThat(apply(new Move("g", 3, 2)).refusal()).contains("zone \"a\" would have 2 of its 3 replicas");
        done(new Move("g", 1, 2));
    }

    @Test
    void too_few_zones_are_reported_and_the_groups_move_when_a_third_zone_joins() {
        bootstrap("a", "a", "b");
        create("g");
        assertThat(problems()).anyMatch(problem -> problem.contains("the loss of zone \"a\" would stop 1 group"));
        join("");
        assertThat(problems()).anyMatch(problem -> problem.contains("hosts [4] have no zone"));
        assertThat(done(new Repair(heard))).isZero();

        done(announce(4, "c", Role.FULL));
        assertThat(PlacementSurvey.of(catalog, heard).isRepairable()).isTrue();
        done(new Repair(heard));
        finishMoves();

        assertThreeZonesEach();
        assertThat(problems()).noneMatch(problem -> problem.contains("would stop"));
    }

    @Test
    void creating_a_group_waits_for_a_joining_host_instead_of_putting_too_many_replicas_in_one_zone() {
        bootstrap("a", "a", "b");

        assertThat(apply(new Create("t", "g", 3, List.of(1, 2, 3, 4), false)).passing())
                .isTrue();
    }

    // ---- witnesses

    @Test
    void witnesses_never_hold_half_of_the_replicas() {
        bootstrap("a", "B", "C");
        assertThat(create("g").hosts()).containsExactly(1);
        assertThat(apply(new Create("t", "h", 3, heard, false)).refusal()).contains("hosts [2, 3] are witnesses");
        assertThat(apply(new Retire(1, heard)).refusal()).contains("except for witnesses");
        join("d");
        done(new Repair(heard));
        finishMoves();
        assertThat(group("g").hosts()).containsExactly(1, 2, 4);

        assertThat(apply(new Move("g", 1, 3)).refusal()).contains("host 3 is a witness");
        done(new Create("t", "h", 3, heard, false));
        assertThat(apply(new Retire(1, heard)).refusal()).contains("no other can take its place in group \"h\"");
        assertThat(apply(new Prefer("g", 2)).refusal()).contains("it is a witness");
        done(new Resize("g", 2, heard));
        assertThat(group("g").hosts()).containsExactly(1, 4);
    }

    @Test
    void a_witness_is_used_only_if_it_adds_a_zone_or_there_is_no_full_host() {
        bootstrap("a", "a", "b", "b", "C");
        assertThat(create("g").hosts()).containsExactly(1, 3, 5);
        join("c");

        assertThat(create("h").hosts()).containsExactly(2, 4, 6);
    }

    @Test
    void a_host_with_state_machines_cannot_become_a_witness_but_the_reverse_is_allowed() {
        bootstrap("a", "b", "C");
        create("g");

        assertThat(apply(announce(2, "b", Role.WITNESS)).refusal()).contains("cannot become a witness");
        done(announce(3, "c", Role.FULL));
    }

    // ---- random logs

    /**
     * The checksum detects any change in the behavior of format 2. Hosts of different versions execute the same log, so
     * a change that alters the checksum needs a new format.
     */
    @Test
    @Tag("slow")
    void random_logs_keep_the_rules_and_always_give_the_same_states() throws IOException {
        assertThat(List.of(runRandomLogs(false), runRandomLogs(true))).containsOnly(4_098_127_064L);
    }

    private long runRandomLogs(boolean restores) throws IOException {
        CRC32C checksum = new CRC32C();
        for (int seed = 0; seed < 40; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            catalog = new Catalog();
            machine = new CatalogMachine(catalog);
            Set<List<Integer>> deleted = new HashSet<>();
            for (int slot = 0; slot < 200; slot++) {
                Set<List<Integer>> before = runningMembers();
                CatalogCommand command = slot == seed ? new Upgrade(List.of(1)) : randomCommand(random);
                checksum.update(CatalogMachine.RESULTS.encode(apply(command)).toArray());
                byte[] snapshot = snapshot();
                checksum.update(snapshot);
                before.removeAll(runningMembers());
                deleted.addAll(before);
                catalog.groups().stream().filter(group -> !group.ending()).forEach(group -> check(group, deleted));
                if (restores) {
                    catalog = new Catalog();
                    machine = new CatalogMachine(catalog);
                    machine.restore(new ByteArrayInputStream(snapshot));
                }
            }
        }
        return checksum.getValue();
    }

    /** {@return the group id and the member id of the newest replica of each group on each host} */
    private Set<List<Integer>> runningMembers() {
        return catalog.groups().stream()
                .flatMap(group -> group.placements().stream()
                        .filter(one -> one.equals(group.on(one.host())))
                        .map(one -> List.of(group.id(), one.member())))
                .collect(Collectors.toSet());
    }

    private void check(GroupEntry group, Set<List<Integer>> deleted) {
        List<Integer> hosts = group.hosts();
        boolean isValid = !hosts.isEmpty()
                && hosts.size() <= group.wanted()
                && hosts.size() == Set.copyOf(hosts).size()
                && 2 * hosts.stream().filter(catalog::isWitness).count() < hosts.size()
                && hosts.stream()
                        .noneMatch(host -> requireNonNull(catalog.host(host)).retired())
                && (group.preferred() == 0
                        || (hosts.contains(group.preferred()) && !catalog.isWitness(group.preferred())))
                && group.staying().stream().noneMatch(one -> deleted.contains(List.of(group.id(), one.member())));
        assertThat(isValid).as("%s on %s", group, catalog.hosts()).isTrue();
    }

    private CatalogCommand randomCommand(SplittableRandom random) {
        String name = "g" + random.nextInt(5);
        GroupEntry group = catalog.group(name);
        int host = random.nextInt(1, 9);
        List<Integer> reached = catalog.hosts().stream()
                .map(HostEntry::id)
                .filter(id -> random.nextInt(5) > 0)
                .toList();
        int kind = random.nextInt(20);
        if (kind < 3 || catalog.hosts().isEmpty()) {
            return announce(host, "z" + host % 3, host % 4 == 0 ? Role.WITNESS : Role.FULL);
        } else if (group == null) {
            boolean isDefault = random.nextBoolean();
            return new Create("t", name, isDefault ? 1 : random.nextInt(1, 6), reached, isDefault);
        }
        Placement any = group.placements().get(random.nextInt(group.placements().size()));
        return switch (kind) {
            case 3, 4 -> new Resize(name, random.nextInt(1, 6), reached);
            case 5, 6, 7 -> new Move(name, any.host(), host);
            case 8, 9 -> new Cancel(name);
            case 10 -> new Dropped(group.id(), any.member());
            case 11 -> new Prefer(name, host);
            case 12 -> random.nextInt(3) == 0 ? new Retire(host, reached) : new Spread(reached);
            case 13 -> new Repair(reached);
            case 14 -> new Remove(name, false);
            default ->
                group.ending()
                        ? new Ended(group.id(), any.host())
                        : new Moved(group.id(), group.change().number());
        };
    }
}
