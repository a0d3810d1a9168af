package dev.multipaxos.wire.stored;

import dev.multipaxos.wire.Contact;
import java.util.List;

/**
 * A runtime journal record of the members to contact if the snapshot that holds the membership is lost. It is written
 * once the members differ from the initial members.
 * @param contacts the members and their addresses
 */
public record Contacts(List<Contact> contacts) implements RuntimeRecord {
    /** Copies the list. */
    public Contacts {
        contacts = List.copyOf(contacts);
    }
}
