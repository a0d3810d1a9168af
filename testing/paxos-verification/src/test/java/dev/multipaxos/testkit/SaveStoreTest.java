package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.state.checkpoint.SaveStore;
import dev.multipaxos.runtime.state.checkpoint.StoreOwner;
import dev.multipaxos.spi.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SaveStoreTest {

    private record Idle(Path storeDirectory) implements DirectoryStateMachine<Long, Long> {
        @Override
        public Long apply(Context at, Long command) {
            return command;
        }

        @Override
        public void save(Path target) {}

        @Override
        public void load(Path source) {}
    }

    private static SaveStore checked(Path live, int number) throws IOException {
        SaveStore store = new SaveStore(
                new Idle(live), new StoreOwner(7, number), number, new MemorySnapshots(), id -> {}, TimeSource.SYSTEM);
        store.check(other -> true);
        return store;
    }

    @ParameterizedTest
    @CsvSource({"a, a", "a, a/b", "a/b, a"})
    void of_two_replicas_that_open_at_once_only_one_gets_a_directory(String first, String second, @TempDir Path root)
            throws IOException {
        SaveStore one = checked(root.resolve(first), 1);
        SaveStore other = checked(root.resolve(second), 2);
        SaveStore apart = checked(root.resolve("c"), 3);

        one.claim();
        apart.claim();

        assertThatThrownBy(other::claim).isInstanceOf(StorageException.class);
        assertThat(StoreOwner.of(root.resolve(first))).isEqualTo(new StoreOwner(7, 1));
    }
}
