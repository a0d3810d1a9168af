package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.LoopbackSpellings;
import dev.multipaxos.wire.Names;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Validates the options that say who a node or host is, where it listens and where its data is. */
final class MemberOptionsCheck {

    private static final int CLUSTER_NAME_BYTES_MAX = 128;

    private MemberOptionsCheck() {}

    /**
     * {@return a mutable list of the problems in the membership, storage and transport settings}
     *
     * @param kind "node" or "host", for use in messages
     */
    static List<String> problems(String kind, MemberOptions options) {
        int id = options.id;
        Membership membership = options.membership;
        JoinConfig join = options.joinConfig;
        List<String> problems = new ArrayList<>();
        if (join != null) {
            problems.addAll(join.isAutomatic() ? clusterProblems(join) : joinProblems(kind, id, join));
        } else if (membership == null) {
            problems.add("member(id, membership) is missing: specify the id of this " + kind
                    + " and the initial members, or use join(…) if the cluster is already running, or use cluster(…)");
        } else {
            problems.addAll(membership.problems());
            if (membership.members().stream().noneMatch(member -> member.id() == id)) {
                problems.add(kind + " " + id + " is not among the members " + membership.members());
            }
        }
        if (options.storage == null) {
            problems.add("storage(…) is missing: configure the " + kind + " with a FileStorage");
        }
        if (options.transport == null) {
            problems.add("transport(…) is missing: configure the " + kind + " with a NettyTransport");
        }
        return problems;
    }

    /** {@return the problems with the listen address and the required marker file} */
    static List<String> machineProblems(MemberOptions options) {
        List<String> problems = new ArrayList<>();
        String bind = options.bind == null ? "" : Membership.addressProblem(options.bind);
        if (!bind.isEmpty()) {
            problems.add("bind: " + bind);
        }
        Path marker = options.requireMarker;
        if (marker != null && !Files.exists(marker)) {
            problems.add("requireMarker: the file " + marker.toAbsolutePath() + " does not exist or is not accessible."
                    + " Check the data path, and that the volume is mounted. Create the file only on a new volume");
        }
        return problems;
    }

    /** {@return the join settings for the arguments of the builder's {@code cluster(…)} method} */
    static JoinConfig automatic(String name, List<String> addresses, String ownAddress) {
        try {
            Names.check("cluster", name.strip(), CLUSTER_NAME_BYTES_MAX);
        } catch (IllegalArgumentException e) {
            throw new PaxosException.InvalidConfiguration(List.of("cluster: " + e.getMessage()));
        }
        return new JoinConfig(
                ownAddress.strip(),
                Bytes.EMPTY,
                List.of(),
                addresses.stream().map(String::strip).toList(),
                "",
                name.strip());
    }

    /**
     * {@return a copy of the options whose join settings have the value that was passed to the builder's {@code
     * zone(…)} method} An empty zone leaves the zone unchanged. The transport of the copy dials {@link
     * LoopbackSpellings loopback addresses as they were written}.
     */
    static MemberOptions completed(MemberOptions given) {
        MemberOptions options = given.with(copy -> {
            if (given.transport != null) { // The builder reports a missing transport.
                copy.transport = LoopbackSpellings.of(given);
            }
        });
        JoinConfig join = options.joinConfig;
        if (join != null) {
            JoinConfig zoned = options.zone.isEmpty() ? join : join.inZone(options.zone);
            return options.with(copy -> copy.joinConfig = zoned);
        } else if (!options.zone.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(
                    List.of("zone(…) needs cluster(…) or join(…); with member(…), use Membership.withZones"));
        }
        return options;
    }

    private static List<String> clusterProblems(JoinConfig wanted) {
        List<String> problems = new ArrayList<>();
        problems.add(Member.zoneProblem(wanted.zone()));
        if (wanted.seeds().isEmpty() || wanted.seeds().size() > Membership.MEMBERS_MAX) {
            problems.add("list 1 to " + Membership.MEMBERS_MAX + " addresses, not "
                    + wanted.seeds().size());
        } else if (wanted.seeds().stream().map(Address::plain).distinct().count()
                < wanted.seeds().size()) {
            problems.add("an address occurs twice in " + wanted.seeds());
        }
        Stream.concat(wanted.seeds().stream(), Stream.of(wanted.address()))
                .distinct()
                .forEach(address -> problems.add(
                        address.startsWith("0.0.0.0:") || address.startsWith("[::]:")
                                ? "other machines cannot connect to '" + address
                                        + "': use a host name here, and pass this address to bind(…)"
                                : Address.remoteProblem(address)));
        return problems.stream()
                .filter(problem -> !problem.isEmpty())
                .map(problem -> "cluster: " + problem)
                .toList();
    }

    private static List<String> joinProblems(String kind, int id, JoinConfig wanted) {
        List<String> problems = new ArrayList<>();
        if (id < 0) {
            problems.add(kind + " id " + id + " must be positive");
        }
        String own = Address.remoteProblem(wanted.address());
        if (!own.isEmpty()) {
            problems.add("join: this " + kind + "'s address: " + own);
        }
        String zone = Member.zoneProblem(wanted.zone());
        if (!zone.isEmpty()) {
            problems.add("join: " + zone);
        }
        if (wanted.seeds().isEmpty()) {
            problems.add("join: specify the address of at least one member");
        }
        for (String seed : wanted.seeds()) {
            String problem = Address.remoteProblem(seed);
            if (!problem.isEmpty()) {
                problems.add("join: member at '" + seed + "': " + problem);
            }
        }
        return problems;
    }
}
