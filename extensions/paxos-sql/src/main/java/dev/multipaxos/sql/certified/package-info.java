/**
 * Implements command format 1, which is kept to replay old logs and to serve rolling upgrades. A transaction first runs
 * speculatively on one member and is rolled back (its <i>trial run</i>). Its changed rows are then proposed, and every
 * member checks them for conflicts in log order (<i>certification</i>) before it applies them.
 */
@NullMarked
package dev.multipaxos.sql.certified;

import org.jspecify.annotations.NullMarked;
