package dev.multipaxos.operator;

import java.util.List;

/**
 * Describes a completed backup.
 *
 * @param slot the last slot in the backup; for hosts, the sum of the last slots of the groups
 * @param member the address of the member that the backup was copied from; for hosts, one of the hosts
 * @param isStale whether the backup may lack commands that were acknowledged before it began
 * @param keyId the id of the encryption key; empty if the backup is not encrypted
 * @param groups the names of the groups in a backup of hosts; empty for nodes
 * @param staleGroups the names of the groups for which no quorum confirmed that the copy is up to date
 * @param isConsistent whether the backup captures all groups at the same moment
 */
public record BackupResult(
        long slot,
        String member,
        boolean isStale,
        String keyId,
        List<String> groups,
        List<String> staleGroups,
        boolean isConsistent) {

    /** Copies the lists. */
    public BackupResult {
        groups = List.copyOf(groups);
        staleGroups = List.copyOf(staleGroups);
    }

    /**
     * Describes a backup of standalone nodes, as opposed to hosts.
     *
     * @param slot the last slot in the backup
     * @param member the address of the member that the backup was copied from
     * @param isStale whether the backup may lack commands that were acknowledged before it began
     * @param keyId the id of the encryption key; empty if the backup is not encrypted
     */
    public BackupResult(long slot, String member, boolean isStale, String keyId) {
        this(slot, member, isStale, keyId, List.of(), List.of(), true);
    }
}
