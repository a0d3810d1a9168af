/**
 * Lets a state machine of this library handle requests outside the log and outside the apply thread. The SQL database
 * uses it to execute transactions on the leader, and ranges use it to declare their upkeep. This package is internal to
 * the library.
 */
@NullMarked
package dev.multipaxos.service;

import org.jspecify.annotations.NullMarked;
