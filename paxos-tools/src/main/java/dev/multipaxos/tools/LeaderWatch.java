package dev.multipaxos.tools;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.MemberList;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Ends the wait for a membership change when the cluster has been unreachable or leaderless for the whole timeout. */
final class LeaderWatch {
    private final Operator operator;
    private final Cluster cluster;
    private final Set<String> addresses;
    private long seenNanos = System.nanoTime();

    LeaderWatch(Operator operator, Cluster cluster, MemberList members) {
        this.operator = operator;
        this.cluster = cluster;
        this.addresses = new LinkedHashSet<>(cluster.addresses());
        this.addresses.addAll(members.addresses().values());
    }

    /** {@return the addresses that were typed, and those of all members that have been seen} */
    List<String> addresses() {
        return List.copyOf(addresses);
    }

    /** Looks for a leader. Throws {@link PaxosException.Unavailable} if none has been seen within the timeout. */
    void check() throws IOException {
        String why = "no member knows a leader";
        try {
            MemberList members = Survey.listOf(operator.listMembers(addresses()));
            addresses.addAll(members.addresses().values());
            if (members.leader() != 0) {
                seenNanos = System.nanoTime();
                return;
            }
        } catch (PaxosException.Unavailable | PaxosException.InvalidConfiguration e) {
            why = String.valueOf(e.getMessage());
        }
        if (System.nanoTime() - seenNanos >= cluster.timeout().toNanos()) {
            throw new PaxosException.Unavailable(
                    "it is not known what came of the change, as no leader was found within the timeout: " + why);
        }
    }
}
