package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.netty;

import java.util.List;

/**
 * Bugs in the production client and transport, which tests on real connections must catch. Of this code, the simulation
 * runs only the sender of commands.
 */
final class NettyMutants {

    private static final String FAULTY_NETWORK =
            "testkit.FaultyNetworkTest.each_command_is_executed_once_or_its_caller_gets_a_failure";

    private static final String WATCHES = "transport.netty.ClientWatchTest.";

    private NettyMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.sender(
                                "Delivery",
                                "LOST_CALL_COUNTS_AS_REFUSED",
                                "a client forgets that it has sent a command when it loses its connection",
                                "void onLost() {",
                                "void onLost() { submissions--;")
                        .foundBy(FAULTY_NETWORK),
                Mutant.sender(
                                "ClientPort",
                                "RESENT_UNDER_ANOTHER_NUMBER",
                                "a client resends a command with a new sequence number after it loses its connection",
                                "sender.resendAll();",
                                """
                                sender.forgetOpenings();
                                session.forEach(call -> {
                                    session.remove(call);
                                    sender.overload().unnumbered().add(call);
                                });
                                """)
                        .foundBy(FAULTY_NETWORK),
                Mutant.sender(
                                "ClientPort",
                                "SENT_ONCE_IS_NEVER_SENT",
                                "a command that was sent once is reported as not executed when it times out",
                                "if (call.mayHaveBeenApplied(Evidence.NONE)) {",
                                "if (call.submissions() > 1) {")
                        .foundBy(FAULTY_NETWORK),
                netty(
                                "client/QueryCalls",
                                "WATCH_CONTINUES_IN_RECREATED_GROUP",
                                "a watch on a removed group continues with a new group of the same name instead of"
                                        + " failing",
                                "query.watchedGroup() < link.hostedGroup()",
                                "query.watchedGroup() > link.hostedGroup()")
                        .foundBy(WATCHES + "a_watch_ends_instead_of_continuing_with_a_recreated_group"),
                netty(
                                "client/ClientCall",
                                "BOOKMARK_TRUSTED_IN_ANY_GROUP",
                                "a group is removed and recreated. A replica of the old group serves a read with a"
                                        + " bookmark from the new group",
                                "termsOf(hostedGroup == 0 ? freshness : freshness.inGroup(hostedGroup))",
                                "termsOf(freshness)")
                        .foundBy(
                                "testkit.HostedWatchesAndBookmarksTest.a_bookmark_of_a_recreated_group_never_reads_a_replica_of_the_removed_group"));
    }
}
