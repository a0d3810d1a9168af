package dev.multipaxos.wire;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster is founded with, and what never changes afterwards or changes only through the log. Nodes with
 * different founding records never talk: with different quorums or windows they would choose two values.
 *
 * @param group the group
 * @param alpha the window, in slots
 * @param valueBytesMax the largest value, in bytes
 * @param frameBytesMax the largest frame, in bytes
 * @param quorumSystem its name, {@code majority}, {@code flexible} or {@link #ZONES}
 * @param phase1 how many of the founders elect, or of their zones
 * @param phase2 how many of the founders choose, or of their zones
 * @param members the founders, ascending by id
 * @param origin the past that the cluster goes on with; null if it began with nothing
 */
public record FoundingRecord(
        int group,
        int alpha,
        int valueBytesMax,
        int frameBytesMax,
        String quorumSystem,
        int phase1,
        int phase2,
        List<Founder> members,
        @Nullable Origin origin) {

    /** The quorum system that counts zones. */
    public static final String ZONES = "zones";

    /** The group of a catalog of hosts, the letters {@code Host}. The groups that it knows have lower numbers. */
    public static final int CATALOG = 0x486f7374;

    /** Freezes the list. */
    public FoundingRecord {
        members = List.copyOf(members);
    }

    /** Founds a cluster that begins with nothing. */
    public FoundingRecord(
            int group,
            int alpha,
            int valueBytesMax,
            int frameBytesMax,
            String quorumSystem,
            int phase1,
            int phase2,
            List<Founder> members) {
        this(group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, null);
    }

    /**
     * The past of another cluster, with which a new one begins. All its founders have the same, so that none of them
     * takes for chosen what the others would choose anew.
     *
     * @param founding drawn for each founding: of two clusters with the same past no storage gets into the other
     * @param cluster whose past it is
     * @param slot the last slot of it
     * @param node the member whose copy it is
     * @param rescued whether a majority of that cluster was lost, so that the last votes of this member count as
     *     choices
     */
    public record Origin(long founding, long cluster, long slot, int node, boolean rescued) {

        /** {@return what it is, for people} */
        public String text() {
            return (rescued ? "rescued" : "restored") + " from cluster " + Long.toHexString(cluster) + " up to slot "
                    + slot + ", as node " + node + " had it, in founding " + Long.toHexString(founding);
        }
    }

    /**
     * A founding member.
     *
     * @param node its id
     * @param address {@code host:port}
     * @param zone what it fails together with; empty if members are counted one by one
     */
    public record Founder(int node, String address, String zone) {

        /** Names a founder that is in no zone. */
        public Founder(int node, String address) {
            this(node, address, "");
        }
    }

    /** {@return how many voters the quorums are of: zones, or else members} */
    public int voters() {
        return quorumSystem.equals(ZONES)
                ? (int) members.stream().map(Founder::zone).distinct().count()
                : members.size();
    }

    /** {@return the same, with other limits of sizes} */
    public FoundingRecord withLimits(int valueBytes, int frameBytes) {
        return new FoundingRecord(group, alpha, valueBytes, frameBytes, quorumSystem, phase1, phase2, members, origin);
    }

    /** {@return the same, with other founders} */
    public FoundingRecord withMembers(List<Founder> founders) {
        return new FoundingRecord(
                group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, founders, origin);
    }

    /** {@return the same, with another past} */
    public FoundingRecord withOrigin(@Nullable Origin past) {
        return new FoundingRecord(
                group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, past);
    }
}
