package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares the address list of {@code cluster(…)} with the members. An incomplete list is dangerous, because the listed
 * machines bootstrap a second cluster if they all lose their disks. Owned by the event loop.
 */
final class AddressList {
    private final NodeIdentity identity;
    private final List<String> listed = new ArrayList<>();
    private final AddressBook addresses;
    private final AddressProbe probe;
    // The node that last responded at each listed address that no node advertises in that spelling.
    private final Map<String, Integer> otherSpellings = new HashMap<>();
    private @Nullable Map<Integer, String> checked; // the members at the last check that found the list complete
    private volatile @Nullable List<Integer> missing;

    AddressList(NodeIdentity identity, List<String> listed, AddressBook addresses, AddressProbe probe) {
        this.identity = identity;
        for (String address : listed) {
            this.listed.add(Address.plain(address));
        }
        this.addresses = addresses;
        this.probe = probe;
    }

    boolean contains(String address) {
        return listed.contains(Address.plain(address));
    }

    /**
     * {@return the nodes that the list lacks, among the members and this node; null until that is known} Any thread may
     * call this.
     */
    @Nullable
    List<Integer> missing() {
        return missing;
    }

    /** Called periodically. */
    void check() {
        Map<Integer, String> members = addresses.members();
        if (listed.isEmpty() || members.equals(checked)) {
            return;
        }
        Map<Integer, String> nodes = new TreeMap<>(members);
        nodes.put(identity.node(), identity.contact().address());
        nodes.replaceAll((node, address) -> Address.plain(address));
        if (!lacking(nodes).isEmpty() && !findOtherSpellings(nodes)) {
            return;
        }
        List<Integer> lacking = lacking(nodes);
        checked = lacking.isEmpty() ? members : null;
        missing = lacking;
    }

    private List<Integer> lacking(Map<Integer, String> nodes) {
        return nodes.entrySet().stream()
                .filter(node -> !listed.contains(node.getValue()) && !otherSpellings.containsValue(node.getKey()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Asks the listed addresses that no node advertises, and returns whether all these requests have ended. */
    private boolean findOtherSpellings(Map<Integer, String> nodes) {
        boolean isComplete = true;
        for (String address : listed) {
            AddressProbe.Finding found = nodes.containsValue(address) ? AddressProbe.Finding.NOBODY : probe.at(address);
            if (found == null) {
                isComplete = false;
            } else if (found.node() != 0) {
                otherSpellings.put(address, found.node());
            }
        }
        return isComplete;
    }
}
