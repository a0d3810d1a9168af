package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.wire.PeerText;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The identities that a certificate has in one cluster, taken from the URIs among its subject alternative names. A
 * node's certificate is also valid for connecting as a client, because a node must connect as a client before it joins.
 * A client's certificate never authenticates a node.
 *
 * @param cluster the name of the cluster
 * @param nodes the node ids that the certificate has in that cluster
 * @param clients the client names that the certificate has in that cluster
 * @param all all subject alternative names, for messages
 */
public record CertificateNames(String cluster, Set<Integer> nodes, Set<String> clients, String all) {

    private static final Pattern NAME =
            Pattern.compile("(?i:multipaxos)://([^/?#\\s]+)/(?:node/([1-9]\\d{0,8})|client/([^/?#\\s]+))");

    private static final int URI = 6;

    /** {@return the identities that a certificate has in a cluster} */
    static CertificateNames of(X509Certificate certificate, String cluster) {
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
        return new CertificateNames(cluster, nodes, clients, text(certificate));
    }

    /**
     * Reads the identities in this process's own certificate.
     *
     * @param file the certificate's file, for the error message
     * @return the identities
     * @throws IOException if the certificate has no identity, or has identities in several clusters
     */
    static CertificateNames own(X509Certificate certificate, Path file) throws IOException {
        Set<String> clusters = new TreeSet<>();
        names(certificate).forEach(name -> clusters.add(cluster(name)));
        if (clusters.size() != 1) {
            throw new IOException("the certificate of " + subject(certificate) + " in " + file + " names "
                    + (clusters.isEmpty() ? "no node and no client" : "several clusters, " + clusters)
                    + ". Its subject alternative names must include a URI multipaxos://CLUSTER/node/ID or"
                    + " multipaxos://CLUSTER/client/NAME; found: " + text(certificate));
        }
        return of(certificate, clusters.iterator().next());
    }

    /**
     * {@return the subject of a certificate, safe for the log} The text is sanitized because the certificate's creator
     * controls it.
     */
    static String subject(X509Certificate certificate) {
        return PeerText.oneLine(certificate.getSubjectX500Principal().toString());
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

    /**
     * {@return why this certificate identifies neither a node nor a client; null if it has a valid identity} The
     * message is shown on both sides of the connection.
     */
    public @Nullable String identityProblem() {
        return nodes.isEmpty() && clients.isEmpty()
                ? "a certificate for " + all + " names no node or client of cluster " + cluster
                        + ": its subject alternative names must include the URI multipaxos://" + cluster
                        + "/node/ID or /client/NAME"
                : null;
    }

    /** {@return why this is not a node's certificate; null if it is} Both sides see the message. */
    public @Nullable String noNode() {
        return nodes.isEmpty() ? "a certificate for " + all + " names no node of cluster " + cluster : null;
    }

    /** {@return why this is not the given node's certificate; null if it is} Both sides see the message. */
    public @Nullable String problem(int node) {
        return nodes.contains(node)
                ? null
                : "a certificate for " + all + " does not identify node " + node + " of cluster " + cluster
                        + ": that requires the URI multipaxos://" + cluster + "/node/" + node
                        + " among its subject alternative names";
    }

    /**
     * {@return the client's name} A node that connects as a client is named {@code node/ID}, which is not a valid name
     * for any other client.
     */
    public String client() {
        return clients.isEmpty()
                ? "node/" + nodes.iterator().next()
                : clients.iterator().next();
    }
}
