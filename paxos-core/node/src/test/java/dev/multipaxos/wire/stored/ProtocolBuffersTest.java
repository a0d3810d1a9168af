package dev.multipaxos.wire.stored;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ProtocolBuffersTest {

    @Test
    void version_3_in_front_of_version_4_is_named_with_the_remedy() {
        String mixture = "This is supposed to be overridden by subclasses.";

        assertThatThrownBy(() -> ProtocolBuffers.check(() -> {
                    throw new UnsupportedOperationException(mixture);
                }))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("the library needs Protocol Buffers", "paxos-shaded", mixture);
    }
}
