package dev.multipaxos.wire.stored;

import dev.multipaxos.wire.Contact;
import java.util.List;

/**
 * A journal record that lists the members, so that the node can still contact them if it loses the snapshot that holds
 * the membership. The runtime writes this record once the members differ from the initial members.
 *
 * @param contacts the members and their addresses
 */
public record Contacts(List<Contact> contacts) implements RuntimeRecord {
    /** Copies the list. */
    public Contacts {
        contacts = List.copyOf(contacts);
    }
}
