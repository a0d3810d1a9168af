package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.wire.PeerText;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Builds human-readable explanations of TLS failures. In the messages, "it" refers to the peer. */
public final class TlsDiagnostics {

    /** Matches the JDK's message for a TLS alert received from the peer. */
    private static final Pattern ALERT = Pattern.compile("fatal alert: (\\w+)");

    private TlsDiagnostics() {}

    /** {@return whether the peer appears not to use TLS} */
    public static boolean isPlain(Throwable failure) {
        return failure instanceof NotSslRecordException || (alert(failure) == null && isClosed(failure));
    }

    /**
     * Explains a TLS failure.
     * @param failure the exception from Netty or the JDK
     * @param own this side's TLS
     * @return a message without the peer's address
     */
    public static String text(Throwable failure, TlsContext own) {
        String alert = alert(failure);
        if (failure instanceof NotSslRecordException) {
            return "it does not use TLS, but this side does: give it the secret or a certificate too. While a cluster"
                    + " migrates to TLS, its members need Tls.withPlainToo(true)";
        } else if (alert != null) {
            return "it rejected the TLS handshake: " + meaning(alert, own) + ". See its log for details";
        } else if (isClosed(failure)
                || failure.getCause() instanceof ClosedChannelException
                || isUnencryptedAlert(failure)) {
            return "it closed the connection during the TLS handshake; it may not use TLS, or its log may"
                    + " give the reason";
        }
        return "this side rejected the TLS handshake: " + why(failure);
    }

    private static @Nullable String alert(Throwable failure) {
        Matcher alert = ALERT.matcher(String.valueOf(failure.getMessage()));
        return failure instanceof SSLException && alert.find() ? alert.group(1).toLowerCase(Locale.ROOT) : null;
    }

    private static boolean isClosed(Throwable failure) {
        return failure instanceof ClosedChannelException
                || String.valueOf(failure.getMessage()).startsWith("Connection closed while SSL/TLS handshake");
    }

    /** A peer that gives up before it has the keys sends the two bytes of an alert in clear text. */
    private static boolean isUnencryptedAlert(Throwable failure) {
        return why(failure).contains("Unexpected plaintext alert");
    }

    /**
     * Interprets an alert. The JDK's alerts reveal little more than that a certificate was rejected, so the likely
     * cause is derived from this side's own credentials.
     */
    private static String meaning(String alert, TlsContext own) {
        return switch (alert) {
            case "certificate_unknown", "unknown_ca", "bad_certificate", "certificate_expired" ->
                own.explainDistrust(alert);
            case "certificate_required" -> "this side presented no certificate";
            case "protocol_version" -> "the two sides have no TLS version in common";
            default -> alert;
        };
    }

    /** {@return why this side rejected a certificate or a handshake} */
    static String why(Throwable failure) {
        Throwable deepest = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof DiagnosticTrustManager.UntrustedCertificateException) {
                return String.valueOf(cause.getMessage());
            } else if (cause instanceof CertificateExpiredException) {
                return "it has expired (" + cause.getMessage() + ")";
            } else if (cause instanceof CertificateNotYetValidException) {
                return "it is not valid yet (" + cause.getMessage() + "), or a clock is wrong";
            } else if (cause instanceof CertPathBuilderException) {
                return "it was not signed by any trusted CA";
            }
            deepest = cause;
        }
        String message = Objects.requireNonNullElse(deepest.getMessage(), deepest.toString());
        boolean showsNone = message.endsWith("Empty client certificate chain");
        return showsNone ? "it presented no certificate" : PeerText.oneLine(message);
    }
}
