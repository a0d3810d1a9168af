package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.state.checkpoint.CapturedSave;
import dev.multipaxos.runtime.state.checkpoint.SaveStore;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import dev.multipaxos.runtime.state.checkpoint.StoreOwner;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

    private static SnapshotStore records() {
        MemorySnapshots records = new MemorySnapshots();
        records.open();
        return records;
    }

    private static SaveStore checked(Path live, int number) throws IOException {
        SaveStore store = new SaveStore(
                new Idle(live), new StoreOwner(7, number), number, records(), id -> {}, TimeSource.SYSTEM);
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

    private static void save(SaveStore store, Path live, long slot) throws IOException {
        try (CapturedSave save = CapturedSave.of(new Idle(live))) {
            store.publish(slot, save, out -> out.write(1), false, () -> false);
        }
    }

    /** An earlier save may have created the directory again, and failed before its name was durable. */
    @Test
    void a_save_fsyncs_the_name_of_a_directory_of_saves_that_was_deleted(@TempDir Path root, @TempDir Path other)
            throws IOException {
        Path live = root.resolve("a");
        SaveStore store = checked(live, 1);
        store.claim();
        Directories.delete(StoreDirectory.savesOf(live));
        Files.createDirectory(StoreDirectory.savesOf(live));

        try (Recording fsyncs = new Recording()) {
            fsyncs.enable("jdk.FileForce").withoutThreshold();
            fsyncs.start();
            save(store, live, 1);
            fsyncs.dump(other.resolve("fsyncs"));
        }

        assertThat(RecordingFile.readAllEvents(other.resolve("fsyncs")))
                // The file also has the events of other tests' recordings.
                .filteredOn(event ->
                        event.getEventType().getName().equals("jdk.FileForce") && event.getString("path") != null)
                .extracting(event -> Path.of(event.getString("path")).normalize())
                .contains(root, StoreDirectory.savesOf(live));
        assertThat(StoreOwner.of(live)).isEqualTo(new StoreOwner(7, 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void after_a_failed_commit_the_files_stay_only_if_the_storage_has_their_record(boolean isStored, @TempDir Path root)
            throws IOException {
        Path live = root.resolve("a");
        SnapshotStore memory = records();
        SnapshotStore records = (SnapshotStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SnapshotStore.class}, (_, method, arguments) -> {
                    Object result = method.invoke(memory, arguments);
                    return result instanceof SnapshotStore.Writer real ? new FailingWriter(real, isStored) : result;
                });
        SaveStore store = new SaveStore(new Idle(live), new StoreOwner(7, 1), 1, records, id -> {}, TimeSource.SYSTEM);

        assertThatThrownBy(() -> save(store, live, 1)).hasMessageContaining("the disk has failed");
        store.close();

        assertThat(Directories.list(StoreDirectory.savesOf(live))).hasSize(isStored ? 1 : 0);
    }

    private record FailingWriter(SnapshotStore.Writer real, boolean commits) implements SnapshotStore.Writer {
        @Override
        public void write(byte[] source, int offset, int length) throws StorageException {
            real.write(source, offset, length);
        }

        @Override
        public long position() {
            return real.position();
        }

        @Override
        public SnapshotStore.Id commit() throws StorageException {
            if (commits) {
                real.commit();
            }
            throw new StorageException(StorageException.Code.IO_FAILED, "the disk has failed", null);
        }

        @Override
        public void close() {
            real.close();
        }
    }
}
