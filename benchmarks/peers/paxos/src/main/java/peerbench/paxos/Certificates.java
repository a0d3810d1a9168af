package peerbench.paxos;

import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates the certificates of a cluster and its client with {@code openssl}, as the guide describes. */
final class Certificates {
    private static final List<String> NEW_KEY =
            List.of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes");

    private Certificates() {}

    static void make(Path dir, int members) throws IOException, InterruptedException {
        openssl(dir, "-subj", "/CN=authority", "-keyout", "ca.key", "-out", "ca.pem");
        for (int id = 1; id <= members; id++) {
            signed(dir, "node-" + id, "member");
        }
        signed(dir, "client", "client");
    }

    static Tls of(String name, Path dir) {
        return Tls.pem(dir.resolve(name + ".pem"), dir.resolve(name + ".key"), dir.resolve("ca.pem"))
                .withMembers("*.member.bench")
                .withClients("*.client.bench");
    }

    private static void signed(Path dir, String name, String role) throws IOException, InterruptedException {
        openssl(
                dir,
                "-CA",
                "ca.pem",
                "-CAkey",
                "ca.key",
                "-subj",
                "/CN=" + name,
                "-addext",
                "basicConstraints=CA:FALSE",
                "-addext",
                "subjectAltName=DNS:" + name + "." + role + ".bench",
                "-keyout",
                name + ".key",
                "-out",
                name + ".pem");
    }

    private static void openssl(Path dir, String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(NEW_KEY);
        command.addAll(List.of(options));
        Process process = new ProcessBuilder(command)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + said);
        }
    }
}
