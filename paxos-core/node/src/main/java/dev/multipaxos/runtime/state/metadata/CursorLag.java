package dev.multipaxos.runtime.state.metadata;

/**
 * How far a cursor of the change feed is behind this member's last executed slot.
 *
 * @param slots the number of executed slots from the cursor on. A consumer that is up to date lags by a few slots,
 *     because its own commits are in the log
 * @param bytes the approximate size of those slots
 * @param isOverLimit whether the members have stopped keeping the log for the cursor
 */
public record CursorLag(String name, long slots, long bytes, long retainedBytesMax, boolean isOverLimit) {}
