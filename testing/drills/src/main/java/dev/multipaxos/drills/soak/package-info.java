/**
 * A soak test of the key-value store that runs for minutes or hours. Servers are killed, frozen, partitioned, added and
 * removed, and the results that the clients observe are checked.
 */
@NullMarked
package dev.multipaxos.drills.soak;

import org.jspecify.annotations.NullMarked;
