package dev.multipaxos.runtime.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.Confirmed;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Contacts;
import dev.multipaxos.wire.Pinned;
import java.util.List;
import org.junit.jupiter.api.Test;

class StandingTest {

    /** A later version has named the cluster, an earlier one has seen more since; both are said again at a trim. */
    @Test
    void what_an_earlier_version_has_seen_in_between_is_not_forgotten_at_a_trim() {
        Standing standing = new Standing();
        standing.note(new Pinned(2, 0xb2, 3, 300, 7));
        standing.note(new Pinned(2, 0xb2, 5, 500));

        Standing next = new Standing();
        standing.notes().forEach(next::note);
        assertThat(next.pinned()).containsExactly(new Pinned(2, 0xb2, 5, 500, 7));
    }

    /** Who has lost its snapshot, too, would ask the founders, who may all be gone. */
    @Test
    void where_the_members_are_is_said_again_at_a_trim() {
        Contact moved = new Contact(4, "d:4", 2);
        Standing standing = new Standing();
        standing.note(new Contacts(List.of(new Contact(4, "old:4", 1))));
        standing.note(new Contacts(List.of(moved)));

        Standing next = new Standing();
        standing.notes().forEach(next::note);
        assertThat(next.contacts()).containsExactly(moved);
    }

    @Test
    void a_storage_is_confirmed_by_its_record_alone_and_stays_so_at_a_trim() {
        Standing standing = new Standing();
        standing.note(new Pinned(2, 0xb2, 3, 300));
        assertThat(standing.isConfirmed()).isFalse();
        standing.note(new Confirmed(11));

        Standing next = new Standing();
        standing.notes().forEach(next::note);
        assertThat(next.isConfirmed()).isTrue();
    }
}
