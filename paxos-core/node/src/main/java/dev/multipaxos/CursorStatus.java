package dev.multipaxos;

/**
 * How far a {@linkplain ChangeFeed.Cursor cursor} of the change feed is behind the last slot that a member has applied.
 * Later versions of the library may add components to this record.
 *
 * @param name the name of the cursor
 * @param lagSlots the number of slots from the cursor's position on. A cursor that is up to date can have a few
 *     hundred, because its position is rarely saved while the slots contain no changes
 * @param lagBytes the approximate size of those slots
 * @param retainedBytesMax the maximum amount of log that the members keep for the cursor
 * @param isOverLimit whether the members have stopped keeping the log for the cursor
 */
public record CursorStatus(String name, long lagSlots, long lagBytes, long retainedBytesMax, boolean isOverLimit) {}
