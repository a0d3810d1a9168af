package dev.multipaxos.wire;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The bootstrap configuration of a cluster, whose encoding is the bootstrap record. Each of its settings either never
 * changes or changes only through the log. Nodes with different bootstrap records never communicate, because different
 * quorums or pipeline windows could let them choose two values for one slot.
 *
 * @param alpha the pipeline window: the maximum number of slots in flight
 * @param valueBytesMax the largest value, in bytes
 * @param frameBytesMax the largest frame, in bytes
 * @param quorumSystem {@code majority}, {@code flexible} or {@link #ZONES}
 * @param phase1 the phase-1 quorum, in members or zones
 * @param phase2 the phase-2 quorum, in members or zones
 * @param members the initial members, ascending by id
 * @param origin the history that the cluster was restored from; null if it started empty
 * @param name the name of a cluster that was bootstrapped automatically; otherwise empty
 */
public record BootstrapConfig(
        int group,
        int alpha,
        int valueBytesMax,
        int frameBytesMax,
        String quorumSystem,
        int phase1,
        int phase2,
        List<InitialMember> members,
        @Nullable Origin origin,
        String name) {

    /** The quorum system that counts zones. */
    public static final String ZONES = "zones";

    /**
     * The group id of the catalog. The id is {@code Host} in ASCII, and the groups that the catalog lists have lower
     * ids.
     */
    public static final int CATALOG = 0x486f7374;

    /** Copies the list. */
    public BootstrapConfig {
        members = List.copyOf(members);
    }

    /** Creates the record of a cluster without a name. */
    public BootstrapConfig(
            int group,
            int alpha,
            int valueBytesMax,
            int frameBytesMax,
            String quorumSystem,
            int phase1,
            int phase2,
            List<InitialMember> members,
            @Nullable Origin origin) {
        this(group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, origin, "");
    }

    /** Creates the record of a cluster that starts empty. */
    public BootstrapConfig(
            int group,
            int alpha,
            int valueBytesMax,
            int frameBytesMax,
            String quorumSystem,
            int phase1,
            int phase2,
            List<InitialMember> members) {
        this(group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, null);
    }

    /**
     * The history that a new cluster takes over from another cluster. All initial members must have the same origin.
     * Otherwise one member could treat a slot as already chosen, while the other members choose a value for that slot
     * again.
     *
     * @param bootstrapId a random id that is chosen for each bootstrap. If two clusters are restored from the same
     *     history, this id distinguishes their data directories
     * @param cluster the source cluster
     * @param slot the last slot of the history
     * @param node the member whose replica was used
     * @param rescued whether the source cluster lost its majority. In that case, no quorum can tell which values were
     *     chosen last. The latest values that {@code node} accepted are therefore treated as chosen
     * @param gap the {@link dev.multipaxos.core.RestoreGap} after the history; 0 if there is none
     */
    public record Origin(long bootstrapId, long cluster, long slot, int node, boolean rescued, long gap) {

        /** {@return the last slot of a restored data directory} */
        public long lastSlot() {
            return slot + gap;
        }

        /** {@return a human-readable description} */
        public String text() {
            return (rescued ? "rescued" : "restored") + " from cluster " + Long.toHexString(cluster) + " up to slot "
                    + slot + ", as node " + node + " had it, in founding " + Long.toHexString(bootstrapId);
        }
    }

    /**
     * An initial member.
     *
     * @param node its id
     * @param address {@code host:port}
     * @param zone its failure domain; empty if quorums count individual members
     */
    public record InitialMember(int node, String address, String zone) {

        /** Creates an initial member without a zone. */
        public InitialMember(int node, String address) {
            this(node, address, "");
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof InitialMember that
                    && node == that.node
                    && address.equals(that.address)
                    && zone.equals(that.zone);
        }

        @Override
        public int hashCode() {
            return Objects.hash(node, address, zone);
        }
    }

    /** {@return the number of voters that quorums are drawn from: zones if there are any, otherwise members} */
    public int voters() {
        return quorumSystem.equals(ZONES)
                ? (int) members.stream().map(InitialMember::zone).distinct().count()
                : members.size();
    }

    /** {@return a copy with different size limits} */
    public BootstrapConfig withLimits(int valueBytes, int frameBytes) {
        return new BootstrapConfig(
                group, alpha, valueBytes, frameBytes, quorumSystem, phase1, phase2, members, origin, name);
    }

    /** {@return a copy with different initial members} */
    public BootstrapConfig withMembers(List<InitialMember> initialMembers) {
        return new BootstrapConfig(
                group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, initialMembers, origin, name);
    }

    /** {@return a copy with a different origin} */
    public BootstrapConfig withOrigin(@Nullable Origin past) {
        return new BootstrapConfig(
                group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, past, name);
    }

    /** {@return a copy with a different name} */
    public BootstrapConfig withName(String other) {
        return new BootstrapConfig(
                group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, origin, other);
    }

    // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BootstrapConfig that
                && group == that.group
                && alpha == that.alpha
                && valueBytesMax == that.valueBytesMax
                && frameBytesMax == that.frameBytesMax
                && quorumSystem.equals(that.quorumSystem)
                && phase1 == that.phase1
                && phase2 == that.phase2
                && members.equals(that.members)
                && Objects.equals(origin, that.origin)
                && name.equals(that.name);
    }

    @Override
    public int hashCode() {
        return Objects.hash(
                group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, origin, name);
    }
}
