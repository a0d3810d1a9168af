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
 * The certificates of a node or client: makes TLS with them, tells whom those of others name, and reads the files again
 * when they have changed. A connection keeps what it began with.
 *
 * <p>Thread-safe. Only one thread looks at the files.
 */
final class Certificates implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

    /** Whoever does not read the end of a connection is not waited for longer. */
    private static final long LAST_WORDS_MILLIS_MAX = 500;

    private final Tls settings;
    private final TlsThreads threads;
    private final ExpiryWarnings warnings = new ExpiryWarnings(LOG);
    private volatile InUse inUse;
    private volatile CertificateStatus status;
    private volatile @Nullable ReconnectProbe probe; // null for a client

    // Whoever looks at the files has these.
    private List<byte[]> contents;
    private String trouble = ""; // of the last look
    private boolean startedWithFlaw; // files that are reloaded later are rejected if they have one
    private IntSupplier node = () -> 0;
    private String told = ""; // what trouble was logged last

    /**
     * Reads the files.
     *
     * @param settings where they are
     * @param threadNames how the threads are called that do what takes long
     * @throws IOException if they make no sense; the message names the file, and says what to do
     */
    Certificates(Tls settings, String threadNames) throws IOException {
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

    /** An expired certificate is no problem of the files: the node sees that from the dates. */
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
                throw new IOException("the file " + file + ", which TLS needs, cannot be read: " + e, e);
            }
        }
        return read;
    }

    /**
     * Says what is wrong with the certificates, and looks at the files now and then from now on.
     *
     * @param self tells this node's id; 0 for a client, or while it is not known yet
     */
    void begin(IntSupplier self) {
        node = self;
        String flaw = flaw(inUse);
        if (flaw != null) {
            startedWithFlaw = true;
            LOG.warn("others will refuse this side: {}. Correct {}, which are read again by themselves", flaw, files());
        }
        publishStatus();
        warnings.look(inUse.credentials(), files());
        threads.repeat(this::look, settings.checkEvery());
    }

    /** {@return why others refuse a certificate of this side; null if they do not} */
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
                | LinkageError e) { // a jar may have been replaced; look again all the same
            String now = PeerText.oneLine(String.valueOf(e.getMessage()));
            if (now.equals(trouble) && !now.equals(told)) { // the first time a file may have been half written
                told = now;
                LOG.warn("the files for TLS have changed and are not used, the former certificate is: {}", now);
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
            throw new IOException(settings.files().certificateFile() + ": it is for cluster "
                    + renewed.names().cluster() + ", and this side belongs to "
                    + inUse.names().cluster() + ". If that was wrong, start this side again");
        }
        String flaw = flaw(renewed);
        if (flaw != null) {
            throw new IOException(settings.files().certificateFile() + ": others would refuse it, as " + flaw);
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

    /** {@return whether connections without TLS are taken and made, too} */
    boolean plainToo() {
        return settings.plainToo();
    }

    /** {@return the certificate that is shown to others} */
    X509Certificate own() {
        return inUse.credentials().certificate();
    }

    /** {@return what makes TLS on a connection that was accepted} */
    SslHandler accepting(ByteBufAllocator allocator) {
        return handler(inUse.accepts(), allocator);
    }

    /** {@return what makes TLS on a connection that is dialled} */
    SslHandler dialling(ByteBufAllocator allocator) {
        return handler(inUse.dials(), allocator);
    }

    private SslHandler handler(SslContext context, ByteBufAllocator allocator) {
        SslHandler handler = context.newHandler(allocator, threads);
        SSLParameters parameters = handler.engine().getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(""); // what counts is the name of the node, not of its machine
        handler.engine().setSSLParameters(parameters);
        handler.setHandshakeTimeoutMillis(0); // the greeting has a deadline, of which this is a part
        handler.setCloseNotifyFlushTimeoutMillis(LAST_WORDS_MILLIS_MAX);
        return handler;
    }

    /** {@return whom the certificate names that the other side has shown} */
    CertificateNames names(SSLSession session) throws SSLPeerUnverifiedException {
        X509Certificate shown = (X509Certificate) session.getPeerCertificates()[0];
        return CertificateNames.of(shown, inUse.names().cluster());
    }

    /** {@return the threads that do the work of handshakes} */
    TlsThreads threads() {
        return threads;
    }

    /** Ends the work of handshakes. Called after every connection is closed. */
    @Override
    public void close() {
        threads.close();
    }
}
