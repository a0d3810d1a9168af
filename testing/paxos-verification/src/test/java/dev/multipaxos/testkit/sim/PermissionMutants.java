package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the permissions for the groups of a host. Each violates a rule of {@code docs/guide/tls.md}. */
final class PermissionMutants {
    private static final String TEST = "testkit.HostAuthorizerTest.";

    private PermissionMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.runtime(
                                "calls/Permission",
                                "GROUP_NOT_AUTHORIZED",
                                "the application's authorizer is not told which group a request is for",
                                "permits(client, action, group)",
                                "permits(client, action)")
                        .foundBy(TEST + "commands_and_queries_are_authorized_for_their_group"),
                Mutant.runtime(
                                "host/Clients",
                                "FORBIDDEN_GROUP_RESPONDS",
                                "a group responds to a client that has no permission for it",
                                "isPermitted ? groupReconciler.get(route.group()) : null",
                                "groupReconciler.get(route.group())")
                        .foundBy(TEST + "a_client_without_permission_cannot_tell_whether_a_group_exists"),
                Mutant.runtime(
                                "host/OperatorRequests",
                                "CATALOG_REVEALS_GROUPS",
                                "a client can copy the catalog, which names all groups, although it lacks permission"
                                        + " for some of them",
                                "else if (readsNames)",
                                "else if (false)")
                        .foundBy(TEST + "the_status_and_the_catalog_do_not_reveal_a_forbidden_group"));
    }
}
