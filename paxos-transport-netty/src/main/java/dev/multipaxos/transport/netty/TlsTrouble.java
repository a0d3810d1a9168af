package dev.multipaxos.transport.netty;

import dev.multipaxos.wire.PeerText;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Says for people why there is no TLS with the other side, which is "it". */
final class TlsTrouble {

    /** What the other side has said, in the words of Java. */
    private static final Pattern ALERT = Pattern.compile("fatal alert: (\\w+)");

    private TlsTrouble() {}

    /** {@return whether the other side seems to know nothing of TLS} */
    static boolean isPlain(Throwable failure) {
        return failure instanceof NotSslRecordException || (alert(failure) == null && isClosed(failure));
    }

    /**
     * Says what went wrong.
     *
     * @param failure what Netty or Java say
     * @param own the certificate of this side
     * @return a text without the other side's address
     */
    static String text(Throwable failure, X509Certificate own) {
        String alert = alert(failure);
        if (failure instanceof NotSslRecordException) {
            return "it speaks no TLS, and this side does: give it a certificate, too. While a cluster moves to TLS its members"
                    + " have Tls.withPlainToo(true)";
        } else if (alert != null) {
            return "it refuses TLS with this side: " + meaning(alert, own) + ". Its log says more";
        } else if (isClosed(failure)) {
            return "it closed the connection before TLS was agreed on; its log may say why, or it speaks none";
        }
        return "this side refuses TLS with it: " + why(failure);
    }

    private static @Nullable String alert(Throwable failure) {
        Matcher alert = ALERT.matcher(String.valueOf(failure.getMessage()));
        return failure instanceof SSLException && alert.find() ? alert.group(1).toLowerCase(Locale.ROOT) : null;
    }

    private static boolean isClosed(Throwable failure) {
        return failure instanceof ClosedChannelException
                || String.valueOf(failure.getMessage()).startsWith("Connection closed while SSL/TLS handshake");
    }

    /** Java tells the other side little more than that it does not like a certificate; whose it is knows it better. */
    private static String meaning(String alert, X509Certificate own) {
        return switch (alert) {
            case "certificate_unknown", "unknown_ca", "bad_certificate", "certificate_expired" ->
                own.getNotAfter().toInstant().isBefore(Instant.now())
                        ? "this side's certificate has expired, "
                                + own.getNotAfter().toInstant()
                        : "it does not believe this side's certificate (" + alert + "). It must know the authority "
                                + CertificateNames.issuer(own);
            case "certificate_required" -> "this side shows no certificate";
            case "protocol_version" -> "the two have no version of TLS in common";
            default -> alert;
        };
    }

    /** {@return why a certificate or a handshake is refused here} */
    static String why(Throwable failure) {
        Throwable deepest = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof Believed.Unbelieved) {
                return String.valueOf(cause.getMessage());
            } else if (cause instanceof CertificateExpiredException) {
                return "it has expired (" + cause.getMessage() + ")";
            } else if (cause instanceof CertificateNotYetValidException) {
                return "it is not valid yet (" + cause.getMessage() + "), or a clock is wrong";
            } else if (cause instanceof CertPathBuilderException) {
                return "none of the authorities that are known here has signed it";
            }
            deepest = cause;
        }
        String message = String.valueOf(deepest.getMessage());
        boolean showsNone = message.endsWith("Empty client certificate chain");
        return showsNone ? "it shows no certificate" : PeerText.oneLine(message);
    }
}
