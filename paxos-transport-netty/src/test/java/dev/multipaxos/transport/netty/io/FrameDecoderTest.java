package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests frames at the size limit and frames that arrive in fragments. */
class FrameDecoderTest {
    private static final int BODY_BYTES_MAX = 50;

    private final FrameDecoder decoder = new FrameDecoder();
    private final EmbeddedChannel channel = new EmbeddedChannel(decoder);

    @BeforeEach
    void limit() {
        decoder.bodyBytesMax(BODY_BYTES_MAX);
    }

    private static ByteBuf frame(int bodyBytes) {
        return Frame.encode(UnpooledByteBufAllocator.DEFAULT, Frame.DATA, Bytes.wrap(new byte[bodyBytes]));
    }

    @Test
    void frames_that_arrive_byte_by_byte_are_decoded() {
        for (int bytes : new int[] {0, BODY_BYTES_MAX}) {
            ByteBuf frame = frame(bytes);
            while (frame.readableBytes() > 1) {
                assertThat(channel.writeInbound(frame.readRetainedSlice(1))).isFalse();
            }
            assertThat(channel.writeInbound(frame)).isTrue();
            assertThat(channel.<Frame>readInbound().body().length()).isEqualTo(bytes);
        }
    }

    @Test
    void a_frame_one_byte_over_the_limit_is_refused_with_an_error_that_gives_both_sizes() {
        assertThatThrownBy(() -> channel.writeInbound(frame(BODY_BYTES_MAX + 1)))
                .hasStackTraceContaining("announced a frame of " + (BODY_BYTES_MAX + 1) + " bytes, but the limit is "
                        + BODY_BYTES_MAX + ":");
        assertThat(channel.writeInbound(frame(1)))
                .as("input after the error is discarded")
                .isFalse();
    }
}
