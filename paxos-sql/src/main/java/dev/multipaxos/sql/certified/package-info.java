/** Command format 1, which certifies speculative rows. It replays old logs and serves rolling upgrades. */
@NullMarked
package dev.multipaxos.sql.certified;

import org.jspecify.annotations.NullMarked;
