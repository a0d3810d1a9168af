package dev.multipaxos.tools;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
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

    LeaderWatch(Operator operator, Cluster cluster, ClusterSurvey members) {
        this.operator = operator;
        this.cluster = cluster;
        this.addresses = new LinkedHashSet<>(cluster.addresses());
        addAddresses(members);
    }

    private void addAddresses(ClusterSurvey survey) {
        survey.members().stream()
                .map(ClusterSurvey.Entry::address)
                .filter(address -> !address.isEmpty())
                .forEach(addresses::add);
    }

    /** {@return the addresses that the user specified, and the addresses of all members seen so far} */
    List<String> addresses() {
        return List.copyOf(addresses);
    }

    /** Checks for a leader. Throws {@link PaxosException.Unavailable} if no leader has been seen within the timeout. */
    void check() throws IOException {
        String why = "no member knows a leader";
        try {
            ClusterSurvey members = operator.listMembers(addresses());
            addAddresses(members);
            if (members.leader() != 0) {
                seenNanos = System.nanoTime();
                return;
            }
        } catch (PaxosException.Unavailable | PaxosException.InvalidConfiguration e) {
            why = String.valueOf(e.getMessage());
        }
        if (System.nanoTime() - seenNanos >= cluster.timeout().toNanos()) {
            throw new PaxosException.Unavailable(
                    "the outcome of the change is unknown, because no leader was found within the timeout: " + why);
        }
    }
}
