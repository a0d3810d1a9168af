package dev.multipaxos;

import java.util.Locale;

/**
 * One member of a cluster.
 *
 * @param id the node id, which is positive and never reused
 * @param address the {@code host:port} that other members connect to; the name is resolved on every connection attempt
 * @param zone the member's failure domain, such as a site or a rack ({@link Membership#withZones}), or an empty string
 *     if quorums count individual members. The zone name is case-insensitive
 */
public record Member(int id, String address, String zone) {

    private static final String ZONE = "[a-z0-9._-]{1,63}";

    /** Strips whitespace around the address and the zone, and converts the zone to lower case. */
    public Member {
        address = address.strip();
        zone = zone.strip().toLowerCase(Locale.ROOT);
    }

    /**
     * Creates a member without a zone.
     *
     * @param id the node id, which is positive and never reused
     * @param address the {@code host:port} that other members connect to; the name is resolved on every connection
     *     attempt
     */
    public Member(int id, String address) {
        this(id, address, "");
    }

    /** Returns the problem with a zone name, or an empty string if it is valid. */
    static String zoneProblem(String zone) {
        return zone.isEmpty() || zone.matches(ZONE)
                ? ""
                : "zone '" + zone + "' must be a short name: at most 63 letters from a to z, digits, '.', '-' and '_'";
    }

    @Override
    public String toString() {
        return id + "=" + address;
    }
}
