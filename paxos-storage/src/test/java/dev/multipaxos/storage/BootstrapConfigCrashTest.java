package dev.multipaxos.storage;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.Identity;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.Fixture.Stored;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Simulates a crash at every step of replacing the bootstrap configuration in a data directory. */
class BootstrapConfigCrashTest {
    private static final Bytes CORRECTED = Bytes.utf8("four founders, after all");

    private static FileStorage on(RecordedDisk disk, long seed) {
        return FileStorage.on(disk, Runnable::run, Fixture.ids(seed)).withSegmentBytes(Fixture.SEGMENT_BYTES);
    }

    @Test
    void a_crash_leaves_the_old_or_the_new_bootstrap_configuration_and_all_earlier_records() throws Exception {
        Stored pin = Stored.of(1, 1, 40);
        RecordedDisk disk = new RecordedDisk(Map.of());
        FileStorage storage = on(disk, 1);
        Identity identity = storage.open(NODE, FOUNDING);
        Fixture.replay(storage);
        pin.appendTo(storage);
        storage.sync();
        int before = disk.operations().size();
        storage.foundAnew(CORRECTED);
        int after = disk.operations().size();

        CrashStates states = new CrashStates(disk.firstNames());
        disk.operations().subList(0, before).forEach(states::add);
        Set<String> found = new TreeSet<>();
        for (int at = before; at <= after; at++) {
            if (at > before) {
                states.add(disk.operations().get(at - 1));
            }
            boolean done = at == after;
            states.forEach(new CrashStates.Effort(12, 100), new SplittableRandom(at), files -> {
                try (FileStorage next = on(new RecordedDisk(files), 2)) {
                    Bytes founded = next.foundingRecord();
                    found.add(founded.toUtf8());
                    assertThat(List.of(FOUNDING, CORRECTED)).contains(founded);
                    assertThat(founded.equals(CORRECTED) || !done).isTrue();
                    assertThat(next.open(NODE, founded).storageId()).isEqualTo(identity.storageId());
                    assertThat(Fixture.replay(next)).containsExactly(pin);
                } catch (StorageException e) {
                    throw new AssertionError(e);
                }
            });
        }
        assertThat(found).containsExactly(CORRECTED.toUtf8(), FOUNDING.toUtf8());
    }
}
