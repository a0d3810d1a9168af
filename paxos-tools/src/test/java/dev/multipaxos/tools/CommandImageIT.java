package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.ContainerImage;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the command as {@code kubectl exec} would run it in the container image. */
@Tag("extended")
@Timeout(180)
@EnabledOnOs(OS.LINUX)
class CommandImageIT {

    @Test
    void the_command_queries_a_member_without_privileges_with_the_secret_of_the_pod(@TempDir Path root)
            throws IOException {
        ContainerImage image = new ContainerImage(root, "paxos-tools");
        Tls tls = Tls.secret(ContainerImage.SECRET);
        try (Cluster cluster = new Cluster(1).overTcp()) {
            // The new JVM loads classes during its handshake, which takes seconds on a busy machine.
            NettyOptions patient = NettyOptions.defaults().withHandshakeDeadline(Cluster.LONG);
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tls(tls, patient));
            cluster.startAll().awaitLeader();

            String output = image.launcher(List.of("paxos", "status", "--at", cluster.address(1), "--timeout", "60"))
                    .run()
                    .assertCode(0);

            assertThat(output).contains(": healthy, tolerates no more failures");
        }
    }
}
