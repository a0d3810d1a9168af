package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.ErrorCode;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class PermissionTest {

    @Test
    void a_refusal_names_the_client_and_the_denied_action() {
        Caller billing = new Caller("billing", (client, action) -> client.equals("billing") && action == Action.READ);
        assertThat(Permission.refusal(billing, Action.READ)).isNull();
        assertThat(Permission.refusal(billing, Action.PROPOSE))
                .isEqualTo(new Denial(
                        ErrorCode.DENIED,
                        "client billing may not propose commands: denied by the authorizer of this member"));
        assertThat(Permission.refusal(new Caller("", billing.authorizer()), Action.CHANGE_MEMBERS))
                .isEqualTo(Denial.of("a client without a name may not change the members"));
    }

    @Test
    void an_authorizer_that_throws_denies_the_request_with_a_truncated_message() {
        Caller anybody = new Caller("billing", (client, action) -> {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("x".repeat(10_000));
        });
        Denial denial = Objects.requireNonNull(Permission.refusal(anybody, Action.READ));
        assertThat(denial.code()).isEqualTo(ErrorCode.OTHER);
        assertThat(denial.text())
                .startsWith("the authorizer of this member failed for client billing: ")
                .hasSize(500);
        assertThat(Thread.interrupted())
                .as("the interrupt flag that the authorizer set")
                .isFalse();
    }
}
