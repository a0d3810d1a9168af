package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Tests the retries with the errors that Windows reports. */
class FileChangesTest {
    private final Queue<IOException> errors = new ArrayDeque<>();

    private void change() throws IOException {
        if (!errors.isEmpty()) {
            throw errors.remove();
        }
    }

    @Test
    void a_change_is_repeated_while_another_program_holds_the_file() throws IOException {
        errors.addAll(List.of(
                new AccessDeniedException("a"),
                new FileSystemException("a", null, "it is being used by another process"),
                new DirectoryNotEmptyException("a")));

        FileChanges.run(3, this::change);

        assertThat(errors).isEmpty();
    }

    @Test
    void the_error_is_reported_when_the_retries_are_used_up() {
        errors.addAll(List.of(new AccessDeniedException("first"), new AccessDeniedException("second")));

        assertThatThrownBy(() -> FileChanges.run(1, this::change)).hasMessage("second");
    }

    @Test
    void an_error_that_no_reader_causes_is_reported_at_once() {
        for (IOException error :
                List.of(new NoSuchFileException("a"), new FileAlreadyExistsException("a"), new IOException("a"))) {
            errors.add(error);

            assertThatThrownBy(() -> FileChanges.run(3, this::change)).isSameAs(error);
        }
    }
}
