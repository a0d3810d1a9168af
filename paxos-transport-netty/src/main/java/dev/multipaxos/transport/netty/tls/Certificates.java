package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.transport.netty.io.OwnThread;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * TLS with certificates from files, which are reloaded when they change. An existing connection keeps the certificates
 * that it started with.
 *
 * Thread-safe. Only one thread polls the files.
 */
public final class Certificates extends TlsContext {

    private static final OneLineLog LOG = OneLineLog.of(Certificates.class);

    private final TlsSettings settings;
    private final ExpiryWarnings warnings = new ExpiryWarnings(LOG);
    private volatile LoadedTlsContext loadedTlsContext;
    private volatile CertificateStatus status;
    private volatile @Nullable ReconnectProbe probe; // null for a client

    // The following fields are owned by the thread that polls the files.
    private List<byte[]> contents;
    private String lastError = ""; // the error of the last poll
    // Whether peers would reject the certificate that was loaded at startup. A reload never accepts such a certificate.
    private boolean startedWithFlaw;
    private IntSupplier node = () -> 0;
    private String loggedError = ""; // the last error that was logged

    /**
     * Reads the files.
     *
     * @param settings the TLS configuration, which specifies the files
     * @param threadPrefix the start of the names of the threads that read the files and do the slow TLS work
     * @throws IOException if a file is invalid; the message gives the file and the remedy
     */
    public static Certificates load(TlsSettings settings, String threadPrefix) throws IOException {
        return OwnThread.call(threadPrefix + "-start", () -> new Certificates(settings, threadPrefix));
    }

    private Certificates(TlsSettings settings, String threadPrefix) throws IOException {
        super(settings.policy(), threadPrefix);
        this.settings = settings;
        this.contents = contents();
        this.loadedTlsContext = LoadedTlsContext.of(settings, contents);
        this.status = new CertificateStatus(validity(loadedTlsContext, settings.files()), "");
    }

    private static List<CertificateStatus.Certificate> validity(LoadedTlsContext loaded, TlsFiles files) {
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

    @Override
    public CertificateStatus status() {
        return status;
    }

    /**
     * Updates the status. An expired certificate is not listed as a problem here, because the node itself detects
     * expiry from the validity dates in the status.
     */
    private void publishStatus() {
        List<CertificateStatus.Certificate> certificates = validity(loadedTlsContext, settings.files());
        long now = System.currentTimeMillis();
        boolean datesAreValid =
                certificates.stream().allMatch(each -> each.notBeforeMillis() <= now && now < each.notAfterMillis());
        String problem = loggedError;
        if (problem.isEmpty() && startedWithFlaw && datesAreValid) {
            String flaw = flaw(loadedTlsContext);
            problem = flaw == null
                    ? ""
                    : "other members refuse the certificate in "
                            + settings.files().certificateFile() + ": " + flaw;
        }
        ReconnectProbe peers = probe;
        status = new CertificateStatus(
                certificates, problem.isEmpty() && datesAreValid && peers != null ? peers.problem() : problem);
    }

    /** Sets the probe that checks, after each reload, that new connections to the peers still work. */
    public void checkPeersWith(ReconnectProbe peers) {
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

    /** Logs any problem with the certificates, and starts polling the files periodically. */
    @Override
    public void begin(IntSupplier self) {
        node = self;
        String flaw = flaw(loadedTlsContext);
        if (flaw != null) {
            startedWithFlaw = true;
            LOG.warn(
                    "peers will reject this certificate: {}. Correct {}; the files are reloaded automatically",
                    flaw,
                    files());
        }
        publishStatus();
        warnings.warnIfDue(loadedTlsContext.credentials(), files());
        threads().repeat(this::pollFiles, settings.checkEvery());
    }

    /** {@return why peers would reject this process's certificate; null if they would accept it} */
    private @Nullable String flaw(LoadedTlsContext read) {
        int own = node.getAsInt();
        String problem = own == 0 ? null : read.names().problem(own);
        return problem == null ? read.flaw() : problem;
    }

    private List<Path> files() {
        return settings.files().paths();
    }

    private void pollFiles() {
        try {
            renew();
            lastError = "";
            loggedError = "";
        } catch (IOException
                | RuntimeException
                | LinkageError e) { // A jar may have been replaced. Polling must continue regardless.
            String now = PeerText.oneLine(String.valueOf(e.getMessage()));
            if (now.equals(lastError)
                    && !now.equals(loggedError)) { // The first failure is not logged: a file may be half written.
                loggedError = now;
                LOG.warn("the TLS files changed but cannot be used; keeping the previous certificate: {}", now);
            }
            lastError = now;
        }
        ReconnectProbe peers = probe;
        if (peers != null) {
            peers.run();
        }
        publishStatus();
        warnings.warnIfDue(loadedTlsContext.credentials(), files());
    }

    private void renew() throws IOException {
        List<byte[]> now = contents();
        if (Arrays.deepEquals(now.toArray(), contents.toArray())) {
            return;
        }
        LoadedTlsContext renewed = LoadedTlsContext.of(settings, now);
        if (renewed.names().cluster().isEmpty()
                != loadedTlsContext.names().cluster().isEmpty()) {
            throw new IOException(settings.files().certificateFile() + ": to switch between a multipaxos:// certificate"
                    + " and a machine certificate, add multipaxos://CLUSTER to Tls.withMembers and restart");
        }
        if (!renewed.names().cluster().equals(loadedTlsContext.names().cluster())) {
            throw new IOException(settings.files().certificateFile() + ": the certificate is for cluster "
                    + renewed.names().cluster() + ", but this process belongs to "
                    + loadedTlsContext.names().cluster()
                    + ". If the previous cluster name was wrong, restart this process");
        }
        String flaw = flaw(renewed);
        if (flaw != null) {
            throw new IOException(
                    settings.files().certificateFile() + ": peers would reject the certificate, because " + flaw);
        }
        loadedTlsContext = renewed;
        contents = now;
        warnings.reset();
        ReconnectProbe peers = probe;
        if (peers != null) {
            peers.reloaded();
        }
        LOG.info(
                "new connections use the new certificate {} of {}, valid until {}, and trust {}",
                own().getSerialNumber().toString(16),
                CertificateNames.subject(own()),
                own().getNotAfter().toInstant(),
                renewed.credentials().authorities().stream()
                        .map(CertificateNames::subject)
                        .toList());
    }

    /** {@return the certificate that is presented to peers} */
    public X509Certificate own() {
        return loadedTlsContext.credentials().certificate();
    }

    @Override
    public int certifiedNode() {
        Set<Integer> nodes = loadedTlsContext.names().nodes();
        return nodes.size() == 1 ? nodes.iterator().next() : 0;
    }

    @Override
    SslEngines engines() {
        return loadedTlsContext.engines();
    }

    @Override
    PeerIdentity identify(X509Certificate trusted) {
        return CertificateNames.of(trusted, loadedTlsContext.names().cluster(), settings.accepted());
    }

    @Override
    String explainDistrust(String alert) {
        Instant expiry = own().getNotAfter().toInstant();
        return expiry.isBefore(Instant.now())
                ? "this side's certificate has expired, on " + expiry
                : "it does not trust this side's certificate (" + alert + "). It must trust the CA "
                        + CertificateNames.issuer(own());
    }
}
