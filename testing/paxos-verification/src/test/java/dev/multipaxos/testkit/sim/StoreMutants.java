package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the life cycle of a state machine's own store, and in the views (read snapshots) that queries use. */
final class StoreMutants {
    private static final String QUERIES = "runtime.state.store.QueryRunnerTest.";

    private StoreMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.runtime(
                                "state/store/QueryRunner",
                                "VIEW_WITHOUT_LEASE",
                                "a lease read uses a view (an immutable image of the state) that was opened after the"
                                        + " leader's lease had expired",
                                "!mayRespond.getAsBoolean() || ",
                                "")
                        .foundBy(QUERIES + "a_view_that_was_opened_without_the_lease_is_not_read"),
                Mutant.runtime(
                                "state/store/StoreLifecycle",
                                "STORE_CLOSED_UNDER_VIEW",
                                "a store is closed while a query reads it",
                                "--users > 0",
                                "--users > 0 && !isClosing")
                        .foundBy(QUERIES + "the_store_is_closed_after_its_last_view"));
    }
}
