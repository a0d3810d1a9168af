/**
 * Supervises the application's background work: leader work, subscriptions to the change feed, and elections. This
 * package is shared by the library's modules and is internal to the library.
 */
@NullMarked
package dev.multipaxos.work;

import org.jspecify.annotations.NullMarked;
