/**
 * The encodings that hosts (processes that run many groups) use for their list of groups and their heartbeats.
 * Internal.
 */
@NullMarked
package dev.multipaxos.wire.catalog;

import org.jspecify.annotations.NullMarked;
