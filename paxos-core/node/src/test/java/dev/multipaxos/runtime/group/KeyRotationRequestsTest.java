package dev.multipaxos.runtime.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KeyRotationRequestsTest {
    private final List<CompletableFuture<Boolean>> started = new ArrayList<>();
    private final KeyRotationRequests requests = new KeyRotationRequests(deadline -> {
        started.add(new CompletableFuture<>());
        return started.get(started.size() - 1);
    });

    private Status request(long token) {
        return requests.respond(new AdminRequest(Task.ROTATE_KEYS, 0, token)).status();
    }

    @Test
    void a_second_operators_request_starts_a_new_rotation_after_the_first_rotation_ends() {
        assertThat(List.of(request(1), request(2), request(1))).containsOnly(Status.UNKNOWN);
        assertThat(started).hasSize(1);

        started.get(0).complete(true);
        assertThat(request(1)).isEqualTo(Status.OK);
        assertThat(request(2)).isEqualTo(Status.UNKNOWN);

        started.get(1).completeExceptionally(new IllegalStateException("no key"));
        assertThat(request(2)).isEqualTo(Status.QUERY_FAILED);
    }
}
