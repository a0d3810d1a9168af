package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeniedTransfersTest {

    @Test
    void a_script_or_import_that_the_authorizer_denies_is_not_reported_as_unsupported_sql(@TempDir Path directory)
            throws IOException {
        String address = Ports.freeAddresses(1).get(0);
        Path script = Files.writeString(directory.resolve("script.sql"), "SELECT 1;\nCREATE TABLE t(a);\n");
        Path file = directory.resolve("export.db");
        try (SqlDatabase member = SqlDatabase.builder(directory.resolve("member"))
                        .member(1, Membership.of("1=" + address))
                        .node(node -> node.storage(new MemoryStorage())
                                .transport(NettyTransport.tcp()
                                        .withAuthorizer((client, action) -> action == Authorizer.Action.READ)))
                        .start();
                SqlClient client = SqlClient.connect(address)) {
            member.runScript(script);
            client.exportDatabase(file);

            assertThatThrownBy(() -> client.runScript(script))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContainingAll("line 2", "may not propose", "denied by the authorizer");
            assertThatThrownBy(() -> client.importDatabase(file))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("denied by the authorizer");
        }
    }
}
