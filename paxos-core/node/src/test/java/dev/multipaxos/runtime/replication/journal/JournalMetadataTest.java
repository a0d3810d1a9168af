package dev.multipaxos.runtime.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.Contacts;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

class JournalMetadataTest {

    /**
     * A peer record stores what this node knows about a peer. A newer version wrote one that includes the cluster id.
     * An older version then wrote a record with the peer's further progress. The record that is rewritten at a trim
     * must contain both the id and the progress.
     */
    @Test
    void a_trim_merges_the_peer_records_written_by_newer_and_older_versions() {
        JournalMetadata journalMetadata = new JournalMetadata();
        journalMetadata.note(new PeerStorageRecord(2, 0xb2, 3, 300, 7, 0, null));
        journalMetadata.note(new PeerStorageRecord(2, 0xb2, 5, 500, 0, 0, null));

        JournalMetadata next = new JournalMetadata();
        journalMetadata.notes().forEach(next::note);
        assertThat(next.pinned()).containsExactly(new PeerStorageRecord(2, 0xb2, 5, 500, 7, 0, null));
    }

    /**
     * If a trim dropped the addresses, a node that has also lost its snapshot would contact the initial members, which
     * may all have left.
     */
    @Test
    void member_addresses_are_rewritten_at_a_trim() {
        Contact moved = new Contact(4, "d:4", 2);
        JournalMetadata journalMetadata = new JournalMetadata();
        journalMetadata.note(new Contacts(List.of(new Contact(4, "old:4", 1))));
        journalMetadata.note(new Contacts(List.of(moved)));

        JournalMetadata next = new JournalMetadata();
        journalMetadata.notes().forEach(next::note);
        assertThat(next.contacts()).containsExactly(moved);
    }

    @Test
    void a_storage_is_confirmed_only_by_its_confirmation_record_which_survives_a_trim() {
        JournalMetadata journalMetadata = new JournalMetadata();
        journalMetadata.note(new PeerStorageRecord(2, 0xb2, 3, 300, 0, 0, null));
        assertThat(journalMetadata.isConfirmed()).isFalse();
        journalMetadata.note(new BootstrapConfirmedRecord(11));

        JournalMetadata next = new JournalMetadata();
        journalMetadata.notes().forEach(next::note);
        assertThat(next.isConfirmed()).isTrue();
    }
}
