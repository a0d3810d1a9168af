package dev.multipaxos.operator;

/**
 * Describes a completed backup.
 *
 * @param slot the last slot in the backup
 * @param member the address of the member that the backup was copied from
 * @param isStale whether the backup may lack commands that were acknowledged before it began
 * @param keyId the id of the encryption key; empty if the backup is not encrypted
 */
public record BackupResult(long slot, String member, boolean isStale, String keyId) {}
