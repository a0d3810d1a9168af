package dev.multipaxos.sql.shell;

import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The TLS options, which have the same names as those of the {@code paxos} command. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class TlsOptions {
    @Option(names = "--certificate", paramLabel = "FILE", description = "For TLS: the certificate, in PEM format.")
    private @Nullable Path certificate;

    @Option(names = "--key", paramLabel = "FILE", description = "For TLS: its private key, in PEM format.")
    private @Nullable Path key;

    @Option(names = "--trust", paramLabel = "FILE", description = "For TLS: the trusted authorities, in PEM format.")
    private @Nullable Path trust;

    @Option(names = "--key-store", paramLabel = "FILE", description = "For TLS, instead: a PKCS#12 or JKS key store.")
    private @Nullable Path keyStore;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "A file whose first line is the password of the key store.")
    private @Nullable Path passwordFile;

    @Option(
            names = "--member-names",
            paramLabel = "PATTERN",
            split = ",",
            description = "For TLS: patterns for the members' DNS names or SPIFFE ids.")
    private String[] memberNames = {};

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /**
     * {@return the TLS settings; null for plain TCP}
     *
     * @param clientNames the patterns for the clients that a server accepts
     */
    @Nullable
    Tls tls(String... clientNames) throws IOException {
        long given = Stream.of(certificate, key, trust, keyStore, passwordFile)
                .filter(Objects::nonNull)
                .count();
        if (given == 0 && memberNames.length == 0 && clientNames.length == 0) {
            return null;
        }
        Tls files = files(given);
        try {
            return files.withMembers(stripped(memberNames)).withClients(stripped(clientNames));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command.commandLine(), e.getMessage(), e);
        }
    }

    private static String[] stripped(String[] patterns) {
        return Stream.of(patterns).map(String::strip).toArray(String[]::new);
    }

    private Tls files(long given) throws IOException {
        if (given == 3 && certificate != null && key != null && trust != null) {
            return Tls.pem(certificate, key, trust);
        } else if (given == 2 && keyStore != null && passwordFile != null) {
            String lines = Files.readString(passwordFile).replace("\uFEFF", "");
            return Tls.keyStore(keyStore, lines.lines().findFirst().orElse(""));
        }
        throw new ParameterException(
                command.commandLine(),
                "TLS needs either --certificate, --key and --trust, or --key-store and --password-file");
    }
}
