package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFilesTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"", "\uFEFF"})
    void a_leading_byte_order_mark_is_ignored(String mark) throws IOException {
        assertThat(TextFiles.read(Files.writeString(directory.resolve("a"), mark + "Zürich\r\n")))
                .isEqualTo("Zürich\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "ISO-8859-1"})
    void another_encoding_is_refused_with_the_file_and_the_remedy(Charset charset) throws IOException {
        Path file = Files.writeString(directory.resolve("a"), "Zürich", charset);

        assertThatIOException()
                .isThrownBy(() -> TextFiles.read(file))
                .withMessage(file + " is not UTF-8 text: save it in that encoding");
    }
}
