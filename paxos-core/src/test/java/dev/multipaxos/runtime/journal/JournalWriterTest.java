package dev.multipaxos.runtime.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Confirmed;
import dev.multipaxos.wire.LeaseLimit;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.Pinned;
import dev.multipaxos.wire.Requirement;
import org.junit.jupiter.api.Test;

class JournalWriterTest {

    private static final Ballot PROMISED = new Ballot(7, 2);
    private static final Pinned PEER = new Pinned(2, 22, 3, 4_000);
    private static final Confirmed CONFIRMED = new Confirmed(11);
    private static final LeaseLimit LEASES = new LeaseLimit(250);

    private final WrittenJournal journal = new WrittenJournal();
    private final JournalJob writer = JournalHost.onThread(journal.writer(), journal.mailbox::poke);

    private void append(Record record) {
        writer.append(record, PROMISED);
    }

    private void write() throws StorageException {
        writer.handOver();
        writer.write();
        writer.sync();
    }

    @Test
    void what_touches_no_slot_is_said_again_above_the_durable_end_before_the_journal_goes() throws StorageException {
        append(new Record.Promised(new Ballot(3, 1)));
        append(new Record.Accepted(1, PROMISED, Value.NO_OP));
        append(new Record.Installed(4));
        append(new Record.ChosenUpTo(5));
        writer.note(new Pinned(2, 22, 1, 100), PROMISED);
        writer.note(PEER, PROMISED);
        writer.note(new LeaseLimit(400), PROMISED);
        writer.note(LEASES, PROMISED); // the last one counts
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
                .as("a mark over slots that only a snapshot holds follows the record of that")
                .isGreaterThan(journal.records.lastIndexOf(new Record.Installed(4)));
        assertThat(journal.trims).containsExactly("up to 5, said again above 9 of 16, kept 16");
    }

    @Test
    void nothing_is_trimmed_before_what_is_said_again_is_durable_and_two_trims_at_once_are_one()
            throws StorageException {
        append(new Record.Promised(PROMISED));
        writer.sync(1);
        write();
        writer.trim(5, 100, 0);
        writer.trim(4, 0, 0);
        writer.handOver();
        writer.write();
        assertThat(journal.trims).isEmpty();
        writer.sync();
        assertThat(journal.trims).containsExactly("up to 5, said again above 1 of 2, kept 0");
    }

    @Test
    void what_the_log_says_that_all_can_read_does_not_take_a_refusal_back() throws Exception {
        StorageRefused refused = new StorageRefused(StorageRefused.Reason.OLD_COPY, "an old copy");
        writer.require(new Levels(1, 2, 0, 0));
        writer.refuse(refused);
        writer.require(new Levels(1, 3, 0, 0)); // executed before the loop hears that the refusal is kept
        write();
        assertThat(Requirement.decode(journal.required))
                .isEqualTo(new Requirement(new Levels(1, 3, 0, 0), "an old copy", false));
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.RefusalKept(refused));
    }

    @Test
    void a_refusal_is_kept_though_the_loop_says_nothing_more() throws StorageException {
        StorageRefused refused = new StorageRefused(StorageRefused.Reason.OLD_COPY, "an old copy");
        writer.refuse(refused);
        writer.write();
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.RefusalKept(refused));
    }

    @Test
    void a_record_of_the_runtime_is_told_of_once() throws StorageException {
        writer.noteNow(CONFIRMED, PROMISED);
        write();
        writer.sync(0);
        write();
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.Noted(CONFIRMED));
    }

    @Test
    void the_loop_is_woken_when_more_is_durable_and_not_otherwise() throws StorageException {
        append(new Record.ChosenUpTo(5));
        write();
        assertThat(journal.mailbox.hasMail()).as("nobody waits for it").isFalse();
        assertThat(writer.writer().vouchedUpTo()).isZero();
        writer.idle();
        assertThat(journal.mailbox.hasMail()).isTrue();
        assertThat(writer.writer().vouchedUpTo()).isEqualTo(5);

        journal.mailbox.heed();
        writer.idle();
        assertThat(journal.mailbox.hasMail()).isFalse();

        append(new Record.Promised(PROMISED));
        writer.sync(2);
        write();
        assertThat(journal.mailbox.hasMail()).isTrue();
        assertThat(writer.writer().position()).isEqualTo(2);
    }

    @Test
    void the_room_on_the_disk_is_looked_at_after_a_force_and_while_nothing_is_written() throws StorageException {
        journal.space = new DiskSpace(DiskSpace.Level.FULL, 10);
        append(new Record.Promised(PROMISED));
        writer.sync(1);
        write();
        assertThat(writer.writer().space().isFull()).isTrue();

        journal.mailbox.heed();
        journal.space = DiskSpace.PLENTY;
        writer.idle();
        assertThat(writer.writer().space().isFull()).isFalse();
        assertThat(journal.mailbox.hasMail()).isTrue();
    }

    @Test
    void what_is_kept_for_members_that_lag_does_not_reach_back_to_damage() throws StorageException {
        for (int slot = 1; slot <= 5; slot++) {
            append(new Record.Chosen(slot, Value.NO_OP));
        }
        writer.trim(5, 100, 3);
        write();
        assertThat(journal.trims).containsExactly("up to 5, said again above 0 of 5, kept 2");
    }
}
