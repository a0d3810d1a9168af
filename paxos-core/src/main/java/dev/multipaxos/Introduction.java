package dev.multipaxos;

import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.runtime.peer.Address;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who a node or a host says that it is, and where.
 *
 * @param kind "node" or "host", for messages
 * @param id its id
 * @param membership the founders; null if it joins, or nobody has said it
 * @param joining how it joins; null if it does not
 * @param bind where it listens; null for its own address
 */
record Introduction(
        String kind,
        int id,
        @Nullable Membership membership,
        @Nullable Joining joining,
        @Nullable String bind) {

    Membership founders() {
        return membership == null ? Membership.of(List.of()) : membership;
    }

    /** {@return where it listens, once there are no problems} */
    String listensOn() {
        return bind != null ? bind : address();
    }

    /** {@return where others reach it, once there are no problems} */
    String address() {
        return joining != null
                ? joining.address()
                : founders().members().stream()
                        .filter(member -> member.id() == id)
                        .findFirst()
                        .orElseThrow()
                        .address();
    }

    /** {@return what is wrong with its members and its ports, in a list that may grow} */
    List<String> problems(@Nullable DurableStorage storage, @Nullable Transport transport) {
        List<String> problems = new ArrayList<>();
        if (joining != null) {
            problems.addAll(joinProblems(joining));
        } else if (membership == null) {
            problems.add("member(id, membership) is missing: say which member this " + kind
                    + " is, and who all of them are;" + " or join(…), if the cluster runs already");
        } else {
            problems.addAll(membership.problems());
            if (membership.members().stream().noneMatch(member -> member.id() == id)) {
                problems.add(kind + " " + id + " is not among the members " + membership.members());
            }
        }
        if (storage == null) {
            problems.add("storage(…) is missing: give the " + kind + " a FileStorage");
        }
        if (transport == null) {
            problems.add("transport(…) is missing: give the " + kind + " a NettyTransport");
        }
        return problems;
    }

    /** {@return what is wrong with the address to listen on} */
    List<String> bindProblems() {
        String problem = bind == null ? "" : Membership.addressProblem(bind);
        return problem.isEmpty() ? List.of() : List.of("bind: " + problem);
    }

    private List<String> joinProblems(Joining wanted) {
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
            problems.add("join: name the address of at least one member");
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
