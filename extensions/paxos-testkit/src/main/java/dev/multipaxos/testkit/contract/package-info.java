/**
 * Contract tests for {@code DurableStorage} and {@code Transport}. To verify your own implementation, extend the
 * matching contract class.
 */
@NullMarked
package dev.multipaxos.testkit.contract;

import org.jspecify.annotations.NullMarked;
