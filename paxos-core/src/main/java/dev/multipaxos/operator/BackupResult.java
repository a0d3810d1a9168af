package dev.multipaxos.operator;

/**
 * A backup that was taken.
 *
 * @param slot the last slot in it
 * @param member the address of the member that it was copied from
 * @param isStale whether it may lack commands that were acknowledged before it began
 * @param keyId the id of the key that encrypts it; empty if it is not encrypted
 */
public record BackupResult(long slot, String member, boolean isStale, String keyId) {}
