package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeniedCommandsTest {

    @Test
    void a_denied_command_is_not_reported_as_an_outage() {
        String address = Ports.freeAddresses(1).get(0);
        try (var node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=" + address))
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp().withAuthorizer((client, action) -> action == Authorizer.Action.READ))
                .start()) {
            node.propose(1L).join();
            for (String command :
                    List.of("cursors", "cursors delete c", "snapshot 1", "transfer 1", "safe-to-stop 1", "status")) {
                CommandOutput output = paxos((command + " --at " + address + " --timeout 60").split(" ", -1));
                assertThat(output.code()).as("%s", output).isEqualTo(CommandFailed.FAILED);
                assertThat(output.toString())
                        .contains("denied by the authorizer")
                        .doesNotContain("does not respond");
            }
        }
    }
}
