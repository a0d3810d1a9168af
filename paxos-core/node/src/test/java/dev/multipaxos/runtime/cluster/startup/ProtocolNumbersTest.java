package dev.multipaxos.runtime.cluster.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import org.junit.jupiter.api.Test;

class ProtocolNumbersTest {

    @Test
    void the_batch_size_is_capped_by_the_smaller_frame_limit_of_other_members() {
        Limits larger = Limits.defaults().withFrameBytes(12 << 20).withBatchBytes(8 << 20);

        assertThat(ProtocolNumbers.batchBytes(larger, 4 << 20)).isLessThan(4 << 20);
        assertThat(ProtocolNumbers.batchBytes(larger, 12 << 20)).isEqualTo(8 << 20);
    }
}
