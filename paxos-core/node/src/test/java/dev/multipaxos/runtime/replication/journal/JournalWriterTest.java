package dev.multipaxos.runtime.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.LeaseLimit;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

class JournalWriterTest {

    private static final Ballot PROMISED = new Ballot(7, 2);
    private static final PeerStorageRecord PEER = new PeerStorageRecord(2, 22, 3, 4_000, 0, 0, null);
    private static final BootstrapConfirmedRecord CONFIRMED = new BootstrapConfirmedRecord(11);
    private static final LeaseLimit LEASES = new LeaseLimit(250);

    private final WrittenJournal journal = new WrittenJournal();
    private final JournalJob writer = JournalHost.onThread(journal.writer(), journal.mailbox::poke);

    private void append(Record record) {
        writer.append(record, PROMISED);
    }

    private void write() throws StorageException {
        writer.flush();
        writer.write();
        writer.sync();
    }

    /** Records that belong to no slot, such as the promise, must survive the trim, so new copies are written. */
    @Test
    void journal_metadata_is_appended_again_so_that_it_survives_a_trim() throws StorageException {
        append(new Record.Promised(new Ballot(3, 1)));
        append(new Record.Accepted(1, PROMISED, Value.NO_OP));
        append(new Record.Installed(4));
        append(new Record.ChosenUpTo(5));
        writer.note(new PeerStorageRecord(2, 22, 1, 100, 0, 0, null), PROMISED);
        writer.note(PEER, PROMISED);
        writer.note(new LeaseLimit(400), PROMISED);
        writer.note(LEASES, PROMISED); // The latest lease limit applies.
        writer.noteNow(CONFIRMED, PROMISED);
        write();
        assertThat(journal.durable).isEqualTo(9);
        append(new Record.Chosen(6, Value.NO_OP));
        writer.trim(5, 100, 0);
        write();

        assertThat(journal.records.subList(10, journal.records.size()))
                .containsExactlyInAnyOrder(
                        new Record.Promised(PROMISED),
                        new Record.Installed(4),
                        new Record.ChosenUpTo(5),
                        PEER,
                        CONFIRMED,
                        LEASES);
        assertThat(journal.records.lastIndexOf(new Record.ChosenUpTo(5)))
                .as("a watermark over slots that exist only in a snapshot follows the Installed record")
                .isGreaterThan(journal.records.lastIndexOf(new Record.Installed(4)));
        assertThat(journal.trims).containsExactly("up to 5, rewritten after 9 of 16, kept 16");
    }

    @Test
    void the_installed_record_remembers_which_retained_slots_are_intact() throws StorageException {
        writer.writer().retainForCursors(() -> 3, 0);
        append(new Record.ChosenUpTo(5));
        append(new Record.Installed(9));
        writer.backfill(6, 7, List.of(new Record.Chosen(7, Value.NO_OP)), loop -> {});
        write();
        writer.trim(2, 0, 0);
        write();

        Record.Installed intact = new Record.Installed(9, SlotRanges.of(3, 7));
        assertThat(journal.records)
                .containsSequence(
                        new Record.Installed(9, SlotRanges.of(3, 5)),
                        new Record.Chosen(7, Value.NO_OP),
                        intact,
                        intact);
        assertThat(writer.writer().chosenSlots(0)).isEqualTo(SlotRanges.of(3, 7));
    }

    @Test
    void a_trim_waits_until_the_rewritten_metadata_is_durable_and_pending_trims_are_merged() throws StorageException {
        append(new Record.Promised(PROMISED));
        writer.sync(1);
        write();
        writer.trim(5, 100, 0);
        writer.trim(4, 0, 0);
        writer.flush();
        writer.write();
        assertThat(journal.trims).isEmpty();
        writer.sync();
        assertThat(journal.trims).containsExactly("up to 5, rewritten after 1 of 2, kept 0");
    }

    /** A new leader may propose a chosen value again, to a member that has missed its {@code Prepare}. */
    @Test
    void a_promise_gets_its_own_record_if_the_vote_that_implies_it_is_trimmed() throws StorageException {
        Record.Accepted whileTrimming = new Record.Accepted(6, new Ballot(8, 1), Value.NO_OP);
        Record.Accepted afterTrim = new Record.Accepted(7, new Ballot(9, 1), Value.NO_OP);
        Record.Accepted kept = new Record.Accepted(8, new Ballot(10, 1), Value.NO_OP);
        writer.trim(5, 0, 0);
        writer.append(whileTrimming, whileTrimming.ballot());
        writer.trim(7, 0, 0);
        write();
        writer.append(afterTrim, afterTrim.ballot());
        writer.append(kept, kept.ballot());
        writer.sync(3);
        write();

        assertThat(journal.records)
                .containsExactly(
                        whileTrimming,
                        new Record.Promised(whileTrimming.ballot()),
                        afterTrim,
                        new Record.Promised(afterTrim.ballot()),
                        kept);
        assertThat(writer.writer().durable()).isEqualTo(3);
    }

    /**
     * A stored refusal records that the cluster has barred this data directory. The refusal is stored together with the
     * feature levels that the directory requires.
     */
    @Test
    void raising_the_required_levels_does_not_erase_a_stored_refusal() throws Exception {
        StorageRefused refused = new StorageRefused(StorageRefused.Reason.OLD_COPY, "an old copy");
        writer.require(new FeatureLevels(1, 2, 0, 0));
        writer.refuse(refused);
        // This runs before the event loop learns that the refusal is stored.
        writer.require(new FeatureLevels(1, 3, 0, 0));
        write();
        assertThat(Requirement.decode(journal.required))
                .isEqualTo(new Requirement(new FeatureLevels(1, 3, 0, 0), "an old copy", false));
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.RefusalKept(refused));
    }

    @Test
    void a_refusal_is_stored_without_a_further_flush_by_the_loop() throws StorageException {
        StorageRefused refused = new StorageRefused(StorageRefused.Reason.OLD_COPY, "an old copy");
        writer.refuse(refused);
        writer.write();
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.RefusalKept(refused));
    }

    /** A runtime record is a journal record that is not part of the consensus protocol. */
    @Test
    void a_durable_runtime_record_is_reported_once() throws StorageException {
        writer.noteNow(CONFIRMED, PROMISED);
        write();
        writer.sync(0);
        write();
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.Noted(CONFIRMED));
    }

    @Test
    void the_loop_is_woken_only_when_more_records_are_durable() throws StorageException {
        append(new Record.ChosenUpTo(5));
        write();
        assertThat(journal.mailbox.hasEvents())
                .as("no caller awaits the record")
                .isFalse();
        assertThat(writer.writer().durablyChosenUpTo()).isZero();
        writer.idle();
        assertThat(journal.mailbox.hasEvents()).isTrue();
        assertThat(writer.writer().durablyChosenUpTo()).isEqualTo(5);

        journal.mailbox.clearPoke();
        writer.idle();
        assertThat(journal.mailbox.hasEvents()).isFalse();

        append(new Record.Promised(PROMISED));
        writer.sync(2);
        write();
        assertThat(journal.mailbox.hasEvents()).isTrue();
        assertThat(writer.writer().position()).isEqualTo(2);
    }

    @Test
    void free_disk_space_is_checked_after_an_fsync_and_while_idle() throws StorageException {
        journal.space = new DiskSpace(DiskSpace.Level.FULL, 10);
        append(new Record.Promised(PROMISED));
        writer.sync(1);
        write();
        assertThat(writer.writer().space().isFull()).isTrue();
        assertThat(writer.writer().appendableBytes()).isEqualTo(10);

        journal.mailbox.clearPoke();
        journal.space = DiskSpace.PLENTY;
        writer.idle();
        assertThat(writer.writer().space().isFull()).isFalse();
        assertThat(journal.mailbox.hasEvents()).isTrue();
    }

    @Test
    void the_log_retained_for_lagging_members_starts_after_a_corrupt_range() throws StorageException {
        for (int slot = 1; slot <= 5; slot++) {
            append(new Record.Chosen(slot, Value.NO_OP));
        }
        writer.trim(5, 100, 3);
        write();
        assertThat(journal.trims).containsExactly("up to 5, rewritten after 0 of 5, kept 2");
    }
}
