package dev.multipaxos.tools;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Assigns zones and quorums to the members of a restored cluster. The zones and quorums come from the command-line
 * options. If an option is not given, the old cluster's setting is used.
 */
final class QuorumLayout {

    private QuorumLayout() {}

    /**
     * Builds the new membership. Throws {@link CommandFailed} if the old zones or quorums do not fit the new members,
     * unless an option specifies new zones or quorums.
     *
     * @param members the new members, without zones
     * @param old the old cluster's membership
     * @param zones the option {@code --zones}; null if it was not given
     * @param quorums the option {@code --quorums}; null if it was not given
     */
    static Membership apply(Membership members, Membership old, @Nullable String zones, @Nullable String quorums) {
        // A single member needs neither zones nor quorums.
        boolean isReducedToOne = members.members().size() == 1 && old.members().size() > 1;
        Membership zoned = members;
        if (zones != null) {
            zoned = members.withZones(parseZones(zones));
        } else if (!old.zones().isEmpty() && !isReducedToOne) {
            if (!ids(members).equals(ids(old))) {
                throw new CommandFailed(
                        CommandFailed.USAGE,
                        "the old cluster has the zones " + String.join(" ", zones(old))
                                + ", but the new members have different ids: specify their zones with --zones"
                                + " 'NAME=ID,ID NAME=ID', or use --zones none");
            }
            zoned = members.withZones(zones(old).toArray(String[]::new));
        }
        if (quorums != null) {
            if (quorums.strip().equalsIgnoreCase("majority")) {
                return zoned;
            }
            int[] sizes = Setting.ofOption("--quorums", quorums).pair();
            return zoned.withQuorums(sizes[0], sizes[1]);
        } else if (old.phase1() == 0 || isReducedToOne) {
            return zoned;
        } else if (!voters(zoned).equals(voters(old))) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    "the old cluster has quorums of " + old.phase1() + " and " + old.phase2() + " among " + voters(old)
                            + ", but the new cluster has " + voters(zoned)
                            + ": specify its quorums with --quorums ELECT,CHOOSE, or use --quorums majority");
        }
        return zoned.withQuorums(old.phase1(), old.phase2());
    }

    private static String[] parseZones(String typed) {
        String text = typed.strip().toLowerCase(Locale.ROOT).replaceAll("\\s*([=,])\\s*", "$1");
        return text.equals("none") ? new String[0] : text.split("[;\\s]+|,(?=[^,=;\\s]+=)", 0);
    }

    private static List<Integer> ids(Membership membership) {
        return membership.members().stream().map(Member::id).toList();
    }

    private static String voters(Membership membership) {
        return membership.zones().isEmpty()
                ? membership.members().size() + " members"
                : membership.zones().size() + " zones";
    }

    /** {@return the zones in the format of {@link Membership#withZones}} */
    static List<String> zones(Membership membership) {
        return membership.zones().stream()
                .map(zone -> membership.members().stream()
                        .filter(member -> member.zone().equals(zone))
                        .map(member -> String.valueOf(member.id()))
                        .collect(Collectors.joining(",", zone + "=", "")))
                .toList();
    }

    /** {@return a human-readable description of the ids, zones and quorums} */
    static String describe(Membership membership) {
        return "members " + ids(membership)
                + (membership.zones().isEmpty() ? ", no zones" : ", zones " + String.join(" ", zones(membership)))
                + (membership.phase1() == 0
                        ? ", majority quorums"
                        : ", quorums " + membership.phase1() + "," + membership.phase2());
    }

    /** {@return the Java expression with which an application starts these members} */
    static String expression(Membership membership) {
        return "Membership.of("
                + literals(membership.members().stream().map(Member::toString).toList()) + ")"
                + (membership.zones().isEmpty() ? "" : ".withZones(" + literals(zones(membership)) + ")")
                + (membership.phase1() == 0
                        ? ""
                        : ".withQuorums(" + membership.phase1() + ", " + membership.phase2() + ")");
    }

    private static String literals(List<String> texts) {
        return texts.stream().collect(Collectors.joining("\", \"", "\"", "\""));
    }
}
