package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;

/** Notifies the event loop when the storage finds corruption. Thread-safe. */
public final class CorruptionReporter implements DurableStorage.DamageListener {

    /** The journal has a corrupt part that ends at position {@code upTo}. */
    record JournalDamaged(long upTo) implements LoopEvent<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onJournalDamaged(upTo);
        }
    }

    /** The snapshot at this slot is corrupt. */
    record SnapshotDamaged(long slot) implements LoopEvent<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onSnapshotDamaged(slot);
        }
    }

    private final int group;
    private final Mailbox<? extends JournalEvents> mailbox;

    public CorruptionReporter(int group, Mailbox<? extends JournalEvents> mailbox) {
        this.group = group;
        this.mailbox = mailbox;
    }

    @Override
    public void journalDamaged(String where, long upTo) {
        mailbox.add(new JournalDamaged(upTo));
    }

    @Override
    public void snapshotDamaged(SnapshotStore.Id id) {
        if (id.group() == group) {
            mailbox.add(new SnapshotDamaged(id.slot()));
        }
    }
}
