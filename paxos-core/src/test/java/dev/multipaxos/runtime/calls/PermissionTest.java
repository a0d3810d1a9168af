package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import org.junit.jupiter.api.Test;

class PermissionTest {

    @Test
    void a_refusal_names_the_client_and_the_denied_action() {
        Caller billing = new Caller("billing", (client, action) -> client.equals("billing") && action == Action.READ);
        assertThat(Permission.refusal(billing, Action.READ)).isNull();
        assertThat(Permission.refusal(billing, Action.PROPOSE))
                .isEqualTo("client billing may not propose commands: denied by the authorizer of this member");
        assertThat(Permission.refusal(new Caller("", billing.authorizer()), Action.CHANGE_MEMBERS))
                .isEqualTo(
                        "a client without a name may not change the members: denied by the authorizer of this member");
    }

    @Test
    void an_authorizer_that_throws_denies_the_request_with_a_truncated_message() {
        Caller anybody = new Caller("billing", (client, action) -> {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("x".repeat(10_000));
        });
        assertThat(Permission.refusal(anybody, Action.READ))
                .startsWith("the authorizer of this member failed for client billing: ")
                .hasSize(500);
        assertThat(Thread.interrupted())
                .as("the interrupt flag that the authorizer set")
                .isFalse();
    }
}
