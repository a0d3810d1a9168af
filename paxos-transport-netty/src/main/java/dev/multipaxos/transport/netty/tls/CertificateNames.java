package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.wire.PeerText;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The identities that a certificate has in one cluster, taken from its subject alternative names. A certificate with a
 * {@code multipaxos://} URI is identified only by such URIs. Any other certificate is a machine certificate, whose DNS
 * names and SPIFFE ids are matched against the configured patterns (decision 0070).
 *
 * A node's certificate is also valid for connecting as a client, because a node must connect as a client before it
 * joins. A client's certificate never authenticates a node.
 *
 * @param cluster the name of the cluster; empty if this process accepts only machine certificates
 * @param nodes the node ids that the certificate has in that cluster
 * @param clients the client names that the certificate has in that cluster
 * @param machines the DNS names and SPIFFE ids; empty unless this is a machine certificate
 * @param accepted the patterns for the machine names
 * @param all all subject alternative names, for messages
 */
public record CertificateNames(
        String cluster,
        Set<Integer> nodes,
        Set<String> clients,
        List<String> machines,
        AcceptedNames accepted,
        String all)
        implements PeerIdentity {

    private static final Pattern NAME =
            Pattern.compile("(?i:multipaxos)://([^/?#\\s]+)/(?:node/([1-9]\\d{0,8})|client/([^/?#\\s]+))");

    private static final String MEMBERS_SETTING = "Tls.withMembers, --member-names, or tlsMembers in a JDBC URL";

    private static final int DNS = 2;
    private static final int URI = 6;

    /** {@return the identities that a certificate has in a cluster} */
    static CertificateNames of(X509Certificate certificate, String cluster, AcceptedNames accepted) {
        Set<Integer> nodes = new TreeSet<>();
        Set<String> clients = new TreeSet<>();
        for (Matcher name : names(certificate)) {
            if (cluster(name).equals(cluster)) {
                if (name.group(2) != null) {
                    nodes.add(Integer.parseInt(name.group(2)));
                } else {
                    clients.add(name.group(3));
                }
            }
        }
        return new CertificateNames(cluster, nodes, clients, machines(certificate), accepted, text(certificate));
    }

    static boolean isClusterUri(String name) {
        return name.toLowerCase(Locale.ROOT).startsWith("multipaxos:");
    }

    private static List<String> machines(X509Certificate certificate) {
        List<String> machines = new ArrayList<>();
        for (List<?> alternative : alternatives(certificate)) {
            Object type = alternative.get(0);
            String name = String.valueOf(alternative.get(1));
            if (type.equals(URI) && isClusterUri(name)) {
                return List.of();
            } else if (type.equals(URI) && name.startsWith(NamePattern.SPIFFE)) {
                machines.add(name);
            } else if (type.equals(DNS) && !name.contains("/")) { // A DNS name must not pass for a SPIFFE id.
                machines.add(name.toLowerCase(Locale.ROOT));
            }
        }
        return Collections.unmodifiableList(machines);
    }

    /**
     * Reads the identities in this process's own certificate.
     *
     * @param file the certificate's file, for the error message
     * @return the identities
     * @throws IOException if the certificate has no identity, or has identities in several clusters
     */
    static CertificateNames own(X509Certificate certificate, Path file, AcceptedNames accepted) throws IOException {
        boolean acceptsMembers =
                !accepted.members().isEmpty() || !accepted.cluster().isEmpty();
        if (acceptsMembers && !machines(certificate).isEmpty()) {
            return of(certificate, accepted.cluster(), accepted);
        }
        Set<String> clusters = new TreeSet<>();
        names(certificate).forEach(name -> clusters.add(cluster(name)));
        if (clusters.size() != 1) {
            throw new IOException("the certificate of " + subject(certificate) + " in " + file + " names "
                    + (clusters.isEmpty() ? "no node and no client" : "several clusters, " + clusters)
                    + ". Its subject alternative names must include a URI multipaxos://CLUSTER/node/ID or"
                    + " multipaxos://CLUSTER/client/NAME; found: " + text(certificate)
                    + ". To use a DNS name or a SPIFFE id instead, set the members' names (" + MEMBERS_SETTING + ")");
        }
        String cluster = clusters.iterator().next();
        if (!accepted.cluster().isEmpty() && !accepted.cluster().equals(cluster)) {
            throw new IOException("the certificate in " + file + " names cluster " + cluster
                    + ", but the member patterns include multipaxos://" + accepted.cluster() + " (" + MEMBERS_SETTING
                    + "): use the same cluster name in both");
        }
        return of(certificate, cluster, accepted);
    }

    /**
     * {@return the subject of a certificate, safe for the log} The text is sanitized because the certificate's creator
     * controls it. If the subject is empty, as is usual with cert-manager, the alternative names are returned.
     */
    static String subject(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().toString();
        return subject.isEmpty() ? text(certificate) : PeerText.oneLine(subject);
    }

    /** {@return the issuer of a certificate, safe for the log} */
    static String issuer(X509Certificate certificate) {
        return PeerText.oneLine(certificate.getIssuerX500Principal().toString());
    }

    private static String cluster(Matcher name) {
        return name.group(1).toLowerCase(Locale.ROOT);
    }

    private static List<Matcher> names(X509Certificate certificate) {
        List<Matcher> names = new ArrayList<>();
        for (List<?> alternative : alternatives(certificate)) {
            Matcher name = NAME.matcher(String.valueOf(alternative.get(1)));
            if (alternative.get(0).equals(URI) && name.matches()) {
                names.add(name);
            }
        }
        return names;
    }

    /** {@return the subject alternative names of a certificate, safe for the log} */
    static String text(X509Certificate certificate) {
        String text = alternatives(certificate).stream()
                .map(alternative -> String.valueOf(alternative.get(1)))
                .collect(Collectors.joining(", "));
        return text.isEmpty() ? "none" : PeerText.oneLine(text);
    }

    private static Collection<List<?>> alternatives(X509Certificate certificate) {
        try {
            Collection<List<?>> found = certificate.getSubjectAlternativeNames();
            return found == null ? List.of() : found;
        } catch (CertificateParsingException e) {
            return List.of(); // Such a certificate has no identity.
        }
    }

    @Override
    public @Nullable String identityProblem() {
        if (!machines.isEmpty()) {
            return isMember() || firstMatch(accepted.clients()) != null
                    ? null
                    : "a certificate for " + all + " matches neither the member patterns " + accepted.members()
                            + " (Tls.withMembers) nor the client patterns " + accepted.clients() + " (Tls.withClients)";
        } else if (cluster.isEmpty()) {
            return machineProblem();
        }
        return nodes.isEmpty() && clients.isEmpty()
                ? "a certificate for " + all + " names no node or client of cluster " + cluster
                        + ": its subject alternative names must include the URI multipaxos://" + cluster
                        + "/node/ID or /client/NAME"
                : null;
    }

    @Override
    public @Nullable String noNode() {
        if (isJudgedByPatterns()) {
            return machineProblem();
        }
        return nodes.isEmpty() ? "a certificate for " + all + " names no node of cluster " + cluster : null;
    }

    @Override
    public @Nullable String problem(int node) {
        if (isJudgedByPatterns()) {
            return machineProblem();
        }
        return nodes.contains(node)
                ? null
                : "a certificate for " + all + " does not identify node " + node + " of cluster " + cluster
                        + ": that requires the URI multipaxos://" + cluster + "/node/" + node
                        + " among its subject alternative names";
    }

    /**
     * {@return the client's name} A node that connects as a client is named {@code node/ID}, or
     * {@code node/NAME} with a machine certificate. No other client can have such a name.
     */
    @Override
    public String client() {
        if (!machines.isEmpty()) {
            String member = firstMatch(accepted.members());
            return member != null ? "node/" + member : Objects.requireNonNull(firstMatch(accepted.clients()));
        }
        return clients.isEmpty()
                ? "node/" + nodes.iterator().next()
                : clients.iterator().next();
    }

    /** {@return whether the certificate authenticates a member} */
    boolean isMember() {
        return !nodes.isEmpty() || firstMatch(accepted.members()) != null;
    }

    private boolean isJudgedByPatterns() {
        return !machines.isEmpty() || cluster.isEmpty();
    }

    /** {@return why this is not a member's machine certificate; null if it is} */
    private @Nullable String machineProblem() {
        if (machines.isEmpty()) {
            return "a certificate for " + all + " is not a machine certificate, which has a DNS name or a SPIFFE id"
                    + " and no multipaxos:// URI. To accept this cluster's multipaxos:// certificates too, add"
                    + " multipaxos://CLUSTER to the member patterns (" + MEMBERS_SETTING + ")";
        }
        return isMember()
                ? null
                : "a certificate for " + all + " matches none of the member patterns " + accepted.members() + " ("
                        + MEMBERS_SETTING + ")";
    }

    /** {@return the machine name that matches the earliest pattern; null if none matches} */
    private @Nullable String firstMatch(List<NamePattern> patterns) {
        return patterns.stream()
                .flatMap(pattern -> machines.stream().filter(pattern::matches))
                .findFirst()
                .orElse(null);
    }
}
