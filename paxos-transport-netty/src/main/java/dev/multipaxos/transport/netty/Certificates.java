package dev.multipaxos.transport.netty;

import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.wire.PeerText;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntSupplier;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificates of a node or client. This class creates TLS handlers, extracts the identities from peer
 * certificates, and reloads the files when they change. An existing connection keeps the certificates that it started
 * with.
 *
 * Thread-safe. Only one thread polls the files.
 */
final class Certificates implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

    /** The maximum wait for the TLS close notification to be flushed to a peer that does not read it. */
    private static final long LAST_WORDS_MILLIS_MAX = 500;

    private final TlsSettings settings;
    private final TlsThreads threads;
    private final ExpiryWarnings warnings = new ExpiryWarnings(LOG);
    private volatile InUse inUse;
    private volatile CertificateStatus status;
    private volatile @Nullable ReconnectProbe probe; // null for a client

    // The following fields are owned by the thread that polls the files.
    private List<byte[]> contents;
    private String trouble = ""; // the error of the last poll
    private boolean startedWithFlaw; // Only the initial files can be flawed; a reload rejects flawed files.
    private IntSupplier node = () -> 0;
    private String told = ""; // the last error that was logged

    /**
     * Reads the files.
     * @param settings the TLS configuration, which names the files
     * @param threadNames the name for the threads that do the slow TLS work
     * @throws IOException if a file is invalid; the message names the file and the remedy
     */
    Certificates(TlsSettings settings, String threadNames) throws IOException {
        this.settings = settings;
        this.threads = new TlsThreads(threadNames);
        this.contents = contents();
        this.inUse = InUse.of(settings.files(), contents);
        this.status = new CertificateStatus(validity(inUse, settings.files()), "");
    }

    private static List<CertificateStatus.Certificate> validity(InUse loaded, TlsFiles files) {
        Credentials credentials = loaded.credentials();
        return credentials.trustPath().stream()
                .map(certificate -> new CertificateStatus.Certificate(
                        CertificateNames.subject(certificate) + " in "
                                + (credentials.chain().contains(certificate)
                                        ? files.certificateFile()
                                        : files.authorityFile()),
                        certificate.getNotBefore().toInstant().toEpochMilli(),
                        certificate.getNotAfter().toInstant().toEpochMilli()))
                .toList();
    }

    /** {@return the certificates in use, and why the files would not work after a restart} It does not block. */
    CertificateStatus status() {
        return status;
    }

    /** Expiry is not reported as a problem of the files, because the node detects it from the dates. */
    private void publishStatus() {
        List<CertificateStatus.Certificate> certificates = validity(inUse, settings.files());
        long now = System.currentTimeMillis();
        boolean datesAreValid =
                certificates.stream().allMatch(each -> each.notBeforeMillis() <= now && now < each.notAfterMillis());
        String problem = told;
        if (problem.isEmpty() && startedWithFlaw && datesAreValid) {
            String flaw = flaw(inUse);
            problem = flaw == null
                    ? ""
                    : "other members refuse the certificate in "
                            + settings.files().certificateFile() + ": " + flaw;
        }
        ReconnectProbe peers = probe;
        status = new CertificateStatus(
                certificates, problem.isEmpty() && datesAreValid && peers != null ? peers.problem() : problem);
    }

    /** Sets the probe that checks the peers after each reload. */
    void checkPeersWith(ReconnectProbe peers) {
        probe = peers;
    }

    private List<byte[]> contents() throws IOException {
        List<byte[]> read = new ArrayList<>();
        for (Path file : settings.files().paths()) {
            try {
                read.add(Files.readAllBytes(file));
            } catch (IOException e) {
                throw new IOException("cannot read the TLS file " + file + ": " + e, e);
            }
        }
        return read;
    }

    /**
     * Logs any problem with the certificates, and starts polling the files periodically.
     * @param self supplies this node's id; 0 for a client, or while the id is unknown
     */
    void begin(IntSupplier self) {
        node = self;
        String flaw = flaw(inUse);
        if (flaw != null) {
            startedWithFlaw = true;
            LOG.warn(
                    "peers will reject this certificate: {}. Correct {}; the files are reloaded" + " automatically",
                    flaw,
                    files());
        }
        publishStatus();
        warnings.look(inUse.credentials(), files());
        threads.repeat(this::look, settings.checkEvery());
    }

    /** {@return why peers would reject this process's certificate; null if they would accept it} */
    private @Nullable String flaw(InUse read) {
        int own = node.getAsInt();
        String problem = own == 0 ? null : read.names().problem(own);
        return problem == null ? read.flaw() : problem;
    }

    private List<Path> files() {
        return settings.files().paths();
    }

    private void look() {
        try {
            renew();
            trouble = "";
            told = "";
        } catch (IOException
                | RuntimeException
                | LinkageError e) { // A jar may have been replaced. Polling must continue regardless.
            String now = PeerText.oneLine(String.valueOf(e.getMessage()));
            if (now.equals(trouble) && !now.equals(told)) { // On the first failure, a file may be only partly written.
                told = now;
                LOG.warn("the TLS files changed but cannot be used; keeping the previous certificate: {}", now);
            }
            trouble = now;
        }
        ReconnectProbe peers = probe;
        if (peers != null) {
            peers.run();
        }
        publishStatus();
        warnings.look(inUse.credentials(), files());
    }

    private void renew() throws IOException {
        List<byte[]> now = contents();
        if (Arrays.deepEquals(now.toArray(), contents.toArray())) {
            return;
        }
        InUse renewed = InUse.of(settings.files(), now);
        if (!renewed.names().cluster().equals(inUse.names().cluster())) {
            throw new IOException(settings.files().certificateFile() + ": the certificate is for cluster "
                    + renewed.names().cluster() + ", but this process belongs to "
                    + inUse.names().cluster() + ". If the previous cluster name was wrong, restart this process");
        }
        String flaw = flaw(renewed);
        if (flaw != null) {
            throw new IOException(
                    settings.files().certificateFile() + ": peers would reject the certificate, because " + flaw);
        }
        inUse = renewed;
        contents = now;
        warnings.begin();
        ReconnectProbe peers = probe;
        if (peers != null) {
            peers.reloaded();
        }
        LOG.info(
                "new connections use the new certificate {} of {}, valid until {}",
                own().getSerialNumber().toString(16),
                CertificateNames.subject(own()),
                own().getNotAfter().toInstant());
    }

    /** {@return whether plaintext connections are also accepted and opened} */
    boolean plainToo() {
        return settings.plainToo();
    }

    /** {@return the certificate that is presented to peers} */
    X509Certificate own() {
        return inUse.credentials().certificate();
    }

    /** {@return the TLS handler for an inbound connection} */
    SslHandler accepting(ByteBufAllocator allocator) {
        return handler(inUse.accepts(), allocator);
    }

    /** {@return the TLS handler for an outbound connection} */
    SslHandler dialling(ByteBufAllocator allocator) {
        return handler(inUse.dials(), allocator);
    }

    private SslHandler handler(SslContext context, ByteBufAllocator allocator) {
        SslHandler handler = context.newHandler(allocator, threads);
        SSLParameters parameters = handler.engine().getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(""); // The node's identity is verified instead of its host name.
        handler.engine().setSSLParameters(parameters);
        handler.setHandshakeTimeoutMillis(0); // The connection's handshake deadline also covers the TLS handshake.
        handler.setCloseNotifyFlushTimeoutMillis(LAST_WORDS_MILLIS_MAX);
        return handler;
    }

    /** {@return the identities in the certificate that the peer presented} */
    CertificateNames names(SSLSession session) throws SSLPeerUnverifiedException {
        X509Certificate shown = (X509Certificate) session.getPeerCertificates()[0];
        return CertificateNames.of(shown, inUse.names().cluster());
    }

    /** {@return the threads that do the work of handshakes} */
    TlsThreads threads() {
        return threads;
    }

    /** Stops the handshake threads. Called after every connection is closed. */
    @Override
    public void close() {
        threads.close();
    }
}
