/** Administration of a cluster from outside: member status, backups and restores. */
@NullMarked
package dev.multipaxos.operator;

import org.jspecify.annotations.NullMarked;
