package dev.multipaxos.transport.netty;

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
 * Whom a certificate names in one cluster, by URIs among its subject alternative names. A node that has a certificate
 * may also come as a client, as it does before it joins; a client is never a node.
 *
 * @param cluster the name of the cluster
 * @param nodes the ids of the nodes that it names there
 * @param clients the clients that it names there
 * @param all everything that it names, for people
 */
record CertificateNames(String cluster, Set<Integer> nodes, Set<String> clients, String all) {

    private static final Pattern NAME =
            Pattern.compile("(?i:multipaxos)://([^/?#\\s]+)/(?:node/([1-9]\\d{0,8})|client/([^/?#\\s]+))");

    private static final int URI = 6;

    /** {@return whom a certificate names in a cluster} */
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
     * Reads an own certificate.
     *
     * @param file where it came from, for the message
     * @return whom it names
     * @throws IOException if it names nobody, or somebody in several clusters
     */
    static CertificateNames own(X509Certificate certificate, Path file) throws IOException {
        Set<String> clusters = new TreeSet<>();
        names(certificate).forEach(name -> clusters.add(cluster(name)));
        if (clusters.size() != 1) {
            throw new IOException("the certificate of " + subject(certificate) + " in " + file + " names "
                    + (clusters.isEmpty() ? "no node and no client" : "several clusters, " + clusters)
                    + ". Among its subject alternative names there must be a URI multipaxos://CLUSTER/node/ID, or"
                    + " multipaxos://CLUSTER/client/NAME; there are " + text(certificate));
        }
        return of(certificate, clusters.iterator().next());
    }

    /** {@return the subject of a certificate, safe for the log} Whoever created the certificate chose the text. */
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
            return List.of(); // then it names nobody
        }
    }

    /** {@return why nobody with this certificate is let in, for both sides; null if somebody is} */
    @Nullable
    String stranger() {
        return nodes.isEmpty() && clients.isEmpty()
                ? "a certificate for " + all + " names nobody of cluster " + cluster
                        + ": it takes the URI multipaxos://" + cluster
                        + "/node/ID or /client/NAME among its subject alternative names"
                : null;
    }

    /** {@return why this is the certificate of no node, for both sides; null if it is that of one} */
    @Nullable
    String noNode() {
        return nodes.isEmpty() ? "a certificate for " + all + " names no node of cluster " + cluster : null;
    }

    /** {@return why this is not the certificate of a node, for both sides; null if it is} */
    @Nullable
    String problem(int node) {
        return nodes.contains(node)
                ? null
                : "a certificate for " + all + " is not that of node " + node + " of cluster " + cluster
                        + ", which has the URI multipaxos://" + cluster + "/node/" + node
                        + " among its subject alternative names";
    }

    /** {@return the client's name; a node that comes as a client is {@code node/ID}, which no client can be called} */
    String client() {
        return clients.isEmpty()
                ? "node/" + nodes.iterator().next()
                : clients.iterator().next();
    }
}
