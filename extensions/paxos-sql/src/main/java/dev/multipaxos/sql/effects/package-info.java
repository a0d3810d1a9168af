/**
 * Captures the effects of transactions on the leader, and applies them on every member. This is command format 2; the
 * package {@code certified} replays format 1.
 */
@NullMarked
package dev.multipaxos.sql.effects;

import org.jspecify.annotations.NullMarked;
