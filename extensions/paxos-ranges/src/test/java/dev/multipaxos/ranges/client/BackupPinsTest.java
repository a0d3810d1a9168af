package dev.multipaxos.ranges.client;

import static dev.multipaxos.ranges.client.SimulatedRanges.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BackupPinsTest {

    private final SimulatedRanges ranges = new SimulatedRanges(Duration.ofMillis(300));
    private final SimulatedRanges.Link tool = ranges.new Link();
    private final BackupPins pins = new BackupPins(ranges.client(tool));
    private final RangeClient application = ranges.client();

    @BeforeEach
    void pinAndOverwrite() {
        ranges.split("h");
        put(bytes("old"));
        ranges.await(pins.acquire());
        put(bytes("new"));
    }

    private void put(ByteString value) {
        ClientTransaction transaction = application.transaction();
        transaction.attempt().put(bytes("z"), value, null);
        assertThat(ranges.await(transaction.commit())).isTrue();
    }

    private Optional<ByteString> readBackup() {
        return ranges.await(pins.view().read(Span.of(bytes("z")), 1)).value();
    }

    private long pinCount() {
        return ranges.await(new RangeAdmin(application.caller).describe()).stream()
                .mapToLong(range -> Objects.requireNonNull(range.summary()).getClaimsCount())
                .sum();
    }

    @Test
    void pins_last_as_long_as_the_backup_even_across_a_split_and_are_released_at_its_end() {
        ranges.pass(Duration.ofMinutes(5));
        ranges.split("t");
        ranges.pass(Duration.ofMinutes(5));
        assertThat(readBackup()).contains(bytes("old"));
        assertThat(pinCount()).isEqualTo(3);

        ranges.await(pins.release());
        assertThat(pinCount()).isZero();
    }

    @Test
    void the_pins_of_a_dead_client_expire_and_the_old_values_are_discarded() {
        tool.isDead = true;
        ranges.pass(Duration.ofSeconds(62));
        assertThat(pinCount()).isZero();

        ranges.pass(Duration.ofSeconds(30));
        tool.isDead = false;
        assertThatThrownBy(this::readBackup).hasCauseInstanceOf(RangesException.TooOld.class);
    }

    @Test
    void a_pin_keeps_no_more_than_its_limit() {
        ByteString large = ByteString.copyFrom(new byte[256 << 10]);
        for (long written = 0; written <= RangeMachine.OVERWRITTEN_BYTES_MAX; written += large.size()) {
            assertThat(readBackup()).contains(bytes("old"));
            put(large);
        }
        assertThatThrownBy(this::readBackup).hasCauseInstanceOf(RangesException.TooOld.class);
    }
}
