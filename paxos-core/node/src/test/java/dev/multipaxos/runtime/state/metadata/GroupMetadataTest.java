package dev.multipaxos.runtime.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the library's replicated metadata: assigned node ids, and cursors. A cursor is a consumer's position in the
 * stream of executed commands, and keeps the log after that position from being trimmed. Skipped commands are those
 * that are in the log but were not executed.
 */
class GroupMetadataTest {
    private final GroupMetadata metadata = new GroupMetadata();

    private void execute(MetadataUpdate.Kind kind, String name, long slot, long number) {
        metadata.execute(
                1,
                7,
                new MetadataUpdate(kind, name, 5, slot, 0, number).toCommand(7).payload());
    }

    @Test
    void assigned_ids_are_unique_across_a_snapshot() throws WireException {
        List<Integer> ids = new ArrayList<>();
        for (int highestKnown : List.of(3, 3, 9, 3)) {
            metadata.await(7, ids::add);
            execute(MetadataUpdate.Kind.ASSIGN_ID, "", 0, highestKnown);
            metadata.restore(1, metadata.encode());
        }
        assertThat(ids).containsExactly(4, 5, 10, 11);
    }

    @Test
    void without_a_cursor_few_skipped_commands_are_kept_and_none_are_stored() {
        IntStream.rangeClosed(1, 1_000).forEach(slot -> metadata.skipped(slot, 0));

        assertThat(metadata.skippedBetween(937, 1_000)).hasSize(64);
        assertThat(metadata.skippedBetween(936, 1_000)).isNull();
        assertThat(metadata.encode()).isEqualTo(Bytes.EMPTY);
    }

    @Test
    @Tag("slow")
    void the_largest_state_fits_into_the_header_of_a_snapshot() {
        IntStream.range(0, 100).forEach(i -> execute(MetadataUpdate.Kind.OPEN_CURSOR, "x".repeat(126) + i, 0, 1 << 20));
        IntStream.range(0, 40_000).forEach(i -> metadata.skipped((1L << 50) + i, 1 << 20));

        assertThat(metadata.cursors()).hasSize(GroupMetadata.CURSORS_MAX);
        assertThat(metadata.skippedBetween(1, 1)).isNull();
        assertThat(metadata.encode().length()).isLessThan(900_000);
    }

    /** A cursor stops retaining the log while it lags by more than its limit in bytes. */
    @Test
    void a_cursor_over_its_limit_keeps_the_log_again_after_it_catches_up() {
        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, 1_000_000);
        IntStream.range(2, 100).forEach(slot -> metadata.logged(slot, 10_000));
        assertThat(metadata.retainedFrom()).isEqualTo(1);

        IntStream.range(100, 300).forEach(slot -> metadata.logged(slot, 10_000));
        execute(MetadataUpdate.Kind.COMMIT_CURSOR, "index", 150, 0);
        assertThat(metadata.retainedFrom()).isEqualTo(Long.MAX_VALUE);

        execute(MetadataUpdate.Kind.COMMIT_CURSOR, "index", 250, 0);
        execute(MetadataUpdate.Kind.COMMIT_CURSOR, "index", 200, 0);
        assertThat(metadata.retainedFrom()).isEqualTo(250);
    }

    @Test
    void a_member_that_keeps_restarting_from_its_store_reaches_the_limit_in_the_same_slot() throws WireException {
        long limit = 256 << 20;
        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, limit);
        Bytes stored = metadata.encode();
        GroupMetadata restarting = new GroupMetadata();
        SplittableRandom sizes = new SplittableRandom(1);
        long bytes = 0;
        long writes = 0;
        long slot = 1;
        while (metadata.retainedFrom() == 1) {
            if (slot % 100 == 1) {
                restarting.restore(slot, stored);
            }
            int size = sizes.nextInt(4_000);
            bytes += size + 64;
            metadata.logged(++slot, size);
            restarting.logged(slot, size);
            if (restarting.takeChanged()) {
                stored = restarting.encode();
                writes++;
            }
        }

        assertThat(restarting.cursors()).isEqualTo(metadata.cursors());
        assertThat(bytes).isBetween(limit, limit + limit / 8);
        assertThat(writes).isLessThan(slot / 5);
    }

    @Test
    void a_lower_limit_does_not_count_the_log_that_already_exists() {
        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, 0);
        metadata.logged(2, 10 << 20);

        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, 1 << 20);
        metadata.logged(3, 100);

        assertThat(metadata.retainedFrom()).isEqualTo(1);
    }

    @Test
    void a_cursor_behind_too_many_skipped_commands_is_reported_as_over_its_limit() {
        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, 0);
        IntStream.rangeClosed(1, 32_768).forEach(slot -> metadata.skipped(slot, 0));
        assertThat(metadata.lags()).noneMatch(CursorLag::isOverLimit);

        metadata.skipped(32_769, 0);
        assertThat(metadata.lags()).allMatch(CursorLag::isOverLimit);

        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, 2L << 30);
        assertThat(metadata.lags()).allMatch(CursorLag::isOverLimit);

        execute(MetadataUpdate.Kind.COMMIT_CURSOR, "index", 32_769, 0);
        assertThat(metadata.retainedFrom()).isEqualTo(32_769);
    }

    @Test
    void the_lag_grows_with_the_log_and_shrinks_when_the_cursor_moves() {
        execute(MetadataUpdate.Kind.OPEN_CURSOR, "index", 0, 0);
        IntStream.rangeClosed(1, 100).forEach(slot -> metadata.logged(slot, 936));
        assertThat(metadata.lags()).containsExactly(new CursorLag("index", 100, 100_000, 1 << 30, false));

        MetadataUpdate commit = new MetadataUpdate(MetadataUpdate.Kind.COMMIT_CURSOR, "index", 5, 91, 0, 0);
        metadata.execute(100, 7, commit.toCommand(7).payload());

        assertThat(metadata.lags()).containsExactly(new CursorLag("index", 10, 10_000, 1 << 30, false));
    }
}
