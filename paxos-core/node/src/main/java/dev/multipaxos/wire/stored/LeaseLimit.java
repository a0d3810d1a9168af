package dev.multipaxos.wire.stored;

/**
 * A journal record with the maximum duration of the leases that this node may grant from now on. To grant a lease is to
 * undertake not to elect another leader for some time. Any lease that was granted earlier also expires within this
 * duration. After a restart, the node has forgotten its grants, so it waits for this duration before it makes a
 * promise. If there are several such records, the latest applies.
 *
 * @param nanos the maximum lease duration in nanoseconds; 0 if the node grants no leases
 */
public record LeaseLimit(long nanos) implements RuntimeRecord {}
