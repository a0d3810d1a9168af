package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the placement of groups on hosts. Each violates a rule of {@code docs/internals/hosts.md}. */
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
                                "a newly added witness does not contact a member that missed the addition. That member"
                                        + " then never asks the witness for a vote",
                                "revealProgress(effects);",
                                "")
                        .foundBy("testkit.sim.HostWitnessFailoverTest"
                                + ".a_host_that_missed_the_addition_of_a_witness_can_still_become_leader"),
                Mutant.runtime(
                                MACHINE,
                                "CANCEL_SKIPS_THE_GROUP",
                                "cancelling a move deletes the new replica at once, although that replica may already"
                                        + " be a member",
                                "group : movingTo(group, former)",
                                "group : movingTo(group, former).settled()")
                        .foundBy(HOSTS + "a_move_can_be_cancelled_at_any_moment"),
                Mutant.runtime(
                                "host/ReplicaMover",
                                "SOURCE_REBUILT_TOO_EARLY",
                                "a move is cancelled too late, and the old host deletes its replica before the new"
                                        + " replica has taken over",
                                "register.isRemoved(one.member())",
                                "!register.members().contains(one.member()) && register.named().containsAll(one.member(), one.member())")
                        .foundBy(HOSTS + "a_cancellation_keeps_the_only_replica_until_the_target_has_taken_over"),
                Mutant.wire(
                                ENTRY,
                                "CANCEL_REVIVES_DELETED_REPLICA",
                                "cancelling a move brings back a member whose data has been deleted",
                                " && one.equals(on(one.host()))",
                                "")
                        .foundBy(RULES + "a_cancellation_does_not_bring_back_a_replica_that_a_rebuild_has_deleted"),
                Mutant.wire(
                                ENTRY,
                                "CANCELLED_MEMBER_ID_REUSED",
                                "a cancelled move deletes a replica, and a later replica reuses its member id",
                                "(moves + 1)",
                                "(newest().moves() + 1)")
                        .foundBy(RULES + "a_member_id_is_not_reused_after_a_cancelled_move"),
                Mutant.runtime(
                                MACHINE,
                                "CANCEL_RETURNS_TO_RETIRED_HOST",
                                "a move away from a retired host can be cancelled",
                                "!retired.isEmpty()",
                                "false")
                        .foundBy(RULES + "a_move_away_from_a_retired_host_cannot_be_cancelled"),
                Mutant.wire(
                                ENTRY,
                                "REMOVAL_IGNORES_FORMER_SIZE",
                                "a group is removed while it gains replicas. Its name can be reused although the"
                                        + " original replicas still form a quorum",
                                "2 * former > change.formerHosts().size()",
                                "false")
                        .foundBy(RULES + "the_name_of_a_growing_group_stays_reserved_while_its_former_hosts_may_serve"),
                Mutant.wire(
                                ENTRY,
                                "REMOVAL_IGNORES_EARLIER_REQUEST",
                                "a request to shrink a group is cancelled, and the group is removed. Its name can be"
                                        + " reused although the smaller configuration may still have a quorum",
                                "Math.min(change.smallest(), hosts.size())",
                                "hosts.size()")
                        .foundBy(RULES
                                + "the_name_of_a_group_stays_reserved_while_a_smaller_configuration_may_be_in_effect"),
                Mutant.runtime(
                                "host/catalog/Catalog",
                                "FORMAT_1_KEEPS_ZONES",
                                "during a rolling upgrade, only the new version records zones in the catalog, so the"
                                        + " catalog's replicas diverge",
                                "upgraded ? host : host.inFirstFormat()",
                                "host")
                        .foundBy(RULES + "the_old_format_ignores_new_settings_and_refuses_new_commands"),
                Mutant.runtime(
                                POLICY,
                                "FORMAT_1_MOVES_BACK",
                                "during a rolling upgrade, the new version allows a move that the old version refuses,"
                                        + " so the catalog's replicas diverge",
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
                                "a host can become a witness although it still has replicas with state machines",
                                "catalog.hasFullReplicas(host.id())",
                                "false")
                        .foundBy(RULES
                                + "a_host_with_state_machines_cannot_become_a_witness_but_the_reverse_is_allowed"),
                Mutant.runtime(
                                "replication/snapshot/SnapshotSender",
                                "WITNESS_HOST_KEEPS_THE_LOG",
                                "a group with a durable state machine takes no snapshot for its witness, whose journal"
                                        + " then grows without bound",
                                "isWitness || HostedSnapshots.isHosted(store)",
                                "false")
                        .foundBy(HOSTS + "a_witness_keeps_its_journal_short_and_never_leads"));
    }
}
