package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Message;
import dev.multipaxos.runtime.group.GroupRuntime;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a member with a verified snapshot does not serve slot 1 to a member without state. The response to a
 * request that arrived before the snapshot was verified may still be sent. Owned by the simulation's thread.
 */
final class FirstSlotCheck {

    /** The direction in which one run of a process serves a group's log to another process. */
    private record Link(int provider, int incarnation, int receiver, String group) {}

    private final SimulatedCluster<?> cluster;
    private final BiFunction<Integer, String, @Nullable GroupRuntime<?, ?>> members;
    private final IntPredicate isWitness;
    private final Set<Link> mayServeLog = new HashSet<>();

    /**
     * Creates the check.
     *
     * @param members returns the member of a group in a process, or null if it is not running
     */
    FirstSlotCheck(
            SimulatedCluster<?> cluster,
            BiFunction<Integer, String, @Nullable GroupRuntime<?, ?>> members,
            IntPredicate isWitness) {
        this.cluster = cluster;
        this.members = members;
        this.isWitness = isWitness;
    }

    void arrives(int from, int to, SimulatedNetwork.Parcel parcel) {
        if (parcel.message() instanceof Message.CatchUpRequest request && request.fromSlot() == 1) {
            Link link = link(to, from, parcel);
            if (!request.inParts() || !owesSnapshot(link)) { // The change feed asks for one part.
                mayServeLog.add(link);
            }
        }
    }

    void sent(int from, int to, SimulatedNetwork.Parcel parcel) {
        if (parcel.message() instanceof Message.CatchUpReply reply
                && reply.fromSlot() == 1
                && !reply.values().isEmpty()) {
            Link link = link(from, to, parcel);
            if (!mayServeLog.contains(link) && owesSnapshot(link)) {
                cluster.found(
                        new AssertionError("first slot: " + cluster.node(from).hostName()
                                + " has a verified snapshot, but serves slot 1 to "
                                + cluster.node(to).hostName()
                                + (link.group.isEmpty() ? "" : " (group \"" + link.group + "\")")));
            }
        }
    }

    private Link link(int provider, int receiver, SimulatedNetwork.Parcel parcel) {
        return new Link(provider, cluster.node(provider).incarnationNumber(), receiver, parcel.group());
    }

    private boolean owesSnapshot(Link link) {
        GroupRuntime<?, ?> member = members.apply(link.provider, link.group);
        return member != null && member.assembly().snapshots().hasVerified() && !isWitness.test(link.receiver);
    }
}
