/**
 * The state machines of a range and of the directory, which maps keys to ranges ({@code docs/internals/ranges.md}). Not
 * for applications.
 */
@NullMarked
package dev.multipaxos.ranges.machine;

import org.jspecify.annotations.NullMarked;
