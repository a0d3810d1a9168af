package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.config.JoinConfig;
import dev.multipaxos.runtime.peer.Address;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.Names;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configured identity and addresses of a node or a host.
 *
 * @param kind "node" or "host", for use in messages
 * @param membership the initial members, or null if the node joins a running cluster or no members were configured
 * @param joinConfig the settings for joining a running cluster, or null if the node does not join one
 * @param bind the listen address, or null to listen on the node's own address
 */
record MemberIdentityConfig(
        String kind,
        int id,
        @Nullable Membership membership,
        @Nullable JoinConfig joinConfig,
        @Nullable String bind) {

    private static final int CLUSTER_NAME_BYTES_MAX = 128;

    Membership initialMembers() {
        return membership == null ? Membership.of(List.of()) : membership;
    }

    /** {@return the listen address} The configuration must be valid. */
    String listensOn() {
        return bind != null ? bind : address();
    }

    /** {@return the address that peers connect to} The configuration must be valid. */
    String address() {
        return joinConfig != null
                ? joinConfig.address()
                : initialMembers().members().stream()
                        .filter(member -> member.id() == id)
                        .findFirst()
                        .orElseThrow()
                        .address();
    }

    /** {@return a mutable list of the problems in the membership, storage and transport settings} */
    List<String> problems(@Nullable DurableStorage storage, @Nullable Transport transport) {
        List<String> problems = new ArrayList<>();
        if (joinConfig != null) {
            problems.addAll(joinConfig.isAutomatic() ? clusterProblems(joinConfig) : joinProblems(joinConfig));
        } else if (membership == null) {
            problems.add("member(id, membership) is missing: specify the id of this " + kind
                    + " and the initial members, or use join(…) if the cluster is already running, or use cluster(…)");
        } else {
            problems.addAll(membership.problems());
            if (membership.members().stream().noneMatch(member -> member.id() == id)) {
                problems.add(kind + " " + id + " is not among the members " + membership.members());
            }
        }
        if (storage == null) {
            problems.add("storage(…) is missing: configure the " + kind + " with a FileStorage");
        }
        if (transport == null) {
            problems.add("transport(…) is missing: configure the " + kind + " with a NettyTransport");
        }
        return problems;
    }

    /** {@return the problems with the listen address} */
    List<String> bindProblems() {
        String problem = bind == null ? "" : Membership.addressProblem(bind);
        return problem.isEmpty() ? List.of() : List.of("bind: " + problem);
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
                name.strip(),
                true);
    }

    /**
     * {@return the join settings with the values that were passed to the builder's {@code zone(…)} and {@code
     * allowBootstrap(…)} methods} An empty zone leaves the zone unchanged.
     */
    static @Nullable JoinConfig completed(@Nullable JoinConfig config, String zone, boolean allowsBootstrap) {
        if (config != null) {
            JoinConfig zoned = zone.isEmpty() ? config : config.inZone(zone);
            return allowsBootstrap ? zoned : zoned.withoutBootstrap();
        } else if (!zone.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(
                    List.of("zone(…) needs cluster(…) or join(…); with member(…), use Membership.withZones"));
        } else if (!allowsBootstrap) {
            throw new PaxosException.InvalidConfiguration(List.of(
                    "allowBootstrap(false) needs cluster(…) or join(…); member(…) bootstraps on an empty directory"));
        }
        return null;
    }

    /** {@return the problems with the file that was passed to the builder's {@code requireMarker(…)} method} */
    static List<String> markerProblems(@Nullable Path marker) {
        return marker == null || Files.exists(marker)
                ? List.of()
                : List.of("requireMarker: the file " + marker.toAbsolutePath() + " does not exist or is not accessible."
                        + " Check the data path, and that the volume is mounted. Create the file only on a new volume");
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

    private List<String> joinProblems(JoinConfig wanted) {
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
