/**
 * Replays command format 1, which stored logs, snapshots and backups may contain. A new database also has this format
 * until its leader switches it to format 2. A transaction of format 1 ran on one member, which rolled it back and
 * proposed its changed rows. Every member checks those rows for conflicts in log order (<i>certification</i>) before it
 * applies them.
 */
@NullMarked
package dev.multipaxos.sql.certified;

import org.jspecify.annotations.NullMarked;
