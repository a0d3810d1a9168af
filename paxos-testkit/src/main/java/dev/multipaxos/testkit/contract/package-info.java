/** Contract tests for {@code DurableStorage} and {@code Transport}. Extend one to verify your own implementation. */
@NullMarked
package dev.multipaxos.testkit.contract;

import org.jspecify.annotations.NullMarked;
