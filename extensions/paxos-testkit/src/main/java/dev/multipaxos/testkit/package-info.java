/** An in-memory network and storage with fault injection, for testing applications. */
@NullMarked
package dev.multipaxos.testkit;

import org.jspecify.annotations.NullMarked;
