package dev.multipaxos.compatibility;

import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The line of a program that chooses how its connections are protected. The JVM links a method at its first call, so a
 * program runs with the previous release as long as its choice exists there.
 */
enum Protection {
    /** The program makes no choice. */
    NONE,
    INSECURE,
    SECRET_WITH_PLAINTEXT,
    SECRET,
    TOKEN,
    CERTIFICATE,
    CERTIFICATE_WITH_OPERATORS;

    private static final String CHOICE = "protection";
    private static final String CREDENTIALS = "credentials";

    /**
     * {@return the JVM options that make a program choose this protection}
     *
     * @param credentials the directory with the files {@code secret}, {@code ca.pem}, and {@code NAME.token}, {@code
     *     NAME.pem} and {@code NAME.key} for each program
     */
    String[] options(Path credentials) {
        return new String[] {"-D" + CHOICE + "=" + name(), "-D" + CREDENTIALS + "=" + credentials};
    }

    static Protection ofThisProcess() {
        return valueOf(System.getProperty(CHOICE));
    }

    NettyTransport transport(String name) {
        return switch (this) {
            case NONE -> NettyTransport.tcp();
            case INSECURE -> NettyTransport.insecure();
            default -> NettyTransport.tls(tls(name));
        };
    }

    PaxosClient.Builder<String, String> configure(PaxosClient.Builder<String, String> client, String name) {
        return switch (this) {
            case NONE -> client;
            case INSECURE -> client.insecure();
            default -> client.tls(tls(name));
        };
    }

    private Tls tls(String name) {
        return switch (this) {
            case NONE, INSECURE -> throw new IllegalStateException(this + " is plaintext");
            case SECRET_WITH_PLAINTEXT -> SECRET.tls(name).withPlainToo(true);
            case SECRET -> Tls.secret(read("secret"));
            case TOKEN -> Tls.token(read(name + ".token"));
            case CERTIFICATE ->
                Tls.pem(file(name + ".pem"), file(name + ".key"), file("ca.pem"))
                        .withMembers("*.member.orders")
                        .withClients("*.client.orders");
            case CERTIFICATE_WITH_OPERATORS -> CERTIFICATE.tls(name).withOperators("operator.client.orders");
        };
    }

    private static Path file(String name) {
        return Path.of(System.getProperty(CREDENTIALS), name);
    }

    private static String read(String name) {
        try {
            return Files.readString(file(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
