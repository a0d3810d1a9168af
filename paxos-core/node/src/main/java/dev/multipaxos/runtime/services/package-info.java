/**
 * Internal: the services of a group, which serve requests outside the path of commands. Each implements {@link
 * dev.multipaxos.runtime.calls.GroupService}.
 */
@NullMarked
package dev.multipaxos.runtime.services;

import org.jspecify.annotations.NullMarked;
