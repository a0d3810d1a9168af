package dev.multipaxos.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that files are deleted in the background and in steps. */
class BackgroundDeleterTest {
    private static final int BYTES = 64 * 4_096;

    private final MemoryDisk disk = new MemoryDisk();
    private final Queue<Runnable> background = new ArrayDeque<>();
    private final BackgroundDeleter backgroundDeleter = new BackgroundDeleter(disk, background::add, name -> {});

    @Test
    void a_file_is_truncated_in_sixteenths_before_it_is_deleted() {
        disk.put("old", new byte[BYTES]);
        disk.put("tiny", new byte[1]);
        backgroundDeleter.remove(List.of("old", "tiny"));
        assertThat(disk.bytes("old"))
                .as("the calling thread does not truncate the file")
                .hasSize(BYTES);
        disk.deletesFail = true;
        background.remove().run();
        assertThat(disk.bytes("old")).hasSize(BYTES / 16);
        assertThat(disk.bytes("tiny")).hasSize(1);
        assertThat(disk.forces).isEqualTo(15);

        disk.deletesFail = false;
        backgroundDeleter.remove(List.of("old", "tiny"));
        background.remove().run();
        assertThat(disk.list()).isEmpty();
    }

    @Tag("long")
    @Test
    @Tag("slow")
    void a_large_file_is_truncated_by_at_most_a_few_megabytes_per_step() {
        disk.put("old", new byte[20 * BackgroundDeleter.STEP_BYTES]);
        backgroundDeleter.remove(List.of("old"));
        background.remove().run();
        assertThat(disk.forces).isEqualTo(19);
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void a_rename_is_made_durable_before_the_file_is_truncated() throws IOException {
        disk.put("snapshot", new byte[BYTES]);
        disk.rename("snapshot", "snapshot.new");
        disk.deletesFail = true;
        backgroundDeleter.remove(List.of("snapshot.new"));
        background.remove().run();
        assertThat(disk.afterPowerLoss(MemoryDisk.Survivors.NOTHING, new SplittableRandom(1))
                        .list())
                .containsExactly("snapshot.new");
    }

    @Test
    void a_file_is_not_truncated_if_the_directory_fsync_fails() {
        disk.put("snapshot.new", new byte[BYTES]);
        disk.directorySyncsFail = true;
        disk.deletesFail = true;
        backgroundDeleter.remove(List.of("snapshot.new"));
        background.remove().run();
        assertThat(disk.bytes("snapshot.new")).hasSize(BYTES);
    }

    @Test
    void files_that_are_still_queued_at_close_are_left_unchanged() {
        disk.put("old", new byte[BYTES]);
        backgroundDeleter.remove(List.of("old"));
        backgroundDeleter.close();
        background.remove().run();
        assertThat(disk.bytes("old")).hasSize(BYTES);
    }

    @Test
    void a_file_that_cannot_be_truncated_is_deleted_immediately() throws IOException {
        disk.put("old", new byte[BYTES]);
        disk.forcesFailFrom = 0;
        backgroundDeleter.remove(List.of("old"));
        background.remove().run();
        assertThat(disk.list()).isEmpty();
    }
}
