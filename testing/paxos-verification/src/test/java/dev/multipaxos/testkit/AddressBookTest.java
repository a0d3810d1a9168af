package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.wire.Contact;
import org.junit.jupiter.api.Test;

class AddressBookTest {

    private final Contact self = new Contact(1, "one:7001", 1);
    private final Contact first = new Contact(4, "first:7001", 2);
    private final Contact second = new Contact(4, "second:7001", 2);
    private final AddressBook book =
            new AddressBook(self, new LocalNetwork(1).transport(1), Register.founded(Configuration.majority(1, 2, 3)));

    @Test
    void of_two_nodes_with_one_id_and_boot_count_the_one_that_connected_last_is_addressed() {
        book.learnFromHandshake(first);
        book.learnFromHandshake(second);
        assertThat(book.contacts()).containsExactly(self, second);

        book.learnFromHandshake(first);
        assertThat(book.contacts()).containsExactly(self, first);
    }

    @Test
    void neither_a_report_by_another_node_nor_an_earlier_start_replaces_an_address() {
        book.learnFromHandshake(first);
        book.learn(second);
        book.learnFromHandshake(new Contact(4, "earlier:7001", 1));

        assertThat(book.contacts()).containsExactly(self, first);
    }
}
