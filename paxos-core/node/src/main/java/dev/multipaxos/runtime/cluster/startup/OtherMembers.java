package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.Set;
import java.util.TreeSet;

/**
 * Determines which other members may have the data that a node has lost.
 *
 * <p>The membership is a part of the replicated state. A node that has lost its store or its snapshot, or chosen values
 * in its journal, has therefore also lost the later membership changes. Its state may name only the initial members,
 * although the cluster has grown or shrunk since. Such a node relies on two sources outside that state. The journal
 * lists the known nodes after each change, and keeps that list when it is trimmed. A host's catalog lists the replicas
 * of each group.
 */
final class OtherMembers {

    private OtherMembers() {}

    /**
     * {@return the other members, ascending} The result may include a node that was about to become a member.
     *
     * @param register the membership as of the last executed slot
     * @param isOutdated whether chosen slots after that slot are lost
     */
    static Set<Integer> of(int self, Register register, boolean isOutdated, JournalAtStart journal, StartupInfo start) {
        Set<Integer> nodes = new TreeSet<>();
        if (isOutdated) {
            journal.journalMetadata().contacts().stream().map(Contact::node).forEach(nodes::add);
            start.contacts().stream().map(Contact::node).forEach(nodes::add);
        }
        if (nodes.isEmpty()) {
            Configuration former = register.former();
            nodes.addAll(register.members().nodes());
            nodes.addAll(former == null ? Set.of() : former.nodes());
            if (isOutdated && journal.damagedUpTo() >= 0) { // The list may be among the lost records.
                journal.journalMetadata().pinned().stream()
                        .map(PeerStorageRecord::node)
                        .forEach(nodes::add);
            }
        }
        nodes.removeIf(node -> node == self || register.isRemoved(node));
        return nodes;
    }
}
