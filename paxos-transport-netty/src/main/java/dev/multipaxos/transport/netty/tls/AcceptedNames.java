package dev.multipaxos.transport.netty.tls;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The configured patterns that decide whether a machine certificate belongs to a member or a client. A machine
 * certificate has a DNS name or a SPIFFE id, and no {@code multipaxos://} URI. Immutable.
 */
public final class AcceptedNames {

    /** Accepts no machine certificates. */
    public static final AcceptedNames NONE = new AcceptedNames("", List.of(), List.of());

    private static final Pattern CLUSTER = Pattern.compile("(?i:multipaxos)://([^/?#*\\s]+)");

    private final String cluster;
    private final List<NamePattern> members;
    private final List<NamePattern> clients;

    private AcceptedNames(String cluster, List<NamePattern> members, List<NamePattern> clients) {
        for (NamePattern member : members) {
            for (NamePattern client : clients) {
                if (member.covers(client)) {
                    throw new IllegalArgumentException("the member pattern " + member + " includes the client pattern "
                            + client + ", so these clients could act as members: narrow the member pattern. A member"
                            + " needs no client pattern to connect as a client");
                }
            }
        }
        this.cluster = cluster;
        this.members = List.copyOf(members);
        this.clients = List.copyOf(clients);
    }

    /** {@return a copy with other member patterns} One entry may be {@code multipaxos://CLUSTER}. */
    public AcceptedNames withMembers(List<String> patterns) {
        String named = "";
        List<NamePattern> parsed = new ArrayList<>();
        for (String pattern : patterns) {
            Matcher uri = CLUSTER.matcher(pattern);
            if (!CertificateNames.isClusterUri(pattern)) {
                parsed.add(new NamePattern(pattern));
            } else if (uri.matches() && named.isEmpty()) {
                named = uri.group(1).toLowerCase(Locale.ROOT);
            } else {
                throw new IllegalArgumentException("'" + pattern + "' is not allowed: the member patterns may include"
                        + " one multipaxos://CLUSTER, without a path or a wildcard");
            }
        }
        return new AcceptedNames(named, parsed, clients);
    }

    /** {@return a copy with other client patterns} */
    public AcceptedNames withClients(List<String> patterns) {
        return new AcceptedNames(
                cluster, members, patterns.stream().map(NamePattern::new).toList());
    }

    /** {@return the configured cluster name for {@code multipaxos://} certificates; empty if there is none} */
    String cluster() {
        return cluster;
    }

    List<NamePattern> members() {
        return members;
    }

    List<NamePattern> clients() {
        return clients;
    }
}
