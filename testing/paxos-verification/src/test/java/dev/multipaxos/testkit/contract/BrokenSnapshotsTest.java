package dev.multipaxos.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Checks that the contract (the test suite for snapshot stores) detects broken stores. Each broken store has one bug.
 */
class BrokenSnapshotsTest {

    /** Delegates all calls. Each broken store overrides the method that it breaks. */
    private static class Passing implements SnapshotStore {
        final SnapshotStore under;

        Passing(SnapshotStore under) {
            this.under = under;
        }

        @Override
        public Writer create(int group, long slot) throws StorageException {
            return under.create(group, slot);
        }

        @Override
        public @Nullable Id latest(int group) throws StorageException {
            return under.latest(group);
        }

        @Override
        public @Nullable Id readAgain(int group) throws StorageException {
            return under.readAgain(group);
        }

        @Override
        public @Nullable Reader open(Id id) throws StorageException {
            return under.open(id);
        }

        @Override
        public void remove(int group) throws StorageException {
            under.remove(group);
        }
    }

    private static class PassingWriter implements SnapshotStore.Writer {
        final SnapshotStore.Writer under;

        PassingWriter(SnapshotStore.Writer under) {
            this.under = under;
        }

        @Override
        public void write(byte[] source, int offset, int length) throws StorageException {
            under.write(source, offset, length);
        }

        @Override
        public long position() {
            return under.position();
        }

        @Override
        public SnapshotStore.Id commit() throws StorageException {
            return under.commit();
        }

        @Override
        public void close() {
            under.close();
        }
    }

    /** Runs the contract on an in-memory storage with a broken snapshot store. */
    abstract static class Broken extends SnapshotStoreContract {
        abstract SnapshotStore broken(SnapshotStore sound);

        @Override
        protected StoragePlace newPlace() {
            MemoryStorage disk = new MemoryStorage();
            UnaryOperator<SnapshotStore> broken = this::broken;
            return new StoragePlace() {
                @Override
                public DurableStorage storage() {
                    return Broken.storage(disk, broken);
                }

                @Override
                public void failSnapshotReads(boolean fail) {
                    disk.failSnapshotReads(fail ? "input/output error" : null);
                }
            };
        }

        private static DurableStorage storage(MemoryStorage disk, UnaryOperator<SnapshotStore> broken) {
            return new ForwardingStorage(disk) {
                @Override
                public SnapshotStore snapshots() {
                    return broken.apply(super.snapshots());
                }
            };
        }
    }

    static class NotBroken extends Broken {
        @Override
        SnapshotStore broken(SnapshotStore sound) {
            return new Passing(sound);
        }
    }

    static class KeepsTheCallersArrays extends Broken {
        @Override
        SnapshotStore broken(SnapshotStore sound) {
            return new Passing(sound) {
                @Override
                public Writer create(int group, long slot) throws StorageException {
                    List<Bytes> kept = new ArrayList<>();
                    return new PassingWriter(super.create(group, slot)) {
                        @Override
                        public void write(byte[] source, int offset, int length) {
                            kept.add(Bytes.wrap(source, offset, length));
                        }

                        @Override
                        public Id commit() throws StorageException {
                            for (Bytes bytes : kept) {
                                under.write(bytes.array(), bytes.offset(), bytes.length());
                            }
                            return under.commit();
                        }
                    };
                }
            };
        }
    }

    static class CommitsAbandonedSnapshots extends Broken {
        @Override
        SnapshotStore broken(SnapshotStore sound) {
            return new Passing(sound) {
                @Override
                public Writer create(int group, long slot) throws StorageException {
                    return new PassingWriter(super.create(group, slot)) {
                        @Override
                        public void close() {
                            try {
                                under.commit();
                            } catch (StorageException | IllegalStateException e) {
                                under.close(); // already committed
                            }
                        }
                    };
                }
            };
        }
    }

    static class ReadsOnePieceOnly extends Broken {
        @Override
        SnapshotStore broken(SnapshotStore sound) {
            return new Passing(sound) {
                @Override
                public @Nullable Reader open(Id id) throws StorageException {
                    Reader reader = super.open(id);
                    return reader == null
                            ? null
                            : new Reader() {
                                @Override
                                public Id id() {
                                    return reader.id();
                                }

                                @Override
                                public Bytes read(long offset, int maxBytes) throws StorageException {
                                    return reader.read(offset, (int) Math.min(maxBytes, 65_536 - offset % 65_536));
                                }

                                @Override
                                public void close() {
                                    reader.close();
                                }
                            };
                }
            };
        }
    }

    static class NamesTheHighestGroup extends Broken {
        @Override
        SnapshotStore broken(SnapshotStore sound) {
            return new Passing(sound) {
                @Override
                public @Nullable Id latest(int group) throws StorageException {
                    Id other = super.latest(group + 1);
                    return other == null ? super.latest(group) : other;
                }
            };
        }
    }

    static class TreatsUnreadableAsMissing extends Broken {
        @Override
        SnapshotStore broken(SnapshotStore sound) {
            return new Passing(sound) {
                @Override
                public @Nullable Id readAgain(int group) {
                    return null;
                }
            };
        }
    }

    @Test
    void a_store_that_does_not_retry_an_unreadable_snapshot_is_caught() {
        assertThat(Contract.failuresOf(TreatsUnreadableAsMissing.class))
                .containsKey("a_temporarily_unreadable_snapshot_is_kept_and_becomes_the_latest_again");
    }

    @Test
    void the_unmodified_store_passes_the_contract() {
        assertThat(Contract.failuresOf(NotBroken.class)).isEmpty();
    }

    @Test
    void a_store_that_retains_the_callers_arrays_is_caught() {
        assertThat(Contract.failuresOf(KeepsTheCallersArrays.class))
                .containsKey("a_snapshot_of_any_size_is_read_back_unchanged_before_and_after_a_restart");
    }

    @Test
    void a_store_that_commits_an_abandoned_snapshot_is_caught() {
        assertThat(Contract.failuresOf(CommitsAbandonedSnapshots.class))
                .containsKeys("a_snapshot_is_not_visible_before_commit", "an_abandoned_write_keeps_the_older_snapshot");
    }

    @Test
    void a_store_that_reads_fewer_bytes_than_requested_is_caught() {
        assertThat(Contract.failuresOf(ReadsOnePieceOnly.class)).containsKey("a_snapshot_can_be_read_from_any_offset");
    }

    @Test
    void a_store_that_mixes_up_groups_is_caught() {
        assertThat(Contract.failuresOf(NamesTheHighestGroup.class))
                .containsKey("latest_returns_the_newest_snapshot_of_each_group");
    }
}
