/** Command format 2: captures the effects of transactions on the leader, and applies them on every member. */
@NullMarked
package dev.multipaxos.sql.effects;

import org.jspecify.annotations.NullMarked;
