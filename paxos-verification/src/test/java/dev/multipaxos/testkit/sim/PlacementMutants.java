package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the placement of groups on hosts. Each violates a rule of {@code docs/internals/placement.md}. */
final class PlacementMutants {

    private static final String MACHINE = "host/catalog/CatalogMachine";
    private static final String POLICY = "host/catalog/PlacementPolicy";
    private static final String ENTRY = "catalog/GroupEntry";
    private static final String RULES = "runtime.host.catalog.CatalogMachineTest.";
    private static final String HOSTS = "testkit.sim.HostPlacementTest.";

    private PlacementMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.core(
                                "Campaign",
                                "WITNESS_KEEPS_QUIET",
                                "a witness without a leader does not tell a lagging member how far the log is chosen",
                                "revealProgress(effects);",
                                "")
                        .foundBy(
                                "testkit.sim.HostWitnessFailoverTest.a_lagging_host_learns_from_the_witness_that_the_witness_has_become_a_member"),
                Mutant.runtime(
                                MACHINE,
                                "CANCEL_SKIPS_THE_GROUP",
                                "a cancellation deletes the target's replica without a change in the group's log",
                                "group : movingTo(group, former)",
                                "group : movingTo(group, former).settled()")
                        .foundBy(HOSTS + "a_move_can_be_cancelled_at_any_moment"),
                Mutant.runtime(
                                "host/ReplicaMover",
                                "SOURCE_REBUILT_TOO_EARLY",
                                "after a late cancellation, the source deletes its replica before the move is settled",
                                "register.isRemoved(one.member())",
                                "!register.members().contains(one.member()) && register.named().containsAll(one.member(), one.member())")
                        .foundBy(HOSTS + "a_cancellation_keeps_the_only_replica_until_the_target_has_taken_over"),
                Mutant.wire(
                                ENTRY,
                                "CANCEL_REVIVES_DELETED_REPLICA",
                                "a cancellation brings back a member whose data a rebuild has deleted",
                                " && one.equals(on(one.host()))",
                                "")
                        .foundBy(RULES + "a_cancellation_does_not_bring_back_a_replica_that_a_rebuild_has_deleted"),
                Mutant.wire(
                                ENTRY,
                                "CANCELLED_MEMBER_ID_REUSED",
                                "the target of a cancelled move returns under the same member id, without its promises",
                                "(moves + 1)",
                                "(newest().moves() + 1)")
                        .foundBy(RULES + "a_member_id_is_not_reused_after_a_cancelled_move"),
                Mutant.runtime(
                                MACHINE,
                                "CANCEL_RETURNS_TO_RETIRED_HOST",
                                "a cancellation keeps a replica on a host that is about to be removed",
                                "!retired.isEmpty()",
                                "false")
                        .foundBy(RULES + "a_move_away_from_a_retired_host_cannot_be_cancelled"),
                Mutant.wire(
                                ENTRY,
                                "REMOVAL_IGNORES_FORMER_SIZE",
                                "the name of a growing group is released while its former hosts still form a quorum",
                                "2 * former > change.formerHosts().size()",
                                "false")
                        .foundBy(RULES + "the_name_of_a_growing_group_stays_reserved_while_its_former_hosts_may_serve"),
                Mutant.wire(
                                ENTRY,
                                "REMOVAL_IGNORES_EARLIER_REQUEST",
                                "the name of a group is released while a smaller, cancelled configuration may have a quorum",
                                "Math.min(change.smallest(), hosts.size())",
                                "hosts.size()")
                        .foundBy(RULES
                                + "the_name_of_a_group_stays_reserved_while_a_smaller_configuration_may_be_in_effect"),
                Mutant.runtime(
                                "host/catalog/Catalog",
                                "FORMAT_1_KEEPS_ZONES",
                                "before the upgrade, a new host places groups by zone while an old host does not",
                                "upgraded ? host : host.inFirstFormat()",
                                "host")
                        .foundBy(RULES
                                + "format_1_ignores_zones_roles_and_the_default_number_and_refuses_the_new_commands"),
                Mutant.runtime(
                                POLICY,
                                "FORMAT_1_MOVES_BACK",
                                "before the upgrade, a new host returns a group to a host that it is leaving, unlike an old host",
                                "return catalog.isUpgraded() ? \"\"",
                                "return true ? \"\"")
                        .foundBy(
                                "runtime.host.catalog.FirstFormatTest.random_logs_give_the_responses_and_snapshots_of_earlier_versions"),
                Mutant.runtime(
                                POLICY,
                                "REPLICAS_SHARE_A_ZONE",
                                "replicas are placed without regard to zones",
                                "zones.shared(host, chosen)",
                                "0")
                        .foundBy(HOSTS + "the_first_groups_of_a_cluster_survive_the_loss_of_any_zone"),
                Mutant.runtime(
                                POLICY,
                                "WITNESSES_FORM_A_MAJORITY",
                                "a majority of a group's replicas can be witnesses",
                                "(replicas - 1) / 2",
                                "replicas - 1")
                        .foundBy(RULES + "witnesses_never_hold_half_of_the_replicas"),
                Mutant.runtime(
                                MACHINE,
                                "FULL_HOST_BECOMES_A_WITNESS",
                                "a host with full replicas is accepted as a witness",
                                "catalog.hasFullReplicas(host.id())",
                                "false")
                        .foundBy(
                                RULES
                                        + "a_host_with_full_replicas_cannot_become_a_witness_but_a_witness_can_become_a_full_host"),
                Mutant.runtime(
                                "snapshot/SnapshotSender",
                                "WITNESS_HOST_KEEPS_THE_LOG",
                                "a witness host gets no snapshot of a durable state machine, and its journal grows without bound",
                                "HostedSnapshots.isHosted(store)",
                                "false")
                        .foundBy(HOSTS + "a_witness_keeps_its_journal_short_and_leads_nothing"));
    }
}
