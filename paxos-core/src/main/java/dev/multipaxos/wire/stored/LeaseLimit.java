package dev.multipaxos.wire.stored;

/**
 * A runtime record that bounds the leases this node may grant from now on; no lease granted earlier outlasts the bound.
 * After a restart, the node makes no promise for this long. The latest record applies.
 *
 * @param nanos the maximum lease duration in nanoseconds; 0 if the node grants no leases
 */
public record LeaseLimit(long nanos) implements RuntimeRecord {}
