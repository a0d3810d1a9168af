package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;

/**
 * Tells the operator how to replace a member. Nodes, hosts and the replicas of a host's groups run the same code, but
 * each of them is replaced with different calls. The texts are clauses for the end of an error message.
 */
public enum ReplacementAdvice {
    NODE,
    HOST,
    REPLICA;

    private static final String JOIN = "join(…), an empty directory and a new id";

    /** A member that refuses another does not know how that one was started, so the advice covers both ways. */
    private static final String AUTOMATIC = " (with cluster(…), restart it with empty directories instead)";

    /**
     * Selects the advice for the members of a group.
     *
     * @param address this member's address; empty if the member is reached through its host
     */
    public static ReplacementAdvice of(int group, String address) {
        return group == BootstrapConfig.CATALOG ? HOST : address.isEmpty() ? REPLICA : NODE;
    }

    /** {@return how to replace a member whose data is lost or wrong} */
    public String replace(int member) {
        return switch (this) {
            case NODE ->
                "replace the node with members().replace(" + member + ", …), after starting a new one with " + JOIN
                        + AUTOMATIC;
            case HOST -> "start a new host with " + JOIN + ", and call retire(" + member + ")" + AUTOMATIC;
            case REPLICA -> {
                int host = Placement.hostOf(member);
                yield "rebuild the replica from the group's other hosts with move(" + host + ", " + host + ")";
            }
        };
    }

    /** {@return how to use the machine of a removed member again} A host that joins is added automatically. */
    String reuse() {
        return "start it with " + JOIN + (this == NODE ? ", and then add that node" : "");
    }
}
